#include "sim/ports/pairs.h"

#include "base/check.h"
#include "sim/ports/value_pool.h"

#include <stdlib.h>

enum { CAPACITY_FIRST = 16, POOLED_BYTES_MIN = 8 << 10 };

static bool is_pooled(struct slice value)
{
    return value.length >= POOLED_BYTES_MIN;
}

static void pair_free(struct pair *pair)
{
    if (is_pooled(pair->value))
        value_pool_release(pair->value);
    free(pair);
}

void pairs_init(struct pairs *pairs)
{
    *pairs = (struct pairs){0};
}

void pairs_release(struct pairs *pairs)
{
    for (size_t i = 0; i < pairs->count; i++)
        pair_free(pairs->items[i]);
    if (pairs->items != NULL)
        free(pairs->items - pairs->front);
    pairs_init(pairs);
}

static struct pair *pair_new(struct slice key, struct slice value)
{
    size_t own_bytes = key.length + (is_pooled(value) ? 0 : value.length);
    struct pair *pair = memory_new(sizeof *pair + own_bytes);
    uint8_t *at = (uint8_t *)(pair + 1);
    pair->key = slice_copy_to(&at, key);
    pair->value = is_pooled(value) ? value_pool_retain(value) : slice_copy_to(&at, value);
    return pair;
}

void pairs_copy(struct pairs *to, const struct pairs *from)
{
    pairs_release(to);
    if (from->count == 0)
        return;
    to->items = memory_new(from->count * sizeof(struct pair *));
    to->capacity = from->count;
    for (size_t i = 0; i < from->count; i++)
        to->items[i] = pair_new(from->items[i]->key, from->items[i]->value);
    to->count = from->count;
    to->bytes = from->bytes;
}

size_t pairs_from(const struct pairs *pairs, struct slice key)
{
    size_t low = 0;
    size_t high = pairs->count;
    size_t hint = pairs->hint;
    if (hint > 0 && hint <= high && slice_compare(pairs->items[hint - 1]->key, key) < 0 &&
        (hint == high || slice_compare(pairs->items[hint]->key, key) >= 0))
        return hint;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (slice_compare(pairs->items[middle]->key, key) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static bool is_at(const struct pairs *pairs, size_t index, struct slice key)
{
    return index < pairs->count && slice_equal(pairs->items[index]->key, key);
}

const struct pair *pairs_find(const struct pairs *pairs, struct slice key)
{
    size_t index = pairs_from(pairs, key);
    return is_at(pairs, index, key) ? pairs->items[index] : NULL;
}

static void make_room(struct pairs *pairs)
{
    size_t margin = pairs->count / 2 + CAPACITY_FIRST;
    pairs->capacity = pairs->count + 2 * margin;
    struct pair **places = memory_new(pairs->capacity * sizeof(struct pair *));
    if (pairs->items != NULL) {
        memcpy(places + margin, pairs->items, pairs->count * sizeof(struct pair *));
        free(pairs->items - pairs->front);
    }
    pairs->items = places + margin;
    pairs->front = margin;
}

void pairs_put(struct pairs *pairs, struct slice key, struct slice value)
{
    size_t index = pairs_from(pairs, key);
    struct pair *pair = pair_new(key, value);
    pairs->hint = index + 1;
    pairs->bytes += key.length + value.length;
    if (is_at(pairs, index, key)) {
        pairs->bytes -= key.length + pairs->items[index]->value.length;
        pair_free(pairs->items[index]);
        pairs->items[index] = pair;
        return;
    }
    CHECK(pairs->count < PAIRS_MAX);
    if (pairs->front == 0 || pairs->front + pairs->count == pairs->capacity)
        make_room(pairs);
    struct pair **place = &pairs->items[index];
    if (index < pairs->count / 2) {
        memmove(pairs->items - 1, pairs->items, index * sizeof *place);
        pairs->items--;
        pairs->front--;
    } else {
        memmove(place + 1, place, (pairs->count - index) * sizeof *place);
    }
    pairs->items[index] = pair;
    pairs->count++;
}

void pairs_remove(struct pairs *pairs, struct slice key)
{
    size_t index = pairs_from(pairs, key);
    pairs->hint = index;
    if (!is_at(pairs, index, key))
        return;
    struct pair **place = &pairs->items[index];
    pairs->bytes -= key.length + (*place)->value.length;
    pair_free(*place);
    pairs->count--;
    if (index < pairs->count / 2) {
        memmove(pairs->items + 1, pairs->items, index * sizeof *place);
        pairs->items++;
        pairs->front++;
    } else {
        memmove(place, place + 1, (pairs->count - index) * sizeof *place);
    }
}
