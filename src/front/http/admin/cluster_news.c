#include "front/http/admin/cluster_news.h"

#include "base/hash.h"
#include "front/http/admin/cluster_state.h"
#include "json/members.h"

enum { STATE_BYTES_MAX = 1 << 20 };

static void tell_events(struct front *front)
{
    const struct chronicle *chronicle = &front->chronicle;
    struct cluster_news *told = &front->cluster_news;
    while (told->event < chronicle->last) {
        const struct chronicle_event *event = chronicle_event(chronicle, ++told->event);
        if (event != NULL)
            news_add(&front->news, "event", chronicle_event_to_json(event));
    }
}

static void tell_state(struct front *front)
{
    struct buf text;
    json_t *state = cluster_state_to_json(front);
    buf_init(&text, STATE_BYTES_MAX);
    members_write(&text, json_incref(state));
    uint64_t sum = hash64(buf_slice(&text), 0);
    buf_release(&text);
    if (sum != front->cluster_news.state)
        news_add(&front->news, "cluster", state);
    else
        json_decref(state);
    front->cluster_news.state = sum;
}

bool cluster_news_is_due(const struct front *front)
{
    return front->streams.count > 0 && host_map(front->host) != NULL &&
           front_now_us(front) >= front->cluster_news.due_us;
}

void cluster_news_run(struct front *front)
{
    tell_events(front);
    tell_state(front);
    front->cluster_news.due_us = front_now_us(front) + CLUSTER_NEWS_US;
}

void cluster_news_append(const struct front *front, struct buf *out)
{
    buf_append_slice(out, slice_of_text("event: cluster\ndata: "));
    members_write(out, cluster_state_to_json(front));
    buf_append_slice(out, slice_of_text("\n\n"));
}
