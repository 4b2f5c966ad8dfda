// Serves point-in-time snapshots of strong keyspaces, page by page, for backups.
#include "base/base64.h"
#include "base/text.h"
#include "front/http/server/current_map.h"
#include "front/http/server/fields.h"
#include "front/http/server/handlers.h"
#include "front/http/server/target.h"
#include "json/members.h"

#include <inttypes.h>

enum {
    SLOT_BYTES = SLOTS / 8,
    // A page waits this long for the disk or for the check of the digests. It is then sent empty.
    WAIT_US = 1000 * 1000
};

static void fail_damaged(struct exchange *exchange)
{
    exchange_fail(exchange, 500, "corrupt",
                  "cannot read a snapshot: this node's store is damaged; run 'brusio "
                  "verify', which repairs it or names the lost keys, and try again");
}

// --- starting a snapshot

struct selection {
    size_t count;
    uint32_t keyspaces[KEYSPACES_MAX];
    node_set without;
};

static bool take_keyspaces(struct exchange *exchange, const struct cluster_map *map,
                           const json_t *names, struct selection *selection)
{
    const json_t *name;
    size_t i;
    json_array_foreach(names, i, name)
    {
        struct slice text = slice_of_json(name);
        const struct map_keyspace *found = cluster_map_keyspace_named(map, text);
        if (found == NULL && !current_map_require(exchange))
            return false;
        if (found == NULL || keyspace_name_is_reserved(text) || selection->count == KEYSPACES_MAX) {
            exchange_fail(
                exchange, 404, "not_found",
                "\"keyspaces\" must contain names of strong keyspaces; see /v1/keyspaces");
            return false;
        }
        selection->keyspaces[selection->count++] = found->keyspace.id;
    }
    return true;
}

static bool take_without(struct exchange *exchange, const json_t *nodes,
                         struct selection *selection)
{
    const json_t *node;
    size_t i;
    json_array_foreach(nodes, i, node)
    {
        json_int_t id = json_integer_value(node);
        if (id < 1 || id > NODES_MAX) {
            exchange_fail(exchange, 400, "invalid", "\"without\" must contain node ids");
            return false;
        }
        selection->without |= node_bit((node_id)id);
    }
    return true;
}

static bool take_selection(struct exchange *exchange, const struct cluster_map *map,
                           const json_t *fields, struct selection *selection)
{
    static const char *const names[] = {"keyspaces", "without"};
    struct errmsg problem;
    *selection = (struct selection){0};
    if (members_only(fields, names, 2, &problem) != ERR_OK) {
        exchange_fail(exchange, 400, "invalid", "%s", problem.text);
        return false;
    }
    if (!take_keyspaces(exchange, map, json_object_get(fields, "keyspaces"), selection) ||
        !take_without(exchange, json_object_get(fields, "without"), selection))
        return false;
    for (unsigned i = 0; i < map->keyspace_count && !members_have(fields, "keyspaces"); i++)
        if (!keyspace_is_reserved(map->keyspaces[i].keyspace.name))
            selection->keyspaces[selection->count++] = map->keyspaces[i].keyspace.id;
    return true;
}

static json_t *slots_json(const struct snapshot *snapshot, size_t index)
{
    uint8_t slots[SLOT_BYTES] = {0};
    struct buf text;
    buf_init(&text, SLOT_BYTES * 2);
    for (unsigned slot = 0; slot < SLOTS; slot++)
        if (snapshot_covers(snapshot, index, (uint16_t)slot))
            slots[slot / 8] |= (uint8_t)(1u << slot % 8);
    base64_append(&text, slice_of(slots, sizeof slots));
    json_t *value = members_new_string("", buf_slice(&text));
    buf_release(&text);
    return value;
}

static void answer_snapshot(struct exchange *exchange, uint64_t id,
                            const struct selection *selection)
{
    struct host *host = exchange->front->host;
    struct clock clock = exchange->front->clock;
    const struct snapshot *snapshot = host_snapshot(host, id);
    char name[17];
    snprintf(name, sizeof name, "%016" PRIx64, id);
    json_t *answer = exchange_success();
    json_t *keyspaces = json_array();
    members_put(answer, "snapshot", json_string(name));
    members_put_number(answer, "node", host_status(host).self);
    members_put(answer, "time", members_new_time(clock.ops->wall_ms(clock.self)));
    members_put(answer, "keyspaces", keyspaces);
    for (size_t i = 0; i < selection->count; i++) {
        const struct map_keyspace *held =
            cluster_map_keyspace(host_map(host), selection->keyspaces[i]);
        json_t *object = json_object();
        members_put(object, "name", json_string(held->keyspace.name));
        members_put_number(object, "id", held->keyspace.id);
        members_put(object, "slots", slots_json(snapshot, i));
        members_append(keyspaces, object);
    }
    exchange_answer(exchange, 201, answer);
}

void handle_snapshot_begin(struct exchange *exchange)
{
    const struct cluster_map *map = target_map(exchange);
    struct host *host = exchange->front->host;
    struct errmsg problem;
    json_t *fields = NULL;
    struct selection selection;
    uint64_t id = 0;
    if (map == NULL)
        return;
    if (fields_parse(buf_slice(&exchange->body), &fields, &problem) != ERR_OK) {
        exchange_fail(exchange, 400, "invalid", "%s", problem.text);
    } else if (take_selection(exchange, map, fields, &selection)) {
        enum err error =
            host_snapshot_begin(host, selection.keyspaces, selection.count, selection.without, &id);
        if (error == ERR_OK)
            answer_snapshot(exchange, id, &selection);
        else if (error == ERR_CORRUPT)
            fail_damaged(exchange);
        else
            exchange_fail_reply(exchange, &(struct reply){.error = error});
    }
    json_decref(fields);
}

// --- reading and ending a snapshot

static bool take_id(struct exchange *exchange, uint64_t *id)
{
    if (text_read_hex_u64(exchange->rest, id) && host_snapshot(exchange->front->host, *id) != NULL)
        return true;
    exchange_fail(exchange, 404, "not_found",
                  "this node has no such snapshot: it was ended, was idle for %d s, or "
                  "belongs to another node",
                  SNAPSHOT_IDLE_MS / 1000);
    return false;
}

static bool take_page(struct exchange *exchange, uint64_t *page)
{
    struct slice text = exchange_argument(exchange, "page");
    *page = 0;
    for (size_t i = 0; i < text.length && i < 18; i++)
        *page = text.bytes[i] >= '0' && text.bytes[i] <= '9'
                    ? *page * 10 + (uint64_t)(text.bytes[i] - '0')
                    : 0;
    if (*page > 0)
        return true;
    exchange_fail(exchange, 400, "invalid", "the page must be a positive integer");
    return false;
}

static void read_page(struct exchange *exchange)
{
    uint64_t id;
    uint64_t page;
    struct buf out;
    bool is_last = false;
    if (!take_id(exchange, &id) || !take_page(exchange, &page))
        return;
    buf_init(&out, SNAPSHOT_ANSWER_BYTES_MAX);
    buf_append_u8(&out, 0);
    bool may_wait = front_now_us(exchange->front) < exchange->deadline_us;
    enum err error = host_snapshot_read(exchange->front->host, id, page, may_wait, &out, &is_last);
    if (error == ERR_BUSY) {
        exchange_poll(exchange, read_page);
    } else if (error == ERR_CORRUPT) {
        fail_damaged(exchange);
    } else if (error == ERR_INVALID) {
        exchange_fail(exchange, 409, "mismatch",
                      "pages must be read in order; only the latest page can be read again");
    } else if (error == ERR_FULL || error == ERR_IO) {
        exchange_fail(exchange, 409, "overrun",
                      "the snapshot was dropped because node %u cannot keep the values that "
                      "clients have overwritten: %s, and try again",
                      (unsigned)host_status(exchange->front->host).self,
                      error == ERR_FULL ? "its disk is nearly full; free some space"
                                        : "its disk has returned an error; check the disk");
    } else if (error != ERR_OK) {
        exchange_fail_reply(exchange, &(struct reply){.error = error});
    } else {
        out.bytes[0] = is_last;
        exchange_bytes(exchange, 200, "application/octet-stream", buf_slice(&out));
    }
    buf_release(&out);
}

void handle_snapshot_read(struct exchange *exchange)
{
    exchange->deadline_us = front_now_us(exchange->front) + WAIT_US;
    read_page(exchange);
}

void handle_snapshot_end(struct exchange *exchange)
{
    uint64_t id;
    if (!take_id(exchange, &id))
        return;
    host_snapshot_end(exchange->front->host, id);
    exchange_empty(exchange, 204);
}

// --- pausing writes, so that the snapshots of several nodes are consistent

void handle_hold(struct exchange *exchange)
{
    enum err error = host_hold_writes(exchange->front->host, HOST_HOLD_MS_MAX);
    if (error == ERR_OK)
        exchange_empty(exchange, 204);
    else
        exchange_fail_reply(exchange, &(struct reply){.error = error});
}

void handle_hold_end(struct exchange *exchange)
{
    json_t *answer = exchange_success();
    members_put(answer, "lasted", json_boolean(host_release_writes(exchange->front->host)));
    exchange_answer(exchange, 200, answer);
}
