#include "core/strong/legacy/turn.h"

#include "base/check.h"
#include "base/hash.h"
#include "model/group.h"

#include <stdlib.h>

struct held_key {
    struct table_node node;
    size_t length;
    uint8_t bytes[];
};

static bool matches(const struct table_node *node, const void *wanted)
{
    const struct held_key *key = (const void *)node;
    return slice_equal(slice_of(key->bytes, key->length), *(const struct slice *)wanted);
}

static void hold(struct turn *turn, struct slice name)
{
    uint64_t hash = hash64(name, 0);
    if (name.length == 0 || table_find(&turn->keys, hash, matches, &name) != NULL)
        return;
    struct held_key *key = memory_zeroed(1, sizeof *key + name.length);
    key->length = name.length;
    memcpy(key->bytes, name.bytes, name.length);
    table_add(&turn->keys, &key->node, hash);
}

static void let_go(struct turn *turn)
{
    struct table_node *node;
    while ((node = table_first(&turn->keys)) != NULL) {
        table_remove(&turn->keys, node);
        free(node);
    }
    table_release(&turn->keys);
    table_init(&turn->keys);
    turn->is_taken = false;
}

void turn_init(struct turn *turn)
{
    *turn = (struct turn){0};
    table_init(&turn->keys);
    list_init(&turn->waiting);
}

void turn_release(struct turn *turn)
{
    CHECK(list_empty(&turn->waiting));
    let_go(turn);
}

bool turn_take(struct turn *turn, uint64_t handle, uint64_t since_us, const struct request *group)
{
    struct cursor parts = cursor_of(group->value);
    struct group_part part;
    if (turn->is_taken && (turn->handle == handle || since_us >= turn->since_us))
        return false;
    let_go(turn);
    turn->is_taken = true;
    turn->handle = handle;
    turn->since_us = since_us;
    turn->keyspace = group->keyspace;
    while (group_part_next(&parts, &part)) {
        hold(turn, part.request.key);
        hold(turn, part.source);
    }
    return true;
}

bool turn_end(struct turn *turn, uint64_t handle)
{
    bool ends = turn->is_taken && turn->handle == handle;
    if (ends)
        let_go(turn);
    return ends;
}

uint64_t turn_since(const struct turn *turn, uint32_t keyspace, struct slice key)
{
    bool is_held = turn->is_taken && turn->keyspace == keyspace &&
                   table_find(&turn->keys, hash64(key, 0), matches, &key) != NULL;
    return is_held ? turn->since_us : UINT64_MAX;
}
