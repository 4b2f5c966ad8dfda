// The keys at which SCAN calls stopped inside very large hash slots.
//
// A key does not fit into a cursor, so the cursor carries an ID for it. The node that creates a
// position sends it to all live members (broker.h) before it replies, so the next call may reach
// any node. Each node keeps the most recent positions.
#ifndef BRUSIO_FRONT_RESP_KEYS_SCAN_POSITIONS_H
#define BRUSIO_FRONT_RESP_KEYS_SCAN_POSITIONS_H

#include "base/buf.h"
#include "model/store_key.h"

#define SCAN_POSITIONS_MAX 1024

struct scan_position {
    uint64_t id;
    size_t length;
    uint8_t name[LONG_NAME_BYTES];
};

// A zeroed struct is empty.
struct scan_positions {
    struct scan_position ring[SCAN_POSITIONS_MAX];
    uint64_t added;
};

// Returns the ID of the position after the record name `name`, which is never 0. It depends only on
// the name, so all nodes agree on it.
uint64_t scan_position_id(struct slice name);

// Ignores a name that is empty or too long.
void scan_positions_add(struct scan_positions *positions, struct slice name);
// Returns the name, which is borrowed until the next addition, or an empty slice if the ID is
// unknown.
struct slice scan_positions_find(const struct scan_positions *positions, uint64_t id);

#endif
