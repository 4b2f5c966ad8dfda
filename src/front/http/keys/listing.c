// Lists the keys of a keyspace, one page per request. A strong keyspace is listed in sorted order
// (sorted_listing.c) whenever possible. This file also implements the listing by slot.
#include "base/base64.h"
#include "base/percent.h"
#include "front/http/keys/key_members.h"
#include "front/http/keys/sorted_listing.h"
#include "front/http/server/handlers.h"
#include "front/http/server/json_text.h"
#include "front/http/server/target.h"
#include "model/listed_size.h"
#include "model/value_type.h"

enum { CURSOR_BYTES_MAX = 2 + LONG_NAME_BYTES };

struct listing {
    struct request request; // a REQUEST_LIST, whose cursor points into `cursor_bytes`
    struct named named;
    bool has_slot_cursor;
    struct slice position; // of a sorted listing's cursor; empty if the request has none
    uint8_t cursor_bytes[CURSOR_BYTES_MAX];
};

// A cursor is base64 for URLs. In a listing by slot, it holds the slot in two bytes and a key.
static bool take_cursor(struct exchange *exchange, struct listing *listing)
{
    struct slice text = exchange_argument(exchange, "cursor");
    uint8_t *bytes = listing->cursor_bytes;
    size_t length = 0;
    if (text.bytes == NULL)
        return true;
    if (base64url_decode(text, bytes, CURSOR_BYTES_MAX, &length) == ERR_OK && length >= 2) {
        uint16_t slot = (uint16_t)(bytes[0] << 8 | bytes[1]);
        listing->has_slot_cursor = slot < SLOTS;
        if (listing->has_slot_cursor)
            listing->request.list.cursor =
                (struct list_cursor){slot, slice_of(bytes + 2, length - 2)};
        else if (bytes[0] == SORTED_CURSOR_TAG && length <= 1 + LONG_NAME_BYTES)
            listing->position = slice_of(bytes + 1, length - 1);
    }
    if (listing->has_slot_cursor || listing->position.length > 0)
        return true;
    exchange_fail(exchange, 400, "invalid",
                  "invalid cursor; pass the cursor that the previous page returned");
    return false;
}

static bool take_prefix(struct exchange *exchange, struct slice *out)
{
    struct slice text = exchange_argument(exchange, "prefix");
    size_t length = 0;
    if (text.bytes != NULL &&
        percent_decode(text, exchange->key_bytes, KEY_BYTES_MAX, &length) != ERR_OK) {
        exchange_fail(exchange, 400, "invalid",
                      "the prefix must be percent-encoded and at most %d bytes long",
                      KEY_BYTES_MAX);
        return false;
    }
    *out = slice_of(exchange->key_bytes, length);
    return true;
}

static void append_entry(struct buf *out, const struct list_entry *entry)
{
    json_append_raw(out, "{");
    json_append_bytes(out, "key", entry->key);
    key_members_append_etag(out, entry->stamp);
    key_members_append_type(out, listed_size_type(entry->value_bytes));
    json_append_raw(out, ",\"size\":");
    json_append_integer(out, (int64_t)listed_size_bytes(entry->value_bytes));
    json_append_raw(out, "}");
}

static void append_cursor(struct buf *out, const struct list_cursor *cursor)
{
    if (cursor->slot >= SLOTS) {
        json_append_raw(out, "null");
        return;
    }
    uint8_t bytes[CURSOR_BYTES_MAX] = {(uint8_t)(cursor->slot >> 8), (uint8_t)cursor->slot};
    size_t key_bytes = cursor->key.length < LONG_NAME_BYTES ? cursor->key.length : LONG_NAME_BYTES;
    if (key_bytes > 0)
        memcpy(bytes + 2, cursor->key.bytes, key_bytes);
    json_append_raw(out, "\"");
    base64url_append(out, slice_of(bytes, 2 + key_bytes));
    json_append_raw(out, "\"");
}

static void respond_list(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error != ERR_OK) {
        exchange_fail_reply(exchange, reply);
        return;
    }
    struct buf *out = exchange_json(exchange, 200, 64 + reply->entries.length * 3);
    json_append_raw(out, "{\"status\":\"success\",\"sorted\":false,\"keys\":[");
    struct cursor in = cursor_of(reply->entries);
    struct list_entry entry;
    for (bool first = true; list_entry_next(&in, &entry); first = false) {
        if (!first)
            json_append_raw(out, ",");
        append_entry(out, &entry);
    }
    json_append_raw(out, "],\"cursor\":");
    append_cursor(out, &reply->cursor);
    json_append_raw(out, "}");
    if (in.failed)
        exchange_fail(exchange, 500, "corrupt",
                      "another node sent a malformed listing; retry the request");
}

// What a listing of an optimistic keyspace has not.
static bool refuse_arguments(struct exchange *exchange)
{
    if (exchange_argument(exchange, "consistency").bytes == NULL &&
        exchange_argument(exchange, "view").bytes == NULL)
        return true;
    exchange_fail(exchange, 400, "invalid",
                  "a listing of an optimistic keyspace always reads this node's copy; omit the "
                  "parameters consistency and view");
    return false;
}

static bool take_listing(struct exchange *exchange, struct listing *out)
{
    *out = (struct listing){.request.kind = REQUEST_LIST};
    if (!target_limit(exchange, &out->request.list.limit) ||
        !take_prefix(exchange, &out->request.list.prefix) || !take_cursor(exchange, out) ||
        !target_holder(exchange, exchange->rest, &out->named))
        return false;
    if (out->named.strong != NULL) {
        out->request.keyspace = out->named.strong->keyspace.id;
        return true;
    }
    out->request.keyspace = out->named.optimistic->id;
    out->request.channel = out->named.channel;
    return refuse_arguments(exchange) && target_replica(exchange, &out->named) != NULL;
}

static void fall_back_to_slots(struct exchange *exchange)
{
    struct listing listing;
    if (take_listing(exchange, &listing))
        exchange_ask(exchange, &listing.request, respond_list);
}

void handle_kv_list(struct exchange *exchange)
{
    struct listing listing;
    if (!take_listing(exchange, &listing))
        return;
    bool must_sort = sorted_listing_is_required(exchange) || listing.position.length > 0;
    bool lacks_index =
        listing.named.strong != NULL && listing.named.strong->keyspace.options.lacks_key_index;
    if (listing.named.strong != NULL && !listing.has_slot_cursor && !lacks_index)
        sorted_listing_start(exchange, &listing.request, listing.position,
                             must_sort ? NULL : fall_back_to_slots);
    else if (!must_sort)
        exchange_ask(exchange, &listing.request, respond_list);
    else if (lacks_index)
        exchange_fail(
            exchange, 400, "invalid",
            "keyspace \"%s\" has no key index, so it cannot be listed in sorted order; "
            "omit the parameters start, end, delimiter and values and begin a new listing, "
            "or run `brusio keyspaces change %s --key-index on`",
            listing.named.strong->keyspace.name, listing.named.strong->keyspace.name);
    else if (listing.named.strong == NULL)
        exchange_fail(exchange, 400, "invalid",
                      "an optimistic keyspace cannot be listed in sorted order; omit the "
                      "parameters start, end, delimiter and values, or get keys with their values "
                      "from /v1/changes");
    else
        exchange_fail(exchange, 400, "invalid",
                      "the cursor belongs to a listing that is not sorted; start again without it");
}
