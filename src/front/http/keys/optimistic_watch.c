// The watch of an optimistic keyspace. Its event IDs are the cursors of /v1/changes.
#include "base/check.h"
#include "front/http/keys/change_reader.h"
#include "front/http/server/handlers.h"
#include "front/http/server/stream.h"

// A longer cursor would not fit in a request header. Its ID is invalid, and resumes with a reset.
enum { ID_BYTES_MAX = 16000 };

struct optimistic_watch {
    struct change_reader reader;
    bool is_listing;
};

static void free_optimistic_watch(void *work)
{
    struct optimistic_watch *watch = work;
    change_cursor_release(&watch->reader.cursor);
    free(watch);
}

static void send_id(struct exchange *exchange)
{
    const struct optimistic_watch *watch = exchange->work;
    struct buf *out = stream_out(exchange);
    struct buf id;
    buf_init(&id, ID_BYTES_MAX);
    change_cursor_format(&watch->reader.cursor, &id);
    buf_append_format(out, "id: ");
    buf_append_slice(out,
                     id.overflown || watch->is_listing ? slice_of_text("reset") : buf_slice(&id));
    buf_append_format(out, "\n\n");
    buf_release(&id);
}

static void send_changes(struct exchange *exchange, struct space *space)
{
    struct optimistic_watch *watch = exchange->work;
    struct buf *out = stream_out(exchange);
    if (change_reader_reset_if_needed(&watch->reader, space)) {
        watch->is_listing = true;
        send_id(exchange);
        buf_append_format(out, "event: reset\ndata: {}\n\n");
    }
    watch->reader.count = 0;
    if (change_reader_step(&watch->reader, space, out) != ERR_OK) {
        stream_end(exchange);
        return;
    }
    if (watch->is_listing && !watch->reader.has_more) {
        watch->is_listing = false;
        buf_append_format(out, "event: current\ndata: {}\n\n");
    }
    send_id(exchange);
}

// The stream polls, because the front is not notified when an operation becomes stable.
static void fill_stream(struct exchange *exchange)
{
    struct optimistic_watch *watch = exchange->work;
    struct space *space = local_replica_find(exchange, watch->reader.space);
    if (space == NULL || local_replica_lacks_keys(space, watch->reader.prefix))
        stream_end(exchange);
    else if (change_reader_is_idle(&watch->reader, space) ||
             change_reader_is_ahead(exchange, &watch->reader, space))
        stream_pause(exchange);
    else
        send_changes(exchange, space);
}

static bool is_always_ready(const struct exchange *exchange)
{
    (void)exchange;
    return true;
}

void begin_optimistic_watch(struct exchange *exchange, struct slice from)
{
    static const struct stream_source source = {.content_type = "text/event-stream",
                                                .beat = ":\n\n",
                                                .is_ready = is_always_ready,
                                                .fill = fill_stream};
    struct optimistic_watch *watch = memory_zeroed(1, sizeof *watch);
    struct change_cursor *cursor = &watch->reader.cursor;
    struct named named;
    exchange->work = watch;
    exchange->end_work = free_optimistic_watch;
    watch->reader.is_stream = true;
    watch->reader.limit = LIST_LIMIT_MAX;
    if (!target_space(exchange, exchange->rest, &named) ||
        !change_reader_open(exchange, &named, &watch->reader))
        return;
    if (from.length > 0) {
        watch->is_listing = change_cursor_parse(from, cursor) != ERR_OK;
    } else {
        const struct space *space = local_replica_find(exchange, watch->reader.space);
        cursor->space = space->id;
        knowledge_copy(&cursor->seen, &space->known);
        watch->reader.has_more = changes_finish(space, cursor);
        watch->reader.revision = space->revision;
    }
    if (stream_begin(exchange, &source))
        send_id(exchange);
}
