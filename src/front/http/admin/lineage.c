// /v1/lineage: exports the identity of the optimistic keyspaces for a backup, and gives it to a new
// cluster during a restore (rule R34).
#include "base/base64.h"
#include "base/text.h"
#include "core/gossip/control.h"
#include "core/gossip/sync_table.h"
#include "core/node/peering.h"
#include "front/http/server/fields.h"
#include "front/http/server/handlers.h"
#include "front/http/server/target.h"
#include "json/members.h"
#include "people/registry.h"

#include <inttypes.h>
#include <string.h>

enum { DEFINITION_BYTES_MAX = 1024, WORD_DIGITS = 16, SYNCS_PAGE_BYTES = 2048 };

static json_t *keyspace_json(const struct optimistic_keyspace *keyspace)
{
    struct buf bytes, text;
    buf_init(&bytes, DEFINITION_BYTES_MAX);
    buf_init(&text, 2 * bytes.max);
    optimistic_keyspace_encode(&bytes, keyspace);
    base64_append(&text, buf_slice(&bytes));
    json_t *object = json_pack("{sI,ss,so}", "id", (json_int_t)keyspace->id, "name", keyspace->name,
                               "definition", members_new_string("", buf_slice(&text)));
    buf_release(&text);
    buf_release(&bytes);
    return object;
}

static json_t *lineage_keyspaces_json(const struct cluster_map *map)
{
    const struct map_keyspace *registry =
        cluster_map_keyspace_named(map, slice_of_text(KEYSPACE_REGISTRY));
    json_t *array = json_array();
    for (unsigned i = 0; i < map->optimistic_count; i++)
        members_append(array, keyspace_json(&map->optimistic[i]));
    if (registry != NULL)
        members_append(array, json_pack("{sI,ss}", "id", (json_int_t)registry->keyspace.id, "name",
                                        KEYSPACE_REGISTRY));
    return array;
}

// The list of deleted channels comes first, because the IDs of the other channels depend on it.
static json_t *replicas_json(const struct cluster_map *map, const struct gossip *gossip)
{
    json_t *array = json_array();
    for (const struct list *at = gossip->replicas.next; at != &gossip->replicas; at = at->next) {
        const struct replica *replica = LIST_ITEM(at, const struct replica, link);
        const struct optimistic_keyspace *keyspace = cluster_map_optimistic(map, replica->keyspace);
        if (keyspace == NULL || replica->leaving)
            continue;
        bool is_catalog = keyspace->has_owner && strcmp(replica->channel, CONTROL_CATALOG) == 0;
        json_array_insert_new(array, is_catalog ? 0 : json_array_size(array),
                              json_sprintf("%s%s%s", keyspace->name, keyspace->is_family ? "/" : "",
                                           replica->channel));
    }
    return array;
}

// Each page of the table fits into the body of one step.
static json_t *syncs_json(const struct gossip *gossip)
{
    json_t *pages = json_array();
    struct buf bytes, text;
    buf_init(&bytes, SYNCS_PAGE_BYTES);
    buf_init(&text, 2 * bytes.max);
    for (const struct sync_record *record = sync_table_next(gossip, NULL); record != NULL;) {
        sync_record_encode(&bytes, record);
        record = sync_table_next(gossip, record);
        if (record != NULL && bytes.length + SYNC_RECORD_BYTES_MAX <= bytes.max)
            continue;
        base64_append(&text, buf_slice(&bytes));
        members_append(pages, members_new_string("", buf_slice(&text)));
        buf_clear(&bytes);
        buf_clear(&text);
    }
    buf_release(&text);
    buf_release(&bytes);
    return pages;
}

void handle_lineage(struct exchange *exchange)
{
    const struct cluster_map *map = target_map(exchange);
    const struct gossip *gossip = map != NULL ? target_epidemic(exchange) : NULL;
    if (gossip == NULL)
        return;
    struct cluster_id root = cluster_map_root(map);
    json_t *answer = exchange_success();
    members_put(answer, "root", json_sprintf("%016" PRIx64 "%016" PRIx64, root.high, root.low));
    members_put_number(answer, "restored_ms", map->lineage.restored_ms);
    members_put(answer, "restoring", json_boolean(lineage_is_restoring(&map->lineage)));
    members_put_number(answer, "next_keyspace_id", map->next_keyspace_id);
    members_put(answer, "keyspaces", lineage_keyspaces_json(map));
    members_put(answer, "replicas", replicas_json(map, gossip));
    members_put(answer, "syncs", syncs_json(gossip));
    exchange_answer(exchange, 200, answer);
}

// --- the steps of a restore

static enum err take_begin(struct exchange *exchange, const json_t *fields, struct errmsg *problem)
{
    struct clock clock = exchange->front->clock;
    struct cursor root = cursor_of(members_slice(fields, "root"));
    struct lineage lineage = {.restored_ms = clock.ops->wall_ms(clock.self)};
    int64_t earlier_ms = 0, id = 0;
    if (!text_read_hex_u64(cursor_bytes(&root, WORD_DIGITS), &lineage.root.high) ||
        !text_read_hex_u64(cursor_bytes(&root, WORD_DIGITS), &lineage.root.low) ||
        cursor_finish(&root) != ERR_OK || cluster_id_is_zero(lineage.root))
        return errmsg_set(problem, ERR_INVALID, "the field \"root\" must be from GET /v1/lineage");
    enum err error = members_integer(fields, "restored_ms", 0, LINEAGE_RESTORED_MS_MAX - 1,
                                     &earlier_ms, problem);
    if (error == ERR_OK)
        error = members_integer(fields, "next_keyspace_id", 0, UINT32_MAX, &id, problem);
    if (lineage.restored_ms <= (uint64_t)earlier_ms)
        lineage.restored_ms = (uint64_t)earlier_ms + 1;
    lineage.next_keyspace_id = (uint32_t)id;
    exchange->change = (struct change){.kind = CHANGE_LINEAGE, .lineage = lineage};
    return error;
}

static enum err take_lineage_keyspace(struct exchange *exchange, const json_t *fields,
                                      struct errmsg *problem)
{
    struct buf bytes;
    if (slice_equal(members_slice(fields, "name"), slice_of_text(KEYSPACE_REGISTRY))) {
        exchange->change = registry_keyspace_creation(exchange->front->host);
        return ERR_OK;
    }
    exchange->change = (struct change){.kind = CHANGE_OPTIMISTIC_CREATE};
    buf_init(&bytes, DEFINITION_BYTES_MAX);
    enum err error = base64_read(&bytes, members_slice(fields, "definition"));
    struct cursor in = cursor_of(buf_slice(&bytes));
    optimistic_keyspace_decode(&in, &exchange->change.optimistic);
    if (error != ERR_OK || cursor_finish(&in) != ERR_OK)
        error = errmsg_set(problem, ERR_INVALID,
                           "the keyspace's definition is damaged, or a newer release wrote it");
    buf_release(&bytes);
    return error;
}

static enum err take_step(struct exchange *exchange, const json_t *fields, struct errmsg *problem)
{
    const struct cluster_map *map = host_map(exchange->front->host);
    const json_t *begin = json_object_get(fields, "begin");
    const json_t *keyspace = json_object_get(fields, "keyspace");
    bool finishes = json_is_true(json_object_get(fields, "finish"));
    if (json_object_size(fields) != 1 || (begin == NULL && keyspace == NULL && !finishes))
        return errmsg_set(
            problem, ERR_INVALID,
            "the body must have one field: \"begin\", \"keyspace\", \"syncs\" or \"finish\"");
    if (begin != NULL)
        return take_begin(exchange, begin, problem);
    if (!(finishes ? lineage_is_restored(&map->lineage) : lineage_is_restoring(&map->lineage)))
        return errmsg_set(problem, ERR_INVALID, "no restore has begun; use `brusio restore`");
    if (keyspace != NULL)
        return take_lineage_keyspace(exchange, keyspace, problem);
    exchange->change = (struct change){.kind = CHANGE_LINEAGE, .lineage = map->lineage};
    exchange->change.lineage.epoch = map->epoch;
    return ERR_OK;
}

static void respond_step(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error == ERR_OK)
        exchange_answer(exchange, 200, exchange_success());
    else
        exchange_fail_reply(exchange, reply);
}

struct syncs_page {
    struct buf records;
    bool is_merged;
};

static void merge_syncs(void *context, const struct node_parts *node)
{
    struct syncs_page *page = context;
    page->is_merged = sync_table_merge(&node->peering->gossip, buf_slice(&page->records), true);
}

static void restore_syncs(struct exchange *exchange, struct slice text)
{
    struct syncs_page page = {.is_merged = false};
    buf_init(&page.records, SYNCS_PAGE_BYTES);
    if (text.length > 0 && base64_read(&page.records, text) == ERR_OK &&
        host_call(exchange->front->host, merge_syncs, &page) && page.is_merged)
        exchange_answer(exchange, 200, exchange_success());
    else
        exchange_fail(exchange, 400, "invalid", "the field \"syncs\" must be from GET /v1/lineage");
    buf_release(&page.records);
}

void handle_lineage_step(struct exchange *exchange)
{
    json_t *fields = NULL;
    struct errmsg problem;
    struct request request = {.kind = REQUEST_CHANGE, .change = &exchange->change};
    if (target_map(exchange) == NULL)
        return;
    enum err error = fields_parse(buf_slice(&exchange->body), &fields, &problem);
    if (error == ERR_OK && json_object_size(fields) == 1 && members_have(fields, "syncs"))
        restore_syncs(exchange, members_slice(fields, "syncs"));
    else if (error == ERR_OK && take_step(exchange, fields, &problem) == ERR_OK)
        exchange_ask(exchange, &request, respond_step);
    else
        exchange_fail(exchange, 400, "invalid", "%s", problem.text);
    json_decref(fields);
}
