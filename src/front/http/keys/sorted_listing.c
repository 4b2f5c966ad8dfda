#include "front/http/keys/sorted_listing.h"

#include "base/base64.h"
#include "base/check.h"
#include "base/percent.h"
#include "core/strong/listing/range_merge.h"
#include "front/http/keys/key_members.h"
#include "front/http/server/json_text.h"
#include "front/http/server/lifetime.h"
#include "model/value_type.h"

#include <inttypes.h>
#include <stdlib.h>

struct sorted_work {
    uint32_t keyspace;
    struct slice prefix;
    exchange_step *fallback;
    uint8_t start[KEY_BYTES_MAX];
    uint8_t end[KEY_BYTES_MAX];
    uint8_t delimiter[KEY_BYTES_MAX];
    struct range_merge merge;
};

// --- the response

static void append_key(struct buf *out, const struct range_entry *entry, bool with_value,
                       uint64_t now_ms)
{
    json_append_bytes(out, "key", entry->key);
    key_members_append_etag(out, entry->stamp);
    key_members_append_type(out, entry->type);
    json_append_raw(out, ",\"size\":");
    json_append_integer(out, (int64_t)entry->value_bytes);
    lifetime_append_member(out, entry->expiry_ms);
    if (entry->expiry_ms != 0)
        buf_append_format(out, ",\"ttl_ms\":%" PRIu64,
                          entry->expiry_ms > now_ms ? entry->expiry_ms - now_ms : 0);
    if (with_value && entry->type == VALUE_STRING && entry->value_bytes <= VALUE_BYTES_MAX) {
        json_append_raw(out, ",");
        json_append_bytes(out, "value", entry->value);
    }
}

// Appends either the keys or the common prefixes as a JSON array.
static void append_entries(struct buf *out, const struct range_merge *merge, bool wants_prefixes,
                           uint64_t now_ms)
{
    struct cursor in = cursor_of(buf_slice(&merge->entries));
    struct range_entry entry;
    const char *opening = "{";
    json_append_raw(out, "[");
    while (range_entry_next(&in, &entry)) {
        if (entry.is_prefix != wants_prefixes)
            continue;
        buf_append_slice(out, slice_of_text(opening));
        if (entry.is_prefix)
            json_append_bytes(out, "prefix", entry.position);
        else
            append_key(out, &entry, merge->query.with_values, now_ms);
        json_append_raw(out, "}");
        opening = ",{";
    }
    json_append_raw(out, "]");
}

static void append_sorted_cursor(struct buf *out, const struct key_position *next)
{
    uint8_t bytes[1 + KEY_POSITION_BYTES_MAX] = {SORTED_CURSOR_TAG};
    if (key_position_is_end(next)) {
        json_append_raw(out, "null");
        return;
    }
    memcpy(bytes + 1, next->bytes, next->length);
    json_append_raw(out, "\"");
    base64url_append(out, slice_of(bytes, 1 + next->length));
    json_append_raw(out, "\"");
}

static void send_sorted_page(struct exchange *exchange, const struct range_merge *merge)
{
    uint64_t now_ms = host_utc_ms(exchange->front->host);
    struct buf *out = exchange_json(exchange, 200, 128 + merge->entries.length * 2);
    json_append_raw(out, "{\"status\":\"success\",\"sorted\":true,\"keys\":");
    append_entries(out, merge, false, now_ms);
    if (merge->query.delimiter.length > 0) {
        json_append_raw(out, ",\"prefixes\":");
        append_entries(out, merge, true, now_ms);
    }
    json_append_raw(out, ",\"cursor\":");
    append_sorted_cursor(out, &merge->next);
    json_append_raw(out, "}");
}

// --- asking the replicas

static void ask_replica(struct exchange *exchange);

static void take_reply(struct exchange *exchange, const struct reply *reply)
{
    struct sorted_work *work = exchange->work;
    if (reply->error == ERR_NOT_YET && work->fallback != NULL)
        exchange_later(exchange, work->fallback);
    else if (reply->error == ERR_NOT_YET)
        exchange_fail(exchange, 503, err_name(ERR_NOT_YET),
                      "cannot list keys in sorted order: a node is still building its key index; "
                      "retry later");
    else if (reply->error != ERR_OK)
        exchange_fail_reply(exchange, reply);
    else if (range_merge_add(&work->merge, reply->value) != ERR_OK)
        exchange_fail(exchange, 500, "corrupt",
                      "another node sent a malformed listing; retry the request");
    else if (work->merge.is_finished)
        send_sorted_page(exchange, &work->merge);
    else
        exchange_later(exchange, ask_replica);
}

static void ask_replica(struct exchange *exchange)
{
    const struct sorted_work *work = exchange->work;
    struct buf value;
    buf_init(&value, RANGE_QUERY_BYTES_MAX);
    struct request request = range_merge_request(&work->merge, &value);
    request.keyspace = work->keyspace;
    request.list.prefix = work->prefix;
    exchange_ask(exchange, &request, take_reply);
    buf_release(&value);
}

// --- the request

bool sorted_listing_is_required(const struct exchange *exchange)
{
    return exchange_argument(exchange, "start").bytes != NULL ||
           exchange_argument(exchange, "end").bytes != NULL ||
           exchange_argument(exchange, "delimiter").bytes != NULL ||
           exchange_argument(exchange, "values").bytes != NULL;
}

static bool take_bytes(struct exchange *exchange, const char *name, uint8_t bytes[KEY_BYTES_MAX],
                       struct slice *out)
{
    struct slice text = exchange_argument(exchange, name);
    size_t length = 0;
    if (text.bytes != NULL && percent_decode(text, bytes, KEY_BYTES_MAX, &length) != ERR_OK) {
        exchange_fail(exchange, 400, "invalid",
                      "the parameter %s must be percent-encoded and at most %d bytes long", name,
                      KEY_BYTES_MAX);
        return false;
    }
    *out = slice_of(bytes, length);
    return true;
}

static bool take_values(struct exchange *exchange, bool *out)
{
    struct slice text = exchange_argument(exchange, "values");
    *out = slice_equal(text, slice_of_text("true"));
    if (*out || text.bytes == NULL || slice_equal(text, slice_of_text("false")))
        return true;
    exchange_fail(exchange, 400, "invalid", "the parameter values must be true or false");
    return false;
}

static void end_sorted_work(void *context)
{
    struct sorted_work *work = context;
    range_merge_release(&work->merge);
    free(work);
}

void sorted_listing_start(struct exchange *exchange, const struct request *listing,
                          struct slice from, exchange_step *fallback)
{
    struct sorted_work *work = memory_new(sizeof *work);
    // A token's scope can lengthen the prefix later, which must not change where keys are cut.
    struct range_query query = {.delimiter_offset = listing->list.prefix.length,
                                .from = from,
                                .limit = listing->list.limit};
    if (!take_bytes(exchange, "start", work->start, &query.start) ||
        !take_bytes(exchange, "end", work->end, &query.end) ||
        !take_bytes(exchange, "delimiter", work->delimiter, &query.delimiter) ||
        !take_values(exchange, &query.with_values)) {
        free(work);
        return;
    }
    work->keyspace = listing->keyspace;
    work->prefix = listing->list.prefix;
    work->fallback = fallback;
    range_merge_init(&work->merge, &query);
    exchange->work = work;
    exchange->end_work = end_sorted_work;
    ask_replica(exchange);
}
