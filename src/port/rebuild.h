// The two stores of a rebuild (rule 79): a damaged one that is read, and a new one that is written.
// No process has either of them open. All slices are borrowed for the call. The data directory
// holds both under changing names (host/replacement.h).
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

enum rebuild_place { PLACE_CURRENT, PLACE_NEW, PLACE_DAMAGED, PLACE_REPLACED, PLACE_COUNT };

// The names of the places in the data directory. That of a kept store ends with its number.
#define STORE_NAME_CURRENT "data"
#define STORE_NAME_NEW "data.new"
#define STORE_NAME_DAMAGED "data.damaged"
#define STORE_NAME_REPLACED "data.replaced"
#define STORE_NAME_KEPT "data.kept-"

// A flag moves with its store.
enum store_flag {
    STORE_FLAG_SUSPECT, // the store may lack acknowledged writes (rule 28)
    STORE_FLAG_EMPTY,   // the node has not been admitted with this store
    STORE_FLAG_KEEP,    // some of its data may exist nowhere else
    STORE_FLAG_COUNT
};

// A change returns false if it fails. Flags and renames are atomic, and synced when they return.
struct rebuild_directory_ops {
    bool (*exists)(void *self, enum rebuild_place place);
    bool (*has_flag)(void *self, enum rebuild_place place, enum store_flag flag);
    bool (*set_flag)(void *self, enum rebuild_place place, enum store_flag flag, bool is_set);
    bool (*create)(void *self, enum rebuild_place place);
    bool (*rename)(void *self, enum rebuild_place from, enum rebuild_place to);
    // Gives the store a name under which it is never deleted.
    bool (*keep)(void *self, enum rebuild_place place, unsigned *number);
    // Succeeds if the place is vacant.
    bool (*remove)(void *self, enum rebuild_place place);
    // Describes the change that has just failed. The text is static.
    const char *(*failure)(void);
};

struct rebuild_directory {
    const struct rebuild_directory_ops *ops;
    void *self;
    const char *path; // for messages; borrowed
    bool has_link;    // PLACE_CURRENT is a symbolic link
};

#endif
