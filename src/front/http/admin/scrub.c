// Starts a scrub of this node's store, and reports its progress and the damage that is known.
#include "front/http/admin/node_health.h"
#include "front/http/server/handlers.h"
#include "front/http/server/target.h"
#include "host/warnings.h"
#include "json/members.h"

static json_t *lost_json(const struct cluster_map *map, const struct integrity *integrity)
{
    json_t *records = json_array();
    char text[WARNING_BYTES_MAX];
    for (unsigned i = 0; i < integrity->lost_count; i++) {
        warning_of_lost_record(map, store_key_slice(&integrity->lost[i].key), text);
        members_append(records, json_string(text));
    }
    return records;
}

static void respond(struct exchange *exchange, unsigned status)
{
    const struct cluster_map *map = target_map(exchange);
    if (map == NULL)
        return;
    const struct integrity *integrity = host_integrity(exchange->front->host);
    const struct damage_report damage = integrity_summary(integrity);
    bool is_running = integrity->scrubs_finished < integrity->scrubs_started;
    json_t *answer = exchange_success();
    members_put_number(answer, "incarnation", host_status(exchange->front->host).incarnation);
    members_put_number(answer, "started", integrity->scrubs_started);
    members_put_number(answer, "finished", integrity->scrubs_finished);
    members_put(answer, "percent",
                is_running ? json_integer(integrity->scrub_percent) : json_null());
    members_put(answer, "damage", node_damage_json(&damage));
    members_put(answer, "lost", lost_json(map, integrity));
    exchange_answer(exchange, status, answer);
}

void handle_scrub(struct exchange *exchange)
{
    respond(exchange, 200);
}

void handle_scrub_start(struct exchange *exchange)
{
    enum err error = host_scrub(exchange->front->host);
    if (error == ERR_OK)
        respond(exchange, 202);
    else
        exchange_fail(exchange, 503, "unavailable",
                      "this node is not up, so it cannot scrub its store; see 'brusio nodes'");
}
