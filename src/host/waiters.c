#include "host/waiters.h"

#include "base/check.h"

#include <stdlib.h>

// A handle is an entry's generation, followed by its index.
enum { INDEX_BITS = 16 };

_Static_assert(HOST_REQUESTS_MAX <= 1 << INDEX_BITS, "a handle has room for every index");

struct waiter_entry {
    struct waiter waiter;
    uint64_t generation;
    unsigned next_free; // like `first_free`
};

void waiters_release(struct waiters *waiters)
{
    for (unsigned i = 0; i < waiters->capacity; i++) {
        const struct waiter *waiter = &waiters->entries[i].waiter;
        if (waiter->reply != NULL)
            waiter->reply(waiter->context, &(struct reply){.error = ERR_UNKNOWN});
    }
    free(waiters->entries);
    *waiters = (struct waiters){0};
}

bool waiters_add(struct waiters *waiters, const struct waiter *waiter, uint64_t *handle)
{
    if (waiters->count == HOST_REQUESTS_MAX)
        return false;
    if (waiters->first_free == 0) {
        waiters->entries =
            memory_resize(waiters->entries, (waiters->capacity + 1) * sizeof *waiters->entries);
        waiters->entries[waiters->capacity] = (struct waiter_entry){0};
        waiters->first_free = ++waiters->capacity;
    }
    unsigned index = waiters->first_free - 1;
    struct waiter_entry *entry = &waiters->entries[index];
    waiters->first_free = entry->next_free;
    waiters->count++;
    entry->waiter = *waiter;
    entry->generation++;
    *handle = entry->generation << INDEX_BITS | index;
    return true;
}

struct waiter waiters_take(struct waiters *waiters, uint64_t handle)
{
    unsigned index = (unsigned)(handle & ((1u << INDEX_BITS) - 1));
    CHECK(index < waiters->capacity);
    struct waiter_entry *entry = &waiters->entries[index];
    struct waiter waiter = entry->waiter;
    CHECK(waiter.reply != NULL && entry->generation == handle >> INDEX_BITS);
    entry->waiter.reply = NULL;
    entry->next_free = waiters->first_free;
    waiters->first_free = index + 1;
    waiters->count--;
    return waiter;
}
