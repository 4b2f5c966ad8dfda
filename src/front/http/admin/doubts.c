#include "front/http/admin/doubts.h"

#include "base/log.h"
#include "base/text.h"
#include "core/gossip/doubts.h"
#include "core/node/peering.h"
#include "core/space/outcome.h"
#include "front/http/server/json_text.h"
#include "front/http/server/offload.h"
#include "front/http/server/target.h"
#include "json/members.h"

#include <inttypes.h>

enum { DOUBTS_PER_REQUEST = 500, DOUBT_VALUE_BYTES = 128 };

static const struct replica *replica_with_doubts(struct exchange *exchange)
{
    struct named named;
    return target_space(exchange, exchange->rest, &named) ? target_replica(exchange, &named) : NULL;
}

// --- listing

struct doubt_listing {
    struct buf *out;
    bool is_first_wins;
    uint64_t total;
};

static bool append_doubt(void *context, struct doubt_id id, const struct operation *put)
{
    struct doubt_listing *listing = context;
    struct slice value = put->value;
    enum outcome_record record;
    struct write_id write;
    if (++listing->total > DOUBTS_PER_REQUEST)
        return true;
    value.length = value.length < DOUBT_VALUE_BYTES ? value.length : DOUBT_VALUE_BYTES;
    buf_append_format(listing->out, "%s{\"id\":\"", listing->total > 1 ? "," : "");
    text_append_hex(listing->out, slice_of(id.bytes, sizeof id.bytes));
    buf_append_format(listing->out, "\",\"size\":%zu,", put->value.length);
    // The records of a write's outcome belong to the written key.
    if (listing->is_first_wins && outcome_key_parse(put->key, &record, &write)) {
        json_append_bytes(listing->out, "key", write.key);
    } else {
        json_append_bytes(listing->out, "key", put->key);
        json_append_raw(listing->out, ",");
        json_append_bytes(listing->out, "value", value);
    }
    json_append_raw(listing->out, "}");
    return true;
}

void handle_doubts(struct exchange *exchange)
{
    const struct replica *replica = replica_with_doubts(exchange);
    struct buf rows;
    if (replica == NULL)
        return;
    struct doubt_listing listing = {.out = &rows,
                                    .is_first_wins = replica->space.setting.is_first_wins};
    buf_init(&rows, SIZE_MAX / 2);
    enum err error = space_doubts_walk(&replica->space, append_doubt, &listing);
    if (error == ERR_OK) {
        struct buf *out = exchange_json(exchange, 200, rows.length);
        buf_append_format(out, "{\"status\":\"success\",\"total\":%" PRIu64 ",\"values\":[",
                          listing.total);
        buf_append_slice(out, buf_slice(&rows));
        json_append_raw(out, "]}");
    } else {
        exchange_fail_reply(exchange, &(struct reply){.error = error});
    }
    buf_release(&rows);
}

// --- resolving

struct resolution {
    uint64_t space;
    const json_t *restored; // borrowed arrays of valid IDs, or NULL
    const json_t *discarded;
    enum err error;
};

static bool read_doubt_id(const json_t *ids, size_t index, struct doubt_id *out)
{
    return text_read_hex(slice_of_json(json_array_get(ids, index)), out->bytes, sizeof out->bytes);
}

static bool are_doubt_ids(const json_t *ids)
{
    struct doubt_id id;
    bool is_valid =
        ids == NULL || (json_is_array(ids) && json_array_size(ids) <= DOUBTS_PER_REQUEST);
    for (size_t i = 0; is_valid && i < json_array_size(ids); i++)
        is_valid = read_doubt_id(ids, i, &id);
    return is_valid;
}

// An ID that is no longer in doubt is skipped, so that the request can be repeated.
static void resolve_doubts(void *context, const struct node_parts *parts)
{
    struct resolution *resolution = context;
    struct gossip *gossip = &parts->peering->gossip;
    struct space *space = &replica_find(gossip, resolution->space)->space;
    struct doubt_id id;
    enum err error = ERR_OK;
    for (size_t i = 0; error == ERR_OK && read_doubt_id(resolution->restored, i, &id); i++) {
        error = doubts_restore(space, parts->effects, id);
        error = error == ERR_NOT_FOUND ? ERR_OK : error;
    }
    for (size_t i = 0; error == ERR_OK && read_doubt_id(resolution->discarded, i, &id); i++)
        (void)space_doubts_discard(space, parts->effects, id);
    (void)overlay_token(&gossip->overlay, parts->effects);
    resolution->error = error;
}

static void answer_resolution(struct exchange *exchange, struct resolution *resolution)
{
    if (!host_call(exchange->front->host, resolve_doubts, resolution))
        resolution->error = ERR_UNAVAILABLE;
    if (resolution->error != ERR_OK) {
        exchange_fail_reply(exchange, &(struct reply){.error = resolution->error});
        return;
    }
    log_line(LOG_INFO,
             "values in doubt in keyspace \"%s\": %zu restored and %zu discarded by \"%s\"",
             exchange->keyspace_path, json_array_size(resolution->restored),
             json_array_size(resolution->discarded), access_name(&exchange->access));
    exchange_answer(exchange, 200, exchange_success());
}

void handle_doubts_resolve(struct exchange *exchange)
{
    static const char *const names[] = {"restore", "discard"};
    const struct replica *replica = replica_with_doubts(exchange);
    json_t *body = NULL;
    struct errmsg problem;
    if (replica == NULL)
        return;
    enum err error = offload_fields(exchange, &body, &problem);
    if (error == ERR_OK)
        error = members_only(body, names, sizeof names / sizeof names[0], &problem);
    struct resolution resolution = {.space = replica->space.id,
                                    .restored = json_object_get(body, "restore"),
                                    .discarded = json_object_get(body, "discard")};
    if (error != ERR_OK)
        exchange_fail(exchange, 400, "invalid", "%s", problem.text);
    else if (!are_doubt_ids(resolution.restored) || !are_doubt_ids(resolution.discarded))
        exchange_fail(exchange, 400, "invalid",
                      "restore and discard must each list at most %u IDs that a GET of this path "
                      "has returned",
                      (unsigned)DOUBTS_PER_REQUEST);
    else
        answer_resolution(exchange, &resolution);
    json_decref(body);
}
