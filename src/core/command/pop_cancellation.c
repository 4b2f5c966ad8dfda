#include "core/command/pop_cancellation.h"

#include "base/check.h"
#include "core/tree/bulk.h"
#include "core/txn/pending_pop.h"

#include <stdlib.h>

_Static_assert(KEYSPACES_MAX <= 64, "`searched` has a bit for each keyspace");

void pop_cancellation_on_map(struct pop_cancellation *cancellation, const struct cluster_map *map)
{
    cancellation->map = cluster_map_speaks(map, LEVEL_0_8) ? map : NULL;
    memset(cancellation->searched, 0, sizeof cancellation->searched);
}

void pop_cancellation_exempt(struct pop_cancellation *cancellation, node_id node,
                             uint64_t incarnation)
{
    cancellation->complete_tags[node] = pop_gateway_tag(node, incarnation);
}

static int compare_tags(const void *left, const void *right)
{
    uint32_t a = *(const uint32_t *)left;
    uint32_t b = *(const uint32_t *)right;
    return (a > b) - (a < b);
}

// Appends the length-prefixed names of the slot's pops that are in doubt.
static void list_pops_in_doubt(const struct pop_cancellation *cancellation, struct txn *txn,
                               uint16_t slot, struct buf *names)
{
    const struct cluster_map *map = cancellation->map;
    uint32_t exempt[2 * NODES_MAX + 1] = {POP_GATEWAY_TAG_END};
    size_t count = 1;
    for (const struct map_node *node = map->nodes; node < map->nodes + map->node_count; node++) {
        if (node->state != NODE_DOWN)
            exempt[count++] = pop_gateway_tag(node->id, node->incarnation);
        if (cancellation->complete_tags[node->id] != 0)
            exempt[count++] = cancellation->complete_tags[node->id];
    }
    qsort(exempt, count, sizeof *exempt, compare_tags);
    for (uint32_t first = 0, i = 0; i < count; first = exempt[i++] + 1)
        if (first < exempt[i])
            pending_pops_list(txn, slot, first, exempt[i], names);
}

// Sets the first unused entry of `is_used` whose pushed element is identical.
static bool use_pushed_element(const struct bulk *pushed, bool *is_used, struct slice element)
{
    for (size_t i = 0; i < pushed->count; i++) {
        if (!is_used[i] && slice_equal(pushed->value(pushed->context, i), element)) {
            is_used[i] = true;
            return true;
        }
    }
    return false;
}

static void cancel_elements(struct txn *txn, struct slice name, struct slice key,
                            const struct bulk *pushed, bool *is_used)
{
    struct pending_pop pop;
    struct buf memory;
    struct buf kept;
    buf_init(&memory, TXN_WRITTEN_BYTES_MAX);
    buf_init(&kept, TXN_WRITTEN_BYTES_MAX);
    if (pending_pop_read(txn, name, &memory, &pop) && pop.source != POP_SORTED_SET &&
        slice_equal(pop.key, key)) {
        struct pop_element element;
        for (struct cursor in = cursor_of(pop.elements); pop_element_next(&in, &element);)
            if (!txn_work(txn) || !use_pushed_element(pushed, is_used, element.value))
                pop_element_append(&kept, element);
        if (kept.length < pop.elements.length)
            pending_pop_reduce(txn, name, buf_slice(&memory), buf_slice(&kept));
    }
    buf_release(&kept);
    buf_release(&memory);
}

static void cancel_in_pops(struct txn *txn, struct slice names, struct slice key,
                           const struct bulk *pushed)
{
    bool *is_used = memory_zeroed(pushed->count, sizeof *is_used);
    for (struct cursor in = cursor_of(names); cursor_left(&in) > 0 && txn_work(txn);)
        cancel_elements(txn, cursor_counted(&in), key, pushed, is_used);
    free(is_used);
}

void pop_cancellation_on_push(struct pop_cancellation *cancellation, struct txn *txn,
                              struct slice key, const struct bulk *pushed)
{
    const struct cluster_map *map = cancellation->map;
    const struct map_keyspace *keyspace =
        map != NULL ? cluster_map_keyspace(map, txn->setting.keyspace) : NULL;
    if (keyspace == NULL || keyspace->keyspace.options.pops != POPS_REDELIVER)
        return;
    uint16_t slot = slot_of_key(key);
    uint64_t keyspace_bit = UINT64_C(1) << (keyspace - map->keyspaces);
    if ((cancellation->searched[slot] & keyspace_bit) != 0)
        return;
    struct buf names;
    buf_init(&names, TXN_READ_BYTES_MAX);
    list_pops_in_doubt(cancellation, txn, slot, &names);
    if (names.length > 0)
        cancel_in_pops(txn, buf_slice(&names), key, pushed);
    else if (txn->error == ERR_OK)
        cancellation->searched[slot] |= keyspace_bit;
    buf_release(&names);
}
