// Serves the cluster's health summary and its event log.
#include "front/http/admin/cluster_state.h"
#include "front/http/server/handlers.h"
#include "front/http/server/target.h"
#include "json/members.h"

void handle_cluster(struct exchange *exchange)
{
    if (target_map(exchange) == NULL)
        return;
    front_look_at_map(exchange->front);
    exchange_answer(exchange, 200, cluster_state_to_json(exchange->front));
}

void handle_cluster_events(struct exchange *exchange)
{
    const struct event_log *event_log = &exchange->front->event_log;
    uint32_t limit;
    if (target_map(exchange) == NULL || !target_limit(exchange, &limit))
        return;
    front_look_at_map(exchange->front);
    json_t *answer = exchange_success();
    json_t *events = json_array();
    members_put(answer, "events", events);
    const struct cluster_event *event = event_log_get(event_log, event_log->last);
    for (; event != NULL && limit > 0; limit--) {
        members_append(events, cluster_event_to_json(event));
        event = event_log_get(event_log, event->number - 1);
    }
    exchange_answer(exchange, 200, answer);
}
