#include "front/http/server/registry_call.h"

#include "base/base64.h"
#include "base/check.h"
#include "front/http/server/target.h"
#include "json/members.h"

enum { CURSOR_BYTES_MAX = 1 + 2 + ENTRY_KEY_BYTES_MAX };

struct registry_outcome {
    enum err error;
    const struct errmsg *detail;
};

static void resume_after_registry(struct exchange *exchange, void *context)
{
    const struct registry_outcome *outcome = context;
    const char *text = outcome->detail->text;
    switch (outcome->error) {
    case ERR_OK:
        exchange->step(exchange);
        break;
    case ERR_INVALID:
        exchange_fail(exchange, 400, "invalid", "%s", text);
        break;
    case ERR_DENIED:
        exchange_fail(exchange, 403, "denied", "%s", text);
        break;
    case ERR_NOT_FOUND:
        exchange_fail(exchange, 404, "not_found", "%s", text);
        break;
    case ERR_EXISTS:
        exchange_fail(exchange, 409, "exists", "%s", text);
        break;
    case ERR_NETWORK:
        exchange_fail(exchange, 503, "unavailable", "%s", text);
        break;
    case ERR_TOO_LARGE:
        exchange_fail(exchange, 409, "full", "%s", text);
        break;
    default:
        exchange_fail_reply(exchange, &(struct reply){.error = outcome->error});
    }
}

static void on_done(void *context, enum err error, const struct errmsg *detail)
{
    exchange_go_on(context, resume_after_registry, &(struct registry_outcome){error, detail});
}

// Prepares the HTTP request to wait for a registry change or listing, and to continue with `then`.
// Returns false if it has sent an error response instead.
static bool begin(struct exchange *exchange, exchange_step *then)
{
    front_look_for_pause(exchange->front);
    if (exchange->caller->is_outdated) {
        exchange_fail_reply(exchange, &(struct reply){.error = ERR_RETRY});
        return false;
    }
    if (registry_is_full(exchange->front->registry) || !exchange_owe(exchange, 0)) {
        exchange_fail_busy(exchange);
        return false;
    }
    exchange->step = then;
    return true;
}

void registry_call_change(struct exchange *exchange, registry_change *change, void *argument,
                          exchange_step *then)
{
    if (begin(exchange, then))
        CHECK(registry_submit(exchange->front->registry, change, argument, on_done, exchange) ==
              ERR_OK);
}

void registry_call_decide(struct exchange *exchange, struct decision *decision, exchange_step *then)
{
    if (begin(exchange, then))
        registry_decide(exchange->front->registry, decision, on_done, exchange);
}

void registry_call_list(struct exchange *exchange, struct registry_page *page, exchange_step *then)
{
    if (begin(exchange, then))
        CHECK(registry_list(exchange->front->registry, page, on_done, exchange) == ERR_OK);
}

bool registry_call_take_cursor(struct exchange *exchange, struct registry_page *page)
{
    struct slice text = exchange_argument(exchange, "cursor");
    uint8_t bytes[CURSOR_BYTES_MAX];
    size_t length = 0;
    if (text.bytes == NULL)
        return true;
    bool is_decoded = base64url_decode(text, bytes, sizeof bytes, &length) == ERR_OK;
    struct cursor in = cursor_of(slice_of(bytes, is_decoded ? length : 0));
    uint8_t kind = cursor_u8(&in);
    uint16_t slot = cursor_u16_be(&in);
    if (in.failed || kind >= ENTRY_UNKNOWN || slot >= SLOTS) {
        exchange_fail(exchange, 400, "invalid",
                      "invalid cursor: pass the cursor of the previous page");
        return false;
    }
    page->kind = kind;
    page->slot = slot;
    page->after = entry_key_of(ENTRY_UNKNOWN, cursor_bytes(&in, cursor_left(&in)));
    return true;
}

json_t *registry_call_cursor(const struct registry_page *page)
{
    struct buf bytes;
    struct buf text;
    if (page->slot >= SLOTS)
        return json_null();
    buf_init(&bytes, CURSOR_BYTES_MAX);
    buf_init(&text, 2 * CURSOR_BYTES_MAX);
    buf_append_u8(&bytes, (uint8_t)page->kind);
    buf_append_u16_be(&bytes, page->slot);
    buf_append_slice(&bytes, entry_key_slice(&page->after));
    base64url_append(&text, buf_slice(&bytes));
    json_t *cursor = members_new_string("", buf_slice(&text));
    buf_release(&bytes);
    buf_release(&text);
    return cursor;
}

bool registry_call_is_possible(struct exchange *exchange)
{
    if (target_map(exchange) == NULL)
        return false;
    bool roams = host_status(exchange->front->host).roams;
    if (roams)
        exchange_fail_reply(exchange, &(struct reply){.error = ERR_ROAMING});
    return !roams;
}
