#include "front/http/admin/cluster_publisher.h"

#include "base/hash.h"
#include "front/http/admin/cluster_state.h"
#include "json/members.h"

enum { STATE_BYTES_MAX = 1 << 20 };

static void publish_events(struct front *front)
{
    const struct event_log *event_log = &front->event_log;
    struct cluster_publisher *published = &front->cluster_publisher;
    while (published->event < event_log->last) {
        const struct cluster_event *event = event_log_get(event_log, ++published->event);
        if (event != NULL)
            event_buffer_add(&front->event_buffer, "event", cluster_event_to_json(event));
    }
}

static void publish_state(struct front *front)
{
    struct buf text;
    json_t *state = cluster_state_to_json(front);
    buf_init(&text, STATE_BYTES_MAX);
    members_write(&text, json_incref(state));
    uint64_t hash = hash64(buf_slice(&text), 0);
    buf_release(&text);
    if (hash != front->cluster_publisher.state)
        event_buffer_add(&front->event_buffer, "cluster", state);
    else
        json_decref(state);
    front->cluster_publisher.state = hash;
}

bool cluster_publisher_is_due(const struct front *front)
{
    return front->streams.count > 0 && host_map(front->host) != NULL &&
           front_now_us(front) >= front->cluster_publisher.due_us;
}

void cluster_publisher_run(struct front *front)
{
    publish_events(front);
    publish_state(front);
    front->cluster_publisher.due_us = front_now_us(front) + CLUSTER_PUBLISH_INTERVAL_US;
}

void cluster_publisher_append(const struct front *front, struct buf *out)
{
    buf_append_slice(out, slice_of_text("event: cluster\ndata: "));
    members_write(out, cluster_state_to_json(front));
    buf_append_slice(out, slice_of_text("\n\n"));
}
