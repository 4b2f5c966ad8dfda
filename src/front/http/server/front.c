#include "front/http/server/front.h"

#include "base/log.h"
#include "front/entry/listener.h"
#include "front/http/server/exchange.h"
#include "front/http/server/stream.h"

#include <stdlib.h>

void front_init(struct front *front, struct host *host, struct clock clock)
{
    *front = (struct front){.host = host, .clock = clock};
    for (int i = 0; i < PATIENCE_COUNT; i++)
        list_init(&front->lines[i]);
    list_init(&front->orphans);
    list_init(&front->turns);
    list_init(&front->background);
    list_init(&front->pollers);
    table_init(&front->quota_accounts);
    stream_init_all(front);
}

void front_release(struct front *front)
{
    struct list *node;
    while ((node = list_take_first(&front->orphans)) != NULL)
        LIST_ITEM(node, struct exchange, waiting)->front = NULL;
    while (front->spare_count > 0)
        free(front->spares[--front->spare_count]);
    for (struct table_node *account = table_first(&front->quota_accounts), *next; account != NULL;
         account = next) {
        next = table_next(&front->quota_accounts, account);
        free(account);
    }
    table_release(&front->quota_accounts);
    event_buffer_release(&front->event_buffer);
    if (front->report != NULL)
        front->reporter->end(front->report);
    if (front->task != NULL)
        front->task->end(front->task_state);
}

void front_look_for_pause(struct front *front)
{
    uint64_t pauses = host_pauses(front->host);
    if (pauses == front->pauses)
        return;
    front->pauses = pauses;
    callers_outdate(&front->callers, listener_unaccepted(front->listener));
}

bool front_has_new_map(const struct front *front)
{
    const struct cluster_map *map = host_map(front->host);
    return map != NULL && map->epoch != front->event_log.epoch;
}

static void log_event(const struct cluster_event *event, const struct cluster_map *map)
{
    bool is_fault = event->kind == CLUSTER_EVENT_DOWN &&
                    cluster_map_node(map, event->node)->down_reason != DOWN_STOPPED;
    if (event->kind != CLUSTER_EVENT_STARTED)
        log_line(is_fault ? LOG_WARNING : LOG_INFO, "epoch %llu: %s",
                 (unsigned long long)map->epoch, event->text);
}

void front_look_at_map(struct front *front)
{
    if (!front_has_new_map(front))
        return;
    struct event_log *event_log = &front->event_log;
    const struct cluster_map *map = host_map(front->host);
    uint64_t number = event_log->last;
    struct node_status status = host_status(front->host);
    event_log_update(event_log, map, status.self, status.lease_held,
                     front->clock.ops->wall_ms(front->clock.self));
    while (number < event_log->last) {
        const struct cluster_event *event = event_log_get(event_log, ++number);
        if (event != NULL)
            log_event(event, map);
    }
}

uint64_t front_now_us(const struct front *front)
{
    return front->clock.ops->now_us(front->clock.self);
}

void front_add(struct front *front, struct exchange *exchange)
{
    exchange->deadline_us = front_now_us(front) + front->limit_us[exchange->patience];
    list_append(&front->lines[exchange->patience], &exchange->waiting);
}

static struct exchange *front_first_in(const struct list *line)
{
    return list_empty(line) ? NULL : LIST_ITEM(line->next, struct exchange, waiting);
}

void front_expire(struct front *front)
{
    if (!list_empty(&front->pollers) && front_now_us(front) >= front->poll_us)
        list_move_all(&front->turns, &front->pollers);
    for (int i = 0; i < PATIENCE_COUNT; i++) {
        struct exchange *first = front_first_in(&front->lines[i]);
        if (first == NULL)
            continue;
        uint64_t now = front_now_us(front);
        for (; first != NULL && first->deadline_us <= now; first = front_first_in(&front->lines[i]))
            exchange_give_up(first, "the request timed out");
    }
}

uint64_t front_expiry_ms(const struct front *front)
{
    uint64_t earliest_us = list_empty(&front->pollers) ? UINT64_MAX : front->poll_us;
    for (int i = 0; i < PATIENCE_COUNT; i++) {
        const struct exchange *first = front_first_in(&front->lines[i]);
        if (first != NULL && first->deadline_us < earliest_us)
            earliest_us = first->deadline_us;
    }
    if (earliest_us == UINT64_MAX)
        return UINT64_MAX;
    uint64_t now = front_now_us(front);
    return earliest_us <= now ? 0 : (earliest_us - now + 999) / 1000;
}

void front_dismiss(struct front *front)
{
    for (int i = 0; i < PATIENCE_COUNT; i++) {
        struct exchange *first = front_first_in(&front->lines[i]);
        for (; first != NULL; first = front_first_in(&front->lines[i]))
            exchange_give_up(first, "this node is stopping");
    }
}
