// POST /v1/values/<keyspace> reads one key of any type and length, page by page, for exports.
//
// The request changes nothing. It is a POST because a key of 64 KiB does not fit in a URL.
#include "core/executor/entry_page.h"
#include "front/http/server/handlers.h"
#include "front/http/server/target.h"

static void respond_entries_page(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error == ERR_OK)
        exchange_bytes(exchange, 200, "application/octet-stream", reply->value);
    else if (reply->error == ERR_MISMATCH)
        exchange_fail(exchange, 412, "mismatch",
                      "the key was modified after the first page of its value was read; start "
                      "again without a cursor");
    else if (reply->error == ERR_INVALID)
        exchange_fail(exchange, 400, "invalid",
                      "invalid cursor; pass the cursor that the previous page returned");
    else
        exchange_fail_reply(exchange, reply);
}

void handle_entries(struct exchange *exchange)
{
    struct named named;
    struct cursor in = cursor_of(buf_slice(&exchange->body));
    struct slice key = cursor_counted(&in);
    struct slice cursor = cursor_bytes(&in, cursor_left(&in));
    if (!target_holder(exchange, exchange->rest, &named))
        return;
    if (named.strong == NULL || in.failed || key.length > LONG_KEY_BYTES_MAX) {
        exchange_fail(exchange, 400, "invalid",
                      "this request requires a strong keyspace, and a body that starts with the "
                      "key's length followed by the key (at most %u KiB)",
                      LONG_KEY_BYTES_MAX >> 10);
    } else if (!access_has_key(&exchange->access, named.strong->keyspace.id, key)) {
        exchange_log_refusal(exchange, access_name(&exchange->access), REFUSAL_OUT_OF_SCOPE);
        exchange_fail_reply(exchange, &(struct reply){.error = ERR_FORBIDDEN});
    } else {
        struct buf value;
        struct request request = entry_page_request(named.strong->keyspace.id, key, cursor, &value);
        exchange_ask(exchange, &request, respond_entries_page);
        buf_release(&value);
    }
}
