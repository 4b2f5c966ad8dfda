// The outcomes of writes in a first-wins keyspace, and its rejected values.
#include "base/base64.h"
#include "base/check.h"
#include "base/percent.h"
#include "core/gossip/replica.h"
#include "core/node/guest_requests.h"
#include "front/http/keys/key_path.h"
#include "front/http/keys/local_replica.h"
#include "front/http/server/entity_tag.h"
#include "front/http/server/handlers.h"
#include "front/http/server/json_text.h"
#include "front/http/server/stream.h"

enum { PAGE_BYTES = 1 << 20 };

struct write_query {
    uint32_t keyspace;
    uint64_t space;
    struct stamp version;
    uint64_t deadline_us;
    uint64_t revision; // of the replica, when it was last read
};

static bool awaits_resume(const struct exchange *exchange, uint32_t keyspace)
{
    const struct gossip *gossip = host_gossip(exchange->front->host);
    return gossip != NULL && guest_request_copy_state(
                                 gossip, replica_find_named(gossip, keyspace, slice_of(NULL, 0))) ==
                                 SUBSCRIPTION_PAUSED;
}

// A device that awaits a resume still reports single writes, so that an application can wait for
// them.
static bool take_replica(struct exchange *exchange, const struct named *named, bool is_listing,
                         uint64_t *space)
{
    if (named->optimistic == NULL || !named->optimistic->is_first_wins) {
        exchange_fail(exchange, 400, "invalid",
                      "writes to keyspace \"%s\" have no outcome, because it was not created with "
                      "the option first-wins",
                      exchange->keyspace_path);
        return false;
    }
    const struct replica *replica = !is_listing && awaits_resume(exchange, named->optimistic->id)
                                        ? named_replica(exchange, named)
                                        : target_replica(exchange, named);
    *space = replica != NULL ? replica->space.id : 0;
    return replica != NULL;
}

// Accepts the version as it is, or in the quotes of an ETag.
static bool take_version(struct exchange *exchange, struct stamp *out)
{
    uint8_t bytes[ENTITY_TAG_BYTES];
    struct slice text = slice_of(bytes, 0);
    struct entity_tag tag;
    if (percent_decode(exchange_argument(exchange, "version"), bytes, sizeof bytes, &text.length) ==
            ERR_OK &&
        entity_tag_next(&text, &tag) && tag.is_ours && text.length == 0) {
        *out = tag.stamp;
        return true;
    }
    exchange_fail(exchange, 400, "invalid",
                  "the parameter version must be the ETag that the write returned");
    return false;
}

static bool take_write(struct exchange *exchange, struct write_query *out)
{
    struct key_path path;
    bool is_valid = key_path_take(exchange, &path) &&
                    take_replica(exchange, &path.named, false, &out->space) &&
                    take_version(exchange, &out->version);
    buf_release(&path.room);
    if (!is_valid)
        return false;
    out->keyspace = path.named.optimistic->id;
    if (!access_has_key(&exchange->access, out->keyspace, exchange->key))
        exchange_fail_reply(exchange, &(struct reply){.error = ERR_FORBIDDEN});
    return !exchange_is_answered(exchange);
}

// A restore or damage may have removed the write, its outcome or its rejected value.
static bool may_be_incomplete(const struct exchange *exchange, struct space *space, enum err error,
                              const struct write_status *status)
{
    const struct write_query *query = exchange->work;
    if (error == ERR_NOT_FOUND && awaits_resume(exchange, query->keyspace))
        return true;
    return status->result.outcome != OUTCOME_FINAL && !status->has_value &&
           local_replica_lacks_keys(space, exchange->key);
}

static void check_outcome(struct exchange *exchange)
{
    struct write_query *query = exchange->work;
    struct write_id write = {exchange->key, query->version};
    struct write_status status = {.has_value = false};
    struct space *space = local_replica_require(exchange, query->space);
    if (space == NULL)
        return;
    bool may_wait = front_now_us(exchange->front) < query->deadline_us;
    enum err error = ERR_OK;
    if (space->revision != query->revision || !may_wait)
        error = write_status_find(space, write, &status);
    query->revision = space->revision;
    if (error != ERR_OK && error != ERR_NOT_FOUND) {
        exchange_fail_reply(exchange, &(struct reply){.error = error});
    } else if (may_wait && status.result.outcome == OUTCOME_TENTATIVE) {
        stream_wait(exchange, check_outcome);
    } else if (may_be_incomplete(exchange, space, error, &status)) {
        exchange->asked_keyspace = query->keyspace;
        exchange_fail_reply(exchange, &(struct reply){.error = ERR_UNAVAILABLE});
    } else if (error == ERR_NOT_FOUND) {
        exchange_fail(exchange, 404, "not_found",
                      "this node has not received this write; check the key and the version, or "
                      "ask the node that accepted it");
    } else {
        struct buf *out = exchange_json(exchange, 200, status.value.length);
        json_append_raw(out, "{\"status\":\"success\",");
        local_replica_append_write(out, write, &status, true);
        json_append_raw(out, "}");
    }
}

void handle_write_get(struct exchange *exchange)
{
    struct write_query *query = memory_zeroed(1, sizeof *query);
    exchange->work = query;
    exchange->end_work = free;
    query->revision = UINT64_MAX;
    if (take_write(exchange, query) && local_replica_take_wait(exchange, &query->deadline_us))
        check_outcome(exchange);
}

static void respond_dismiss(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error == ERR_NOT_FOUND)
        exchange_fail(exchange, 404, "not_found",
                      "nothing to dismiss: the write is not rejected, or was already dismissed");
    else if (reply->error != ERR_OK)
        exchange_fail_reply(exchange, reply);
    else
        exchange_empty(exchange, 204);
}

void handle_write_dismiss(struct exchange *exchange)
{
    struct write_query query;
    if (!take_write(exchange, &query))
        return;
    struct request request = {.kind = REQUEST_DELETE,
                              .keyspace = query.keyspace,
                              .key = exchange->key,
                              .item = {.expected = query.version, .dismisses = true}};
    exchange_ask(exchange, &request, respond_dismiss);
}

// --- the list of rejected writes

// The cursor is the key of the last record, in Base64 for URLs.
static bool take_writes_cursor(struct exchange *exchange, uint8_t room[KEY_BYTES_MAX],
                               struct list_cursor *out)
{
    *out = (struct list_cursor){.key.bytes = room};
    if (base64url_decode(exchange_argument(exchange, "cursor"), room, KEY_BYTES_MAX,
                         &out->key.length) != ERR_OK) {
        exchange_fail(exchange, 400, "invalid",
                      "invalid cursor; pass the cursor that the previous page returned");
        return false;
    }
    out->slot = out->key.length > 0 ? slot_of_key(out->key) : 0;
    return true;
}

static void answer_rejected(struct exchange *exchange, struct space *space, struct slice page,
                            struct slice last_key)
{
    struct buf *out = exchange_json(exchange, 200, page.length);
    struct cursor in = cursor_of(page);
    struct list_entry entry;
    const char *separator = "";
    json_append_raw(out, "{\"status\":\"success\",\"writes\":[");
    while (out->length < PAGE_BYTES && list_entry_next(&in, &entry)) {
        enum outcome_record kind;
        struct write_id write;
        struct write_status status;
        if (!outcome_key_parse(entry.key, &kind, &write) ||
            !slice_begins(write.key, exchange->key) ||
            write_status_find(space, write, &status) != ERR_OK ||
            !outcome_is_rejection(status.result.outcome))
            continue;
        buf_append_format(out, "%s{", separator);
        local_replica_append_write(out, write, &status, true);
        json_append_raw(out, "}");
        separator = ",";
        if (out->length >= PAGE_BYTES)
            last_key = entry.key;
    }
    buf_append_format(out, "],\"cursor\":%s", last_key.length > 0 ? "\"" : "null");
    base64url_append(out, last_key);
    buf_append_format(out, "%s}", last_key.length > 0 ? "\"" : "");
}

void handle_rejected(struct exchange *exchange)
{
    uint8_t cursor_room[KEY_BYTES_MAX];
    uint8_t prefix_room[KEY_BYTES_MAX];
    struct named named;
    struct list_cursor cursor;
    struct buf page;
    uint64_t id;
    uint32_t limit;
    if (!target_holder(exchange, exchange->rest, &named) ||
        !take_replica(exchange, &named, true, &id) ||
        !target_prefix(exchange, named.optimistic->id) || !target_limit(exchange, &limit) ||
        !take_writes_cursor(exchange, cursor_room, &cursor))
        return;
    struct space *space = local_replica_find(exchange, id);
    struct slice prefix = exchange->key;
    if (!local_replica_require_intact(exchange, space, prefix))
        return;
    if (prefix.length > FIRST_WINS_KEY_BYTES_MAX)
        prefix.length = FIRST_WINS_KEY_BYTES_MAX;
    buf_init(&page, (size_t)LIST_LIMIT_MAX * 2 * KEY_BYTES_MAX);
    enum err error = space_list_labelled(space, LABEL_REJECTED,
                                         outcome_key_prefix(RECORD_REJECTED, prefix, prefix_room),
                                         &cursor, limit, &page);
    if (cursor.key.length > 0)
        memmove(cursor_room, cursor.key.bytes, cursor.key.length);
    if (error == ERR_OK)
        answer_rejected(exchange, space, buf_slice(&page),
                        slice_of(cursor_room, cursor.key.length));
    else
        exchange_fail_reply(exchange, &(struct reply){.error = error});
    buf_release(&page);
}
