#include "core/node/relays.h"

#include "base/check.h"

#include <stdlib.h>

void relays_init(struct relays *relays, uint64_t first_id)
{
    *relays = (struct relays){.next_id = first_id};
    table_init(&relays->by_id);
    list_init(&relays->all);
}

void relays_remove(struct relays *relays, struct relay *relay)
{
    table_remove(&relays->by_id, &relay->node);
    list_remove(&relay->link);
    buf_release(&relay->entries);
    buf_release(&relay->cursor_key);
    free(relay);
}

void relays_release(struct relays *relays)
{
    while (!list_empty(&relays->all))
        relays_remove(relays, LIST_ITEM(relays->all.next, struct relay, link));
    table_release(&relays->by_id);
}

static uint64_t id_hash(uint64_t id)
{
    return id * UINT64_C(0x9e3779b97f4a7c15);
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
    struct table_node *node = table_find(&relays->by_id, id_hash(id), has_id, &id);
    return node != NULL ? of_node(node) : NULL;
}

struct relay *relays_add(struct relays *relays, uint64_t now_us, uint64_t origin_peer,
                         uint64_t origin_id, const struct request *request)
{
    struct relay *relay = memory_new(sizeof *relay + request_copy_bytes(request));
    *relay = (struct relay){.id = ++relays->next_id,
                            .origin_peer = origin_peer,
                            .origin_id = origin_id,
                            .since_us = now_us};
    relay->request = request_copy(request, relay->bytes);
    buf_init(&relay->entries, LIST_BYTES_MAX);
    buf_init(&relay->cursor_key, LONG_NAME_BYTES);
    list_init(&relay->link);
    list_append(&relays->all, &relay->link);
    table_add(&relays->by_id, &relay->node, id_hash(relay->id));
    return relay;
}

void relays_renew_id(struct relays *relays, struct relay *relay)
{
    table_remove(&relays->by_id, &relay->node);
    relay->id = ++relays->next_id;
    table_add(&relays->by_id, &relay->node, id_hash(relay->id));
}
