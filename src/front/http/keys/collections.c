// GET /v1/collections/<keyspace>/<key> returns one page of a list, set, sorted set, hash or stream.
#include "core/executor/collection_page.h"
#include "front/http/keys/key_path.h"
#include "front/http/server/entity_tag.h"
#include "front/http/server/handlers.h"
#include "front/http/server/json_text.h"
#include "front/http/server/lifetime.h"
#include "front/http/server/offload.h"
#include "model/value_type.h"

#include <inttypes.h>

static void append_pair(struct buf *out, struct slice field, struct slice value)
{
    json_append_bytes(out, "field", field);
    json_append_raw(out, ",");
    json_append_bytes(out, "value", value);
}

static void append_stream_entry(struct buf *out, struct slice id, struct slice words)
{
    struct cursor in = cursor_of(words);
    json_append_bytes(out, "id", id);
    json_append_raw(out, ",\"fields\":[");
    for (const char *separator = ""; cursor_left(&in) > 0; separator = ",") {
        struct slice field = cursor_counted(&in);
        buf_append_format(out, "%s{", separator);
        append_pair(out, field, cursor_counted(&in));
        json_append_raw(out, "}");
    }
    json_append_raw(out, "]");
}

static void append_item(struct buf *out, uint8_t type, struct slice name, struct slice value)
{
    if (type == VALUE_LIST)
        json_append_bytes(out, "value", value);
    else if (type == VALUE_HASH)
        append_pair(out, name, value);
    else if (type == VALUE_STREAM)
        append_stream_entry(out, name, value);
    else
        json_append_bytes(out, "member", name);
    if (type == VALUE_SORTED_SET) {
        json_append_raw(out, ",");
        json_append_bytes(out, "score", value);
    }
}

static void collections_render(struct buf *out, struct slice key, const struct reply *reply)
{
    struct collection_page page = collection_page_decode(reply->value);
    char tag[ENTITY_TAG_BYTES];
    (void)key;
    entity_tag_format(page.stamp, 0, tag);
    buf_append_format(out,
                      "{\"status\":\"success\",\"type\":\"%s\",\"count\":%" PRIu64 ",\"etag\":",
                      value_type_name(page.type), page.count);
    json_append_string(out, slice_of_text(tag));
    lifetime_append_member(out, page.expiry_ms);
    json_append_raw(out, ",\"items\":[");
    for (const char *separator = ""; cursor_left(&page.items) > 0; separator = ",") {
        struct slice name = cursor_counted(&page.items);
        buf_append_format(out, "%s{", separator);
        append_item(out, page.type, name, cursor_counted(&page.items));
        json_append_raw(out, "}");
    }
    json_append_raw(out, "],");
    if (page.cursor.length == 0)
        json_append_raw(out, "\"cursor\":null");
    else
        json_append_bytes(out, "cursor", page.cursor);
    json_append_raw(out, "}");
}

static void respond_collections_page(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error == ERR_OK)
        offload_answer(exchange, reply, collections_render);
    else if (reply->error == ERR_NOT_FOUND)
        exchange_fail(exchange, 404, "not_found", "no such key");
    else if (reply->error == ERR_TYPE)
        exchange_fail(exchange, 409, "type", "the key holds a string: read it from /v1/kv");
    else if (reply->error == ERR_INVALID)
        exchange_fail(exchange, 400, "invalid",
                      "invalid cursor; pass the cursor that the previous page returned");
    else
        exchange_fail_reply(exchange, reply);
}

static void ask_collections_page(struct exchange *exchange, const struct key_path *path)
{
    struct collection_query query = {.key = path->key,
                                     .cursor = exchange_argument(exchange, "cursor")};
    if (path->named.strong == NULL) {
        exchange_fail(exchange, 400, "invalid",
                      "\"%s\" is an optimistic keyspace: only strong ones have collections",
                      exchange->keyspace_path);
        return;
    }
    uint32_t keyspace = path->named.strong->keyspace.id;
    if (!access_has_key(&exchange->access, keyspace, path->key)) {
        exchange_log_refusal(exchange, access_name(&exchange->access), REFUSAL_OUT_OF_SCOPE);
        exchange_fail_reply(exchange, &(struct reply){.error = ERR_FORBIDDEN});
    } else if (target_limit(exchange, &query.limit)) {
        struct buf value;
        struct request request = collection_page_request(keyspace, &query, &value);
        exchange_ask(exchange, &request, respond_collections_page);
        buf_release(&value);
    }
}

void handle_collection(struct exchange *exchange)
{
    struct key_path path;
    if (key_path_take(exchange, &path))
        ask_collections_page(exchange, &path);
    buf_release(&path.room);
}
