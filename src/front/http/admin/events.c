// The one stream for all that a page shows, as Server-Sent Events (WHATWG HTML, section 9.2): the
// front's news, and before them how the cluster does.
//
//     event: cluster      data: how it does, as GET /v1/cluster tells; whenever that changes
//     event: event        data: what happened to the cluster
//     event: annotation   data: which annotation changed (annotation_report.h)
//     event: lagged       data: {}: something was missed: read again what is shown
//
// Ids are as event_id.h says.
#include "base/check.h"
#include "front/http/admin/cluster_news.h"
#include "front/http/server/event_id.h"
#include "front/http/server/handlers.h"
#include "front/http/server/stream.h"
#include "front/http/server/target.h"

#include <stdlib.h>

struct follower {
    struct event_run run;
    uint64_t told;
    bool lagged;
};

static void tell_lagged(struct exchange *exchange)
{
    struct follower *follower = exchange->work;
    struct buf *out = stream_out(exchange);
    follower->lagged = false;
    follower->told = exchange->front->news.last;
    event_id_append(out, &follower->run, follower->told);
    buf_append_slice(out, slice_of_text("event: lagged\ndata: {}\n\n"));
    cluster_news_append(exchange->front, out);
}

static bool is_ready(const struct exchange *exchange)
{
    const struct follower *follower = exchange->work;
    return follower->lagged || follower->told < exchange->front->news.last;
}

static void fill(struct exchange *exchange)
{
    struct follower *follower = exchange->work;
    struct buf *out = stream_out(exchange);
    struct slice text;
    if (follower->lagged)
        tell_lagged(exchange);
    while (out->length < STREAM_BYTES) {
        enum err error = news_after(&exchange->front->news, follower->told, &text);
        if (error == ERR_TOO_LARGE)
            tell_lagged(exchange);
        if (error != ERR_OK)
            return;
        event_id_append(out, &follower->run, ++follower->told);
        buf_append_slice(out, text);
    }
}

void handle_events(struct exchange *exchange)
{
    static const struct stream_source source = {
        .content_type = "text/event-stream", .beat = ":\n\n", .is_ready = is_ready, .fill = fill};
    struct front *front = exchange->front;
    if (target_map(exchange) == NULL || target_epidemic(exchange) == NULL)
        return;
    struct follower *follower = memory_zeroed(1, sizeof *follower);
    exchange->work = follower;
    exchange->end_work = free;
    if (front->report == NULL && front->reporter != NULL)
        front->report = front->reporter->begin(front);
    cluster_news_run(front);
    follower->run = event_run_of(front->host);
    follower->lagged =
        !event_id_resume(exchange, &follower->run, front->news.last, &follower->told);
    if (!stream_begin(exchange, &source))
        return;
    event_id_append(stream_out(exchange), &follower->run, follower->told);
    cluster_news_append(front, stream_out(exchange));
}
