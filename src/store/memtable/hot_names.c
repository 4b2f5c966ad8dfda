#include "store/memtable/hot_names.h"

#include "adapter/os/large.h"

enum { ROOM_FIRST = 64 };

struct hot_name {
    struct hot_entry *entry; // NULL: free
    uint64_t hash;
};

void hot_names_release(struct hot_names *names)
{
    large_free(names->names, names->room * sizeof names->names[0]);
    *names = (struct hot_names){0};
}

void hot_names_fetch(const struct hot_names *names, uint64_t hash)
{
    if (names->count > 0)
        __builtin_prefetch(&names->names[hash & (names->room - 1)]);
}

struct hot_entry *hot_names_guess(const struct hot_names *names, uint64_t hash)
{
    if (names->count == 0)
        return NULL;
    size_t mask = names->room - 1;
    size_t at = hash & mask;
    while (names->names[at].entry != NULL && names->names[at].hash != hash)
        at = (at + 1) & mask;
    return names->names[at].entry;
}

struct hot_entry *hot_names_find(const struct hot_names *names, uint64_t hash, struct slice key)
{
    if (names->count == 0)
        return NULL;
    size_t mask = names->room - 1;
    for (size_t at = hash & mask; names->names[at].entry != NULL; at = (at + 1) & mask) {
        const struct hot_name *name = &names->names[at];
        if (name->hash == hash && slice_equal(hot_entry_key(name->entry), key))
            return name->entry;
    }
    return NULL;
}

static void place(const struct hot_names *names, const struct hot_name *name)
{
    size_t mask = names->room - 1;
    size_t at = name->hash & mask;
    while (names->names[at].entry != NULL)
        at = (at + 1) & mask;
    names->names[at] = *name;
}

static size_t grow(struct hot_names *names)
{
    struct hot_names former = *names;
    names->room = former.room > 0 ? former.room * 2 : ROOM_FIRST;
    names->names = large_new(names->room * sizeof names->names[0]);
    for (size_t i = 0; i < former.room; i++)
        if (former.names[i].entry != NULL)
            place(names, &former.names[i]);
    large_free(former.names, former.room * sizeof former.names[0]);
    return (names->room - former.room) * sizeof names->names[0];
}

size_t hot_names_add(struct hot_names *names, uint64_t hash, struct hot_entry *entry)
{
    size_t grown = names->count >= names->room / 4 * 3 ? grow(names) : 0;
    struct hot_name name = {.entry = entry, .hash = hash};
    place(names, &name);
    names->count++;
    return grown;
}

struct hot_entry *hot_names_next(const struct hot_names *names, size_t *position)
{
    while (*position < names->room) {
        struct hot_entry *entry = names->names[(*position)++].entry;
        if (entry != NULL)
            return entry;
    }
    return NULL;
}

// What stands behind the gap and could stand in it moves there, so that no search ends too early.
void hot_names_remove(struct hot_names *names, uint64_t hash, const struct hot_entry *entry)
{
    size_t mask = names->room - 1;
    size_t gap = hash & mask;
    while (names->names[gap].entry != entry)
        gap = (gap + 1) & mask;
    for (size_t at = (gap + 1) & mask; names->names[at].entry != NULL; at = (at + 1) & mask) {
        size_t home = names->names[at].hash & mask;
        if (((at - home) & mask) < ((at - gap) & mask))
            continue;
        names->names[gap] = names->names[at];
        gap = at;
    }
    names->names[gap].entry = NULL;
    names->count--;
}
