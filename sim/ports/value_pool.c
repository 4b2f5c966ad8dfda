#include "sim/ports/value_pool.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/list.h"
#include "base/table.h"

#include <stdlib.h>

struct pooled {
    struct table_node node;
    size_t references;
    struct slice value;
    uint8_t bytes[];
};

static struct table pool;

static struct pooled *pooled_of(const struct table_node *node)
{
    return LIST_ITEM((uintptr_t)node, struct pooled, node);
}

static bool has_value(const struct table_node *node, const void *value)
{
    return slice_equal(pooled_of(node)->value, *(const struct slice *)value);
}

static struct pooled *add_value(struct slice value, uint64_t hash)
{
    struct pooled *pooled = memory_new(sizeof *pooled + value.length);
    uint8_t *at = pooled->bytes;
    pooled->references = 0;
    pooled->value = slice_copy_to(&at, value);
    table_add(&pool, &pooled->node, hash);
    return pooled;
}

struct slice value_pool_retain(struct slice value)
{
    uint64_t hash = hash64(value, 0);
    const struct table_node *node = table_find(&pool, hash, has_value, &value);
    struct pooled *pooled = node != NULL ? pooled_of(node) : add_value(value, hash);
    pooled->references++;
    return pooled->value;
}

void value_pool_release(struct slice copy)
{
    struct pooled *pooled = LIST_ITEM((uintptr_t)copy.bytes, struct pooled, bytes);
    if (--pooled->references > 0)
        return;
    table_remove(&pool, &pooled->node);
    free(pooled);
}
