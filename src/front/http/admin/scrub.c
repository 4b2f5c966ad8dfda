// Starts a scrub of this node's store, and reports its progress and the damage that is known.
#include "base/hash.h"
#include "base/text.h"
#include "core/strong/strong.h"
#include "front/http/admin/node_health.h"
#include "front/http/server/handlers.h"
#include "front/http/server/target.h"
#include "host/problems.h"
#include "json/members.h"

#include <inttypes.h>

static bool append_loss(void *records, const struct problem *problem)
{
    members_append(records, json_string(problem->text));
    return json_array_size(records) < INTEGRITY_LISTED_MAX;
}

static json_t *lost_json(const struct host *host, const struct integrity *integrity)
{
    json_t *records = json_array();
    char text[WARNING_BYTES_MAX];
    for (size_t i = 0; i < integrity->lost.count && i < INTEGRITY_LISTED_MAX; i++) {
        warning_of_lost_record(host_map(host), store_key_slice(&integrity->lost.records[i]->key),
                               text);
        members_append(records, json_string(text));
    }
    problem_list_lost_keys(host, append_loss, records);
    return records;
}

static uint64_t copy_id(const struct lost_record *lost)
{
    return hash64(lost_name(lost), 0);
}

static json_t *copies_json(const struct cluster_map *map, const struct lost_table *table)
{
    json_t *copies = json_array();
    char text[WARNING_BYTES_MAX];
    for (size_t i = 0; i < table->count; i++) {
        const struct lost_record *lost = table->records[i];
        if (!lost->has_copy)
            continue;
        warning_of_lost_record(map, store_key_slice(&lost->key), text);
        members_append(copies,
                       json_pack("{so ss}", "id", json_sprintf("%016" PRIx64, copy_id(lost)),
                                 "description", text));
    }
    return copies;
}

static void scrub_respond(struct exchange *exchange, unsigned status)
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
    members_put(answer, "lost", lost_json(exchange->front->host, integrity));
    members_put(answer, "copies", copies_json(map, &integrity->lost));
    exchange_answer(exchange, status, answer);
}

void handle_scrub(struct exchange *exchange)
{
    scrub_respond(exchange, 200);
}

static bool read_copy(const struct host *host, uint64_t id, struct slice *out)
{
    const struct lost_table *table = &host_integrity(host)->lost;
    for (size_t i = 0; i < table->count; i++) {
        struct slice name = lost_name(table->records[i]);
        struct record record;
        struct slice key;
        if (copy_id(table->records[i]) == id)
            return strong_read_kept_copy(host_strong(host), name, &record) &&
                   store_key_unpack(name, &record, &key, out);
    }
    return false;
}

void handle_scrub_copy(struct exchange *exchange)
{
    struct slice value;
    uint64_t id;
    if (target_map(exchange) == NULL)
        return;
    if (!text_read_hex_u64(exchange_argument(exchange, "id"), &id))
        exchange_fail(exchange, 400, "invalid",
                      "'id' must be one of the IDs that /v1/scrub lists under 'copies'");
    else if (read_copy(exchange->front->host, id, &value))
        exchange_bytes(exchange, 200, "application/octet-stream", value);
    else
        exchange_fail(exchange, 404, "not_found",
                      "this node has no copy with that ID; its key may have been restored, "
                      "overwritten or deleted");
}

void handle_scrub_start(struct exchange *exchange)
{
    enum err error = host_scrub(exchange->front->host);
    if (error == ERR_OK)
        scrub_respond(exchange, 202);
    else
        exchange_fail(exchange, 503, "unavailable",
                      "this node is not up, so it cannot scrub its store; see 'brusio nodes'");
}
