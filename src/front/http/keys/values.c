// GET /v1/values/<keyspace>?key=a&key=b reads many keys in one request, for exports.
//
// Each key is a separate read, so the result is not a snapshot. The reads run one at a time,
// because the reply to a read does not say which key was read. A key that holds a collection
// is returned with the type TYPE_COLLECTION and no value. With `collections=small`, a collection
// that fits into one page of POST /v1/values is returned whole instead. A string of more than
// VALUE_BYTES_MAX bytes is treated like a collection.
#include "base/check.h"
#include "base/percent.h"
#include "core/executor/entry_page.h"
#include "front/http/server/handlers.h"
#include "front/http/server/target.h"
#include "model/snapshot_entry.h"

#include <stdlib.h>

// No further key is read once the response has reached FULL_BYTES, or after BUDGET_US. The time
// budget keeps reads from distant replicas within the request timeout.
enum { KEYS_MAX = 128, FULL_BYTES = 256 << 10, BUDGET_US = 500 * 1000 };
enum { TYPE_COLLECTION = 255 };

struct values_work {
    struct request request; // the read request for the current key
    struct buf keys;        // the requested keys, each prefixed with its length
    size_t key_count;
    bool has_bad_key;
    bool wants_collections;
    bool needs_page;      // the current key holds a collection, whose first page is read next
    struct cursor unread; // cursor over the keys not yet read
    struct buf response;  // the number of keys read, in one byte, and then the entries
    uint64_t deadline_us;
    bool in_loop; // read_more is running, so a reply callback must not call it recursively
};

static void end_values_work(void *context)
{
    struct values_work *work = context;
    buf_release(&work->keys);
    buf_release(&work->response);
    free(work);
}

static void read_more(struct exchange *exchange);

static void omit_collection(struct values_work *work)
{
    const struct snapshot_entry entry = {.type = TYPE_COLLECTION, .key = work->request.key};
    snapshot_entry_append(&work->response, &entry);
}

static void respond_values_page(struct exchange *exchange, const struct reply *reply)
{
    struct values_work *work = exchange->work;
    if (reply->error != ERR_OK) {
        exchange_fail_reply(exchange, reply);
        return;
    }
    struct cursor page = cursor_of(reply->value);
    if (cursor_counted(&page).length > 0)
        omit_collection(work);
    else
        buf_append_slice(&work->response, cursor_bytes(&page, cursor_left(&page)));
    if (!work->in_loop)
        read_more(exchange);
}

static void ask_for_page(struct exchange *exchange, struct values_work *work)
{
    struct buf value;
    struct request request =
        entry_page_request(work->request.keyspace, work->request.key, slice_of(NULL, 0), &value);
    work->needs_page = false;
    exchange_ask(exchange, &request, respond_values_page);
    buf_release(&value);
}

static void respond_values_read(struct exchange *exchange, const struct reply *reply)
{
    struct values_work *work = exchange->work;
    bool has_chunks = reply->error == ERR_TYPE || reply->error == ERR_TOO_LARGE ||
                      reply->value.length > VALUE_BYTES_MAX;
    if (has_chunks && work->wants_collections) {
        work->needs_page = true;
    } else if (has_chunks) {
        omit_collection(work);
    } else if (reply->error != ERR_OK && reply->error != ERR_NOT_FOUND) {
        exchange_fail_reply(exchange, reply);
        return;
    } else if (reply->error == ERR_OK) {
        const struct snapshot_entry entry = {
            .key = work->request.key, .value = reply->value, .expiry_ms = reply->expiry_ms};
        snapshot_entry_append(&work->response, &entry);
    }
    work->response.bytes[0]++;
    if (!work->in_loop)
        read_more(exchange);
}

static bool values_is_complete(const struct exchange *exchange, const struct values_work *work)
{
    bool is_late = work->response.bytes[0] > 0 && front_now_us(exchange->front) > work->deadline_us;
    return is_late || cursor_left(&work->unread) == 0 || work->response.length >= FULL_BYTES;
}

static void read_more(struct exchange *exchange)
{
    struct values_work *work = exchange->work;
    work->in_loop = true;
    while (exchange->asked == 0 && !exchange_is_answered(exchange)) {
        if (work->needs_page) {
            ask_for_page(exchange, work);
        } else if (values_is_complete(exchange, work)) {
            exchange_bytes(exchange, 200, "application/octet-stream", buf_slice(&work->response));
        } else {
            work->request.key = cursor_counted(&work->unread);
            exchange_ask(exchange, &work->request, respond_values_read);
        }
    }
    work->in_loop = false;
}

static bool take_argument(void *context, struct slice name, struct slice value)
{
    struct values_work *work = context;
    uint8_t key[KEY_BYTES_MAX];
    size_t length = 0;
    if (slice_equal(name, slice_of_text("collections")))
        work->wants_collections = slice_equal(value, slice_of_text("small"));
    if (!slice_equal(name, slice_of_text("key")))
        return true;
    work->has_bad_key = ++work->key_count > KEYS_MAX || value.length == 0 ||
                        percent_decode(value, key, sizeof key, &length) != ERR_OK;
    if (!work->has_bad_key)
        buf_append_counted(&work->keys, slice_of(key, length));
    return !work->has_bad_key;
}

void handle_values(struct exchange *exchange)
{
    struct named named;
    if (!target_holder(exchange, exchange->rest, &named) ||
        (named.strong == NULL && target_replica(exchange, &named) == NULL))
        return;
    struct values_work *work = memory_zeroed(1, sizeof *work);
    exchange->work = work;
    exchange->end_work = end_values_work;
    work->request = (struct request){.kind = REQUEST_READ,
                                     .keyspace = named.strong != NULL ? named.strong->keyspace.id
                                                                      : named.optimistic->id,
                                     .channel = named.channel};
    buf_init(&work->keys, SIZE_MAX);
    buf_init(&work->response, SIZE_MAX);
    exchange_arguments(exchange, take_argument, work);
    if (work->has_bad_key || work->key_count == 0) {
        exchange_fail(
            exchange, 400, "invalid",
            "pass 1 to %d \"key\" parameters, each a percent-encoded key of 1 to %d bytes",
            KEYS_MAX, KEY_BYTES_MAX);
        return;
    }
    work->deadline_us = front_now_us(exchange->front) + BUDGET_US;
    work->unread = cursor_of(buf_slice(&work->keys));
    buf_append_u8(&work->response, 0);
    read_more(exchange);
}
