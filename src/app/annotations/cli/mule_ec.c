// The External Connections transport for aMule.
#include "app/annotations/cli/mule.h"

#include "app/annotations/amule/ec_messages.h"
#include "base/text.h"
#include "json/members.h"

enum { QUESTION_BYTES_MAX = 64 * 1024, REASON_SHOWN = 200, TRIES = 4 };

// A response packet from aMule. `tags` points into `body`.
struct packet {
    struct buf body;
    uint8_t operation;
    struct ec_tags tags;
};

static enum err explain_loss(const struct mule *mule, enum err e, const struct errmsg *reason,
                             struct errmsg *detail)
{
    if (e == ERR_RETRY)
        return errmsg_set(detail, e, "%s", reason->text);
    if (e == ERR_CORRUPT)
        return errmsg_set(detail, e, "the server at %.200s %s", mule->place.address, reason->text);
    return errmsg_set(detail, e,
                      "no answer from aMule at %.200s: %.120s (check that it is running, and that "
                      "external connections are allowed in its preferences under Remote Controls)",
                      mule->place.address, reason->text);
}

static enum err receive(struct mule *mule, struct packet *answer, struct errmsg *detail)
{
    uint8_t head[EC_HEAD_BYTES];
    size_t length;
    enum err e = connection_receive(&mule->connection, head, sizeof head, detail);
    if (e != ERR_OK)
        return e;
    if (ec_head_read(head, &length) != ERR_OK)
        return errmsg_set(detail, ERR_CORRUPT,
                          "does not use aMule's External Connections protocol");
    buf_clear(&answer->body);
    uint8_t *room = buf_extend(&answer->body, length);
    e = connection_receive(&mule->connection, room, length, detail);
    if (e == ERR_OK &&
        ec_body_read(buf_slice(&answer->body), &answer->operation, &answer->tags) != ERR_OK)
        e = errmsg_set(detail, ERR_CORRUPT, "sent a malformed packet");
    return e;
}

// Sends aMule the request in `question`, clears that buffer, and reads the response.
static enum err exchange(struct mule *mule, struct buf *question, struct packet *answer,
                         struct errmsg *detail)
{
    struct errmsg reason = {""};
    enum err e = connection_send(&mule->connection, buf_slice(question), &reason);
    if (e == ERR_OK)
        e = receive(mule, answer, &reason);
    buf_clear(question);
    return e == ERR_OK ? ERR_OK : explain_loss(mule, e, &reason, detail);
}

static void begin(struct buf *question, struct packet *answer)
{
    buf_init(question, QUESTION_BYTES_MAX);
    buf_init(&answer->body, EC_BODY_BYTES_MAX);
}

static void end(struct buf *question, struct packet *answer)
{
    buf_release(question);
    buf_release(&answer->body);
}

static enum err explain_ec_refusal(const struct mule *mule, const struct packet *answer,
                                   struct errmsg *detail)
{
    struct slice reason = ec_refusal(answer->tags);
    int shown = (int)(reason.length < REASON_SHOWN ? reason.length : REASON_SHOWN);
    return errmsg_set(detail, ERR_VERSION,
                      "aMule at %.200s rejected the login: \"%.*s\" (for a newer aMule, use its "
                      "REST API: --amule http://HOST:4713)",
                      mule->place.address, shown, shown > 0 ? (const char *)reason.bytes : "");
}

static enum err ec_log_in(struct mule *mule, struct errmsg *detail)
{
    struct buf question;
    struct packet answer;
    begin(&question, &answer);
    ec_ask_login(&question);
    enum err e = exchange(mule, &question, &answer, detail);
    if (e == ERR_OK && answer.operation != EC_SALT)
        e = explain_ec_refusal(mule, &answer, detail);
    if (e == ERR_OK) {
        ec_answer_salt(&question, answer.tags, mule->place.password_hash);
        e = exchange(mule, &question, &answer, detail);
    }
    if (e == ERR_OK && answer.operation != EC_LOGGED_IN)
        e = errmsg_set(detail, ERR_DENIED,
                       "aMule at %.200s rejected the password (use the one for external "
                       "connections: see 'brusio amule sync --help')",
                       mule->place.address);
    end(&question, &answer);
    return e;
}

// Connects to aMule and logs in. Tries up to TRIES times, because aMule 2.3.3 occasionally closes a
// new connection for no reason.
static enum err open_ec(struct mule *mule, struct errmsg *detail)
{
    enum err e = ERR_NETWORK;
    for (unsigned i = 0; i < TRIES && e == ERR_NETWORK; i++) {
        struct errmsg reason = {""};
        connection_close(&mule->connection);
        e = connection_open(&mule->connection, mule->place.address, mule->timeout_ms, &reason);
        if (e == ERR_INVALID)
            return errmsg_set(detail, e, "'%.200s' is not a valid aMule address",
                              mule->place.address);
        if (e != ERR_OK)
            return explain_loss(mule, e, &reason, detail);
        e = ec_log_in(mule, detail);
    }
    return e;
}

static enum err list_ec_files(struct mule *mule, json_t *files, struct errmsg *detail)
{
    static void (*const questions[])(struct buf *) = {ec_ask_shared, ec_ask_downloads};
    struct buf question;
    struct packet answer;
    enum err e = ERR_OK;
    begin(&question, &answer);
    for (size_t i = 0; i < 2 && e == ERR_OK; i++) {
        questions[i](&question);
        e = exchange(mule, &question, &answer, detail);
        if (e == ERR_OK && ec_read_files(answer.operation, answer.tags, files) != ERR_OK)
            e = errmsg_set(detail, ERR_CORRUPT, "aMule at %.200s sent a malformed file list",
                           mule->place.address);
    }
    end(&question, &answer);
    return e;
}

static enum err ec_say_opinion(struct mule *mule, const char *identity, const json_t *opinion,
                               struct errmsg *detail)
{
    const json_t *comment = json_object_get(opinion, "comment");
    struct buf question;
    struct packet answer;
    uint8_t hash[ED2K_HASH_BYTES];
    mule_files_hash(identity, hash);
    begin(&question, &answer);
    ec_set_opinion(&question, hash, slice_of_json(comment),
                   (uint64_t)json_integer_value(json_object_get(opinion, "rating")));
    enum err e = exchange(mule, &question, &answer, detail);
    end(&question, &answer);
    return e;
}

static void close_connection(struct mule *mule)
{
    connection_close(&mule->connection);
}

const struct mule_transport mule_transport_ec = {open_ec, list_ec_files, ec_say_opinion,
                                                 close_connection};
