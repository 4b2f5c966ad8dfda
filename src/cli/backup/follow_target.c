#include "cli/backup/follow_target.h"

#include "base/check.h"
#include "base/integer.h"
#include "cli/client/call.h"
#include "cli/util/encoding.h"
#include "cli/util/interrupt.h"
#include "redis_format/resp.h"

#include <sys/random.h>

enum {
    OUTAGE_MS_MAX = 5 * 60 * 1000,
    NEW_KEYSPACE_MS_MAX = 5000, // until every node knows a keyspace that was just created
    RETRY_MS = 100,
    RENEW_MS = 30 * 1000,
    PAYLOAD_BYTES_MAX = 31 << 20,
    QUOTED_BYTES_MAX = 40,
};

static bool is_temporary(enum err error)
{
    return error == ERR_BUSY || error == ERR_RETRY || error == ERR_UNAVAILABLE ||
           error == ERR_CUT_OFF || error == ERR_UNKNOWN || error == ERR_TIMEOUT ||
           error == ERR_NETWORK;
}

bool follow_retries(enum err error, uint64_t since_ms)
{
    uint64_t patience_ms = is_temporary(error)      ? OUTAGE_MS_MAX
                           : error == ERR_NOT_FOUND ? NEW_KEYSPACE_MS_MAX
                                                    : 0;
    if (interrupt_seen() || interrupt_now_ms() >= since_ms + patience_ms)
        return false;
    interrupt_sleep(RETRY_MS);
    return true;
}

static void append_number(struct buf *out, uint64_t number)
{
    char text[INTEGER_TEXT_BYTES_MAX];
    resp_append_string(out, slice_of(text, integer_write((int64_t)number, text)));
}

// `payload` is NULL for BEGIN and END.
static enum err send_once(const struct follow_target *target, struct client *client,
                          const char *subcommand, const struct slice *payload,
                          struct errmsg *detail)
{
    struct buf command;
    if (payload != NULL && payload->length > PAYLOAD_BYTES_MAX)
        return errmsg_set(detail, ERR_TOO_LARGE, "it exceeds %d MiB", PAYLOAD_BYTES_MAX >> 20);
    buf_init(&command, SIZE_MAX);
    resp_append_array(&command, payload != NULL ? 5 : 3);
    resp_append_string(&command, slice_of_text("IMPORT"));
    resp_append_string(&command, slice_of_text(subcommand));
    append_number(&command, target->id);
    if (payload != NULL) {
        append_number(&command, target->position);
        resp_append_string(&command, *payload);
    }
    enum err error =
        call_run(client, target->keyspace, buf_slice(&command), CALL_IDEMPOTENT, detail);
    buf_release(&command);
    return error;
}

static enum err send_patiently(const struct follow_target *target, struct client *client,
                               const char *subcommand, const struct slice *payload,
                               struct errmsg *detail)
{
    uint64_t since_ms = interrupt_now_ms();
    for (;;) {
        enum err error = send_once(target, client, subcommand, payload, detail);
        if (!follow_retries(error, since_ms))
            return error;
        (void)client_pass_on(client);
    }
}

enum err follow_target_begin(struct follow_target *target, struct client *client,
                             const char *keyspace, struct errmsg *detail)
{
    struct errmsg reason = {""};
    uint64_t random = 0;
    CHECK(getrandom(&random, sizeof random, 0) == sizeof random);
    *target = (struct follow_target){
        .keyspace = keyspace, .id = random >> 1, .renewed_ms = interrupt_now_ms()};
    buf_init(&target->queued, SIZE_MAX);
    enum err error = send_patiently(target, client, "BEGIN", NULL, &reason);
    return error == ERR_OK
               ? ERR_OK
               : errmsg_set(detail, error, "cannot import into the keyspace '%.64s': %.400s",
                            keyspace, reason.text);
}

static enum err renew(struct follow_target *target, struct client *client, struct errmsg *detail)
{
    target->renewed_ms = interrupt_now_ms();
    return send_patiently(target, client, "APPLY", &(struct slice){0}, detail);
}

enum err follow_target_end(struct follow_target *target, struct client *client, bool is_complete,
                           struct errmsg *detail)
{
    buf_release(&target->queued);
    if (!is_complete)
        return send_once(target, client, "END", NULL, detail);
    enum err error = renew(target, client, detail);
    return error == ERR_OK ? send_patiently(target, client, "END", NULL, detail) : error;
}

enum err follow_target_load(const struct follow_target *target, struct client *client,
                            struct slice entries, struct errmsg *detail)
{
    return send_patiently(target, client, "LOAD", &entries, detail);
}

void follow_target_queue(struct follow_target *target, struct slice command)
{
    buf_append_slice(&target->queued, command);
    target->queued_count++;
}

void follow_target_queue_flush(struct follow_target *target)
{
    resp_append_command(&target->queued, (const char *const[]){"FLUSHDB"}, 1);
    target->queued_count++;
}

// Only the name and the first argument are quoted, because values may be secret.
enum err follow_refuse_command(struct slice command, enum err error, const char *reason,
                               struct errmsg *detail)
{
    struct resp_item item;
    struct buf quoted;
    buf_init(&quoted, SIZE_MAX);
    CHECK(resp_read_item(&command, &item) == RESP_COMPLETE);
    for (int i = 0; i < 2 && resp_read_item(&command, &item) == RESP_COMPLETE; i++) {
        if (i > 0)
            buf_append_u8(&quoted, ' ');
        encoding_printable(&quoted, slice_of(item.text.bytes, item.text.length < QUOTED_BYTES_MAX
                                                                  ? item.text.length
                                                                  : QUOTED_BYTES_MAX));
    }
    buf_append_u8(&quoted, 0);
    errmsg_set(detail, error, "cannot apply the command \"%.120s%s\": %.300s",
               (const char *)quoted.bytes, command.length > 0 ? " ..." : "", reason);
    buf_release(&quoted);
    return error;
}

// This finds the command that has failed a batch, and gets past a batch that was only too large.
static enum err apply_singly(struct follow_target *target, struct client *client,
                             struct errmsg *detail)
{
    struct slice in = buf_slice(&target->queued);
    for (struct slice command; resp_read_value(&in, &command) == RESP_COMPLETE;
         target->position++) {
        struct errmsg reason = {""};
        enum err error = send_patiently(target, client, "APPLY", &command, &reason);
        if (error != ERR_OK)
            return follow_refuse_command(command, error, reason.text, detail);
    }
    return ERR_OK;
}

enum err follow_target_apply(struct follow_target *target, struct client *client,
                             struct errmsg *detail)
{
    struct slice commands = buf_slice(&target->queued);
    if (target->queued_count == 0)
        return interrupt_now_ms() - target->renewed_ms < RENEW_MS ? ERR_OK
                                                                  : renew(target, client, detail);
    target->renewed_ms = interrupt_now_ms();
    enum err error = send_patiently(target, client, "APPLY", &commands, detail);
    if (error == ERR_OK)
        target->position += target->queued_count;
    else if (!is_temporary(error))
        error = apply_singly(target, client, detail);
    buf_release(&target->queued);
    target->queued_count = 0;
    return error;
}
