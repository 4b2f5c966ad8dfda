// GET /v1/events streams all live updates for the web page as Server-Sent Events (WHATWG HTML,
// section 9.2). A stream starts with the cluster's health summary and then follows the server's
// event buffer.
//
//     event: cluster      data: the response to GET /v1/cluster, whenever it changes
//     event: event        data: a new entry of the cluster event log
//     event: annotation   data: the annotation that changed (annotation_report.h)
//     event: lagged       data: {}; events were missed, so the client must reload its data
//
// A stream omits the events that its token could not read through other routes.
//
// event_id.h describes the event ids.
#include "base/check.h"
#include "front/http/admin/cluster_publisher.h"
#include "front/http/server/event_id.h"
#include "front/http/server/handlers.h"
#include "front/http/server/personal.h"
#include "front/http/server/reporter.h"
#include "front/http/server/stream.h"
#include "front/http/server/target.h"

#include <stdlib.h>

struct subscriber {
    struct event_run run;
    uint64_t last_sent;
    bool lagged;
    // A hash of the person's channel roles, taken when the stream started or last sent "lagged".
    uint64_t roles;
};

static bool must_reload(const struct exchange *exchange)
{
    const struct subscriber *subscriber = exchange->work;
    return subscriber->lagged || subscriber->roles != personal_hash_roles(exchange);
}

static void append_cluster_state(struct exchange *exchange)
{
    if (exchange->access.is_personal)
        // A blank line ends the event; the client receives only the event ID.
        buf_append_u8(stream_out(exchange), '\n');
    else
        cluster_publisher_append(exchange->front, stream_out(exchange));
}

static void send_lagged(struct exchange *exchange)
{
    struct subscriber *subscriber = exchange->work;
    struct buf *out = stream_out(exchange);
    subscriber->lagged = false;
    subscriber->roles = personal_hash_roles(exchange);
    subscriber->last_sent = exchange->front->event_buffer.last;
    event_id_append(out, &subscriber->run, subscriber->last_sent);
    buf_append_slice(out, slice_of_text("event: lagged\ndata: {}\n\n"));
    append_cluster_state(exchange);
}

static bool is_ready(const struct exchange *exchange)
{
    const struct subscriber *subscriber = exchange->work;
    return subscriber->last_sent < exchange->front->event_buffer.last || must_reload(exchange);
}

static bool is_visible(const struct exchange *exchange, const struct event_topic *topic)
{
    const struct reporter *reporter = exchange->front->reporter;
    if (strcmp(topic->name, "cluster") == 0 || strcmp(topic->name, "event") == 0)
        return !exchange->access.is_personal;
    if (strcmp(topic->name, "lagged") == 0)
        return true;
    return reporter == NULL || reporter->is_visible(exchange, topic);
}

static void fill(struct exchange *exchange)
{
    struct subscriber *subscriber = exchange->work;
    struct buf *out = stream_out(exchange);
    const struct event_buffer *buffer = &exchange->front->event_buffer;
    struct slice text;
    if (must_reload(exchange))
        send_lagged(exchange);
    while (out->length < STREAM_BYTES) {
        enum err error = event_buffer_after(buffer, subscriber->last_sent, &text);
        if (error == ERR_TOO_LARGE)
            send_lagged(exchange);
        if (error != ERR_OK)
            return;
        if (!is_visible(exchange, event_buffer_topic(buffer, ++subscriber->last_sent)))
            continue;
        event_id_append(out, &subscriber->run, subscriber->last_sent);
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
    struct subscriber *subscriber = memory_zeroed(1, sizeof *subscriber);
    exchange->work = subscriber;
    exchange->end_work = free;
    if (front->report == NULL && front->reporter != NULL)
        front->report = front->reporter->begin(front);
    cluster_publisher_run(front);
    subscriber->run = event_run_of(front->host);
    subscriber->roles = personal_hash_roles(exchange);
    subscriber->lagged = !event_id_resume(exchange, &subscriber->run, front->event_buffer.last,
                                          &subscriber->last_sent);
    if (!stream_begin(exchange, &source))
        return;
    event_id_append(stream_out(exchange), &subscriber->run, subscriber->last_sent);
    append_cluster_state(exchange);
}
