// The two stores of a rebuild (rule 79): a damaged one that is read, and a new one that is written.
// No process has either of them open. All slices are borrowed for the call.
#ifndef BRUSIO_PORT_REBUILD_H
#define BRUSIO_PORT_REBUILD_H

#include "port/store.h"

// `value` is NULL for a damaged pair. The function may read the store.
typedef void salvage_visit(void *context, struct slice key, const struct slice *value);

struct rebuild_source {
    void *self;
    bool is_current; // false if any pair may be outdated

    // Returns ERR_NOT_FOUND only if the place of the key is intact, and otherwise ERR_CORRUPT if
    // there is no value. `out` is valid until the next get.
    enum err (*get)(void *self, enum store_table table, struct slice key, struct slice *out);

    // Visits the pairs with first <= key < end in order. An empty `end` is the end of the table.
    // Returns false if any part of the range is damaged. `visit` may be NULL.
    bool (*scan)(void *self, enum store_table table, struct slice first, struct slice end,
                 salvage_visit *visit, void *context);
};

// The maker of the target reports its errors.
struct rebuild_target {
    void *self;
    void (*put)(void *self, enum store_table table, struct slice key, struct slice value);
    // Extends the key's value, which is empty at first.
    void (*append)(void *self, enum store_table table, struct slice key, struct slice suffix);
    // Adds a pair that reads as ERR_CORRUPT.
    void (*put_damaged)(void *self, enum store_table table, struct slice key);
};

#endif
