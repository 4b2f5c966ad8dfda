#include "core/node/routing/relays.h"

#include "base/check.h"
#include "core/node/routing/split_write.h"

#include <stdlib.h>

void relay_move(struct relay *relay, enum relay_state to)
{
    static const unsigned legal[] = {
        [RELAY_WAITING] =
            1 << RELAY_WAITING | 1 << RELAY_HERE | 1 << RELAY_SENT | 1 << RELAY_CHANGE,
        [RELAY_HERE] = 1 << RELAY_WAITING,
        [RELAY_SENT] = 1 << RELAY_WAITING | 1 << RELAY_HERE | 1 << RELAY_SENT,
        [RELAY_CHANGE] = 0,
    };
    CHECK((legal[relay->state] >> to & 1) != 0);
    CHECK(to == RELAY_WAITING || (to == RELAY_CHANGE) == (relay->request.kind == REQUEST_CHANGE));
    CHECK(to != RELAY_SENT || relay->origin_peer == 0); // invariant 3 of router.h
    relay->state = to;
}

void relays_init(struct relays *relays, uint64_t first_id)
{
    *relays = (struct relays){.next_id = first_id};
    table_init(&relays->by_id);
    table_init(&relays->by_origin);
    table_init(&relays->by_number);
    list_init(&relays->all);
}

static bool has_origin(const struct relay *relay)
{
    return relay->origin_peer != 0 || relay->request.tag != 0;
}

static bool has_number(const struct relay *relay)
{
    return relay->origin_peer != 0 && request_is_write(&relay->request);
}

void relays_remove(struct relays *relays, struct relay *relay)
{
    table_remove(&relays->by_id, &relay->node);
    if (has_origin(relay))
        table_remove(&relays->by_origin, &relay->origin_node);
    if (has_number(relay))
        table_remove(&relays->by_number, &relay->number_node);
    relays->change_count -= relay->request.kind == REQUEST_CHANGE;
    list_remove(&relay->link);
    buf_release(&relay->entries);
    buf_release(&relay->cursor_key);
    split_write_free(relay->split);
    free(relay);
}

void relays_release(struct relays *relays)
{
    while (!list_empty(&relays->all))
        relays_remove(relays, LIST_ITEM(relays->all.next, struct relay, link));
    table_release(&relays->by_id);
    table_release(&relays->by_origin);
    table_release(&relays->by_number);
}

static struct relay *of_node(const struct table_node *node)
{
    return (struct relay *)(void *)((char *)(uintptr_t)node - offsetof(struct relay, node));
}

static bool has_id(const struct table_node *node, const void *wanted)
{
    return of_node(node)->id == *(const uint64_t *)wanted;
}

struct relay *relays_find(const struct relays *relays, uint64_t id)
{
    struct table_node *node = table_find(&relays->by_id, table_hash_number(id), has_id, &id);
    return node != NULL ? of_node(node) : NULL;
}

struct origin {
    uint64_t peer;
    uint64_t id;
};

static struct origin origin_of(const struct relay *relay)
{
    return (struct origin){relay->origin_peer,
                           relay->origin_peer != 0 ? relay->origin_id : relay->request.tag};
}

static uint64_t origin_hash(struct origin origin)
{
    return table_hash_number(origin.peer + origin.id);
}

static bool is_from(const struct table_node *node, const void *wanted)
{
    struct origin origin = origin_of(LIST_ITEM((uintptr_t)node, const struct relay, origin_node));
    return memcmp(&origin, wanted, sizeof origin) == 0;
}

struct relay *relays_find_origin(const struct relays *relays, uint64_t peer, uint64_t id)
{
    const struct origin origin = {peer, id};
    struct table_node *node = table_find(&relays->by_origin, origin_hash(origin), is_from, &origin);
    return node != NULL ? LIST_ITEM(node, struct relay, origin_node) : NULL;
}

static uint64_t identity_hash(const struct write_identity *identity)
{
    return table_hash_number(identity->gateway.store_id + identity->number);
}

static bool has_identity(const struct table_node *node, const void *wanted)
{
    const struct write_identity *a = wanted;
    const struct write_identity *b =
        &LIST_ITEM((uintptr_t)node, const struct relay, number_node)->request.identity;
    return a->number == b->number && a->gateway.store_id == b->gateway.store_id &&
           a->gateway.incarnation == b->gateway.incarnation;
}

struct relay *relays_find_write(const struct relays *relays, const struct write_identity *identity)
{
    struct table_node *node =
        table_find(&relays->by_number, identity_hash(identity), has_identity, identity);
    return node != NULL ? LIST_ITEM(node, struct relay, number_node) : NULL;
}

void relays_set_origin_id(struct relays *relays, struct relay *relay, uint64_t origin_id)
{
    CHECK(relay->origin_peer != 0);
    table_remove(&relays->by_origin, &relay->origin_node);
    relay->origin_id = origin_id;
    table_add(&relays->by_origin, &relay->origin_node, origin_hash(origin_of(relay)));
}

struct relay *relays_add(struct relays *relays, uint64_t now_us, uint64_t origin_peer,
                         uint64_t origin_id, const struct request *request)
{
    struct relay *relay = memory_new(sizeof *relay + request_copy_bytes(request));
    *relay = (struct relay){.id = ++relays->next_id,
                            .origin_peer = origin_peer,
                            .origin_id = origin_id,
                            .since_us = now_us,
                            .wait_end_us = now_us + request_wait_ms(request) * UINT64_C(1000)};
    relay->request = request_copy(request, relay->bytes);
    buf_init(&relay->entries, LIST_BYTES_MAX);
    buf_init(&relay->cursor_key, LONG_NAME_BYTES);
    relays->change_count += request->kind == REQUEST_CHANGE;
    list_init(&relay->link);
    list_append(&relays->all, &relay->link);
    table_add(&relays->by_id, &relay->node, table_hash_number(relay->id));
    if (has_origin(relay))
        table_add(&relays->by_origin, &relay->origin_node, origin_hash(origin_of(relay)));
    if (has_number(relay))
        table_add(&relays->by_number, &relay->number_node, identity_hash(&relay->request.identity));
    return relay;
}

void relays_renew_id(struct relays *relays, struct relay *relay)
{
    table_remove(&relays->by_id, &relay->node);
    relay->id = ++relays->next_id;
    table_add(&relays->by_id, &relay->node, table_hash_number(relay->id));
}
