// /v1/changes returns one page of the changes of an optimistic keyspace since a cursor.
#include "base/check.h"
#include "front/http/keys/change_reader.h"
#include "front/http/server/handlers.h"
#include "front/http/server/json_text.h"
#include "front/http/server/stream.h"

// A page ends after this size, or after this many steps in a row.
enum { CHANGES_PAGE_BYTES = 4 << 20, PAGE_STEPS = 256 };

struct change_page {
    struct change_reader reader;
    struct buf events;
    bool is_reset;
    uint32_t steps;
    uint64_t deadline_us;
};

static void free_page(void *work)
{
    struct change_page *page = work;
    change_cursor_release(&page->reader.cursor);
    buf_release(&page->events);
    free(page);
}

static void answer_page(struct exchange *exchange)
{
    const struct change_page *page = exchange->work;
    struct buf *out = exchange_json(exchange, 200, page->events.length);
    buf_append_format(out, "{\"status\":\"success\",\"reset\":%s,\"more\":%s,\"changes\":[",
                      page->is_reset ? "true" : "false", page->reader.has_more ? "true" : "false");
    buf_append_slice(out, buf_slice(&page->events));
    json_append_raw(out, "],\"cursor\":\"");
    change_cursor_format(&page->reader.cursor, out);
    json_append_raw(out, "\"}");
    if (out->overflown)
        exchange_fail_reply(exchange, &(struct reply){.error = ERR_TOO_LARGE});
}

static enum err add_events(struct change_page *page, struct space *space)
{
    if (change_reader_reset_if_needed(&page->reader, space)) {
        page->is_reset = true;
        page->reader.count = 0;
        buf_clear(&page->events);
    }
    enum err error = change_reader_step(&page->reader, space, &page->events);
    page->steps = page->reader.has_more ? page->steps + 1 : 0;
    return error;
}

static void fill_page(struct exchange *exchange)
{
    struct change_page *page = exchange->work;
    struct change_reader *reader = &page->reader;
    struct space *space = local_replica_require(exchange, reader->space);
    if (space == NULL || !local_replica_require_intact(exchange, space, reader->prefix))
        return;
    if (change_reader_is_ahead(exchange, reader, space)) {
        stream_wait(exchange, fill_page);
        return;
    }
    enum err error = change_reader_is_idle(reader, space) ? ERR_OK : add_events(page, space);
    if (error != ERR_OK)
        exchange_fail_reply(exchange, &(struct reply){.error = error});
    else if (reader->has_more && reader->count < reader->limit &&
             page->events.length < CHANGES_PAGE_BYTES && page->steps < PAGE_STEPS)
        exchange_later(exchange, fill_page);
    else if (!reader->has_more && reader->count == 0 && !page->is_reset &&
             front_now_us(exchange->front) < page->deadline_us)
        stream_wait(exchange, fill_page);
    else
        answer_page(exchange);
}

// Leaves `out` unchanged if the parameter is absent.
static bool take_flag(struct exchange *exchange, const char *name, bool *out)
{
    struct slice text = exchange_argument(exchange, name);
    if (text.bytes == NULL)
        return true;
    *out = slice_equal(text, slice_of_text("true"));
    if (!*out && !slice_equal(text, slice_of_text("false")))
        exchange_fail(exchange, 400, "invalid", "the parameter %s must be true or false", name);
    return !exchange_is_answered(exchange);
}

// A POST carries a cursor that may be too long for a URL.
static bool take_changes_cursor(struct exchange *exchange, struct change_cursor *out)
{
    struct slice text = exchange->body.length > 0 ? buf_slice(&exchange->body)
                                                  : exchange_argument(exchange, "cursor");
    while (text.length > 0 && text.bytes[text.length - 1] <= ' ')
        text.length--;
    if (text.length == 0 || change_cursor_parse(text, out) == ERR_OK)
        return true;
    exchange_fail(exchange, 400, "invalid",
                  "invalid cursor; pass the cursor of the previous response, or omit it to get all "
                  "keys");
    return false;
}

void handle_changes(struct exchange *exchange)
{
    struct named named;
    struct change_page *page = memory_zeroed(1, sizeof *page);
    struct change_reader *reader = &page->reader;
    exchange->work = page;
    exchange->end_work = free_page;
    buf_init(&page->events, SIZE_MAX / 2);
    reader->with_values = true;
    if (target_space(exchange, exchange->rest, &named) &&
        change_reader_open(exchange, &named, reader) && target_limit(exchange, &reader->limit) &&
        take_flag(exchange, "values", &reader->with_values) &&
        take_flag(exchange, "outcomes", &reader->with_outcomes) &&
        take_flag(exchange, "conflicts", &reader->only_conflicts) &&
        local_replica_take_wait(exchange, &page->deadline_us) &&
        take_changes_cursor(exchange, &reader->cursor))
        fill_page(exchange);
}
