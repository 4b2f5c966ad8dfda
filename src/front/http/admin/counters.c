// Reads and raises two counters in the cluster map: the epoch and the next keyspace ID. Restoring a
// backup raises both. Key versions contain the epoch, so the new cluster then never reuses a
// version from the old one. Restored keyspaces can also keep their IDs (rule 48).
#include "base/log.h"
#include "front/http/server/fields.h"
#include "front/http/server/handlers.h"
#include "front/http/server/target.h"
#include "json/members.h"

#include <inttypes.h>

void handle_counters(struct exchange *exchange)
{
    const struct cluster_map *map = target_map(exchange);
    if (map == NULL)
        return;
    json_t *answer = exchange_success();
    members_put_number(answer, "epoch", map->epoch);
    members_put_number(answer, "next_keyspace_id", map->next_keyspace_id);
    exchange_answer(exchange, 200, answer);
}

static void respond_raise(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error != ERR_OK) {
        exchange_fail_reply(exchange, reply);
        return;
    }
    const struct cluster_map *map = host_map(exchange->front->host);
    log_line(LOG_INFO,
             "\"%s\" raised the cluster's counters: the cluster map's epoch is %" PRIu64
             " and the next keyspace id is %" PRIu32,
             access_name(&exchange->access), map->epoch, map->next_keyspace_id);
    handle_counters(exchange);
}

static enum err take_counters(const json_t *fields, struct change *change, struct errmsg *problem)
{
    static const char *const names[] = {"epoch", "next_keyspace_id"};
    int64_t epoch = 0;
    int64_t id = 0;
    enum err error = members_only(fields, names, sizeof names / sizeof *names, problem);
    if (error == ERR_OK && members_have(fields, "epoch"))
        error = members_integer(fields, "epoch", 0, RAISED_EPOCH_MAX, &epoch, problem);
    if (error == ERR_OK && members_have(fields, "next_keyspace_id"))
        error =
            members_integer(fields, "next_keyspace_id", 0, RAISED_KEYSPACE_ID_MAX, &id, problem);
    *change = (struct change){
        .kind = CHANGE_COUNTERS, .epoch = (uint64_t)epoch, .next_keyspace_id = (uint32_t)id};
    return error;
}

void handle_counters_raise(struct exchange *exchange)
{
    json_t *fields = NULL;
    struct errmsg problem;
    if (target_map(exchange) == NULL)
        return;
    if (fields_parse(buf_slice(&exchange->body), &fields, &problem) != ERR_OK ||
        take_counters(fields, &exchange->change, &problem) != ERR_OK) {
        exchange_fail(exchange, 400, "invalid", "%s", problem.text);
    } else {
        struct request request = {.kind = REQUEST_CHANGE, .change = &exchange->change};
        exchange_ask(exchange, &request, respond_raise);
    }
    json_decref(fields);
}
