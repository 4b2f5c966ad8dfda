// A small set of store IDs: the voters that accept the decisions of a first-wins keyspace. Unlike
// node IDs, store IDs are never reused, so a node that has lost its disk has lost its vote too.
#ifndef BRUSIO_MODEL_STORE_SET_H
#define BRUSIO_MODEL_STORE_SET_H

#include "base/buf.h"

#define STORE_SET_MAX 7

struct store_set {
    uint8_t count;
    uint64_t ids[STORE_SET_MAX];
};

bool store_set_has(const struct store_set *set, uint64_t id);
bool store_set_equal(const struct store_set *a, const struct store_set *b);

void store_set_encode(struct buf *out, const struct store_set *set);
// Fails the cursor if an ID is 0 or is repeated.
void store_set_decode(struct cursor *in, struct store_set *out);

#endif
