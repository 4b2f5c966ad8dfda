#include "front/resp/pubsub/own_writes.h"

#include "base/check.h"
#include "base/hash.h"
#include "core/command/events.h"
#include "model/store_key.h"

void own_writes_add(struct own_writes *writes, struct slice encoded)
{
    for (struct cursor in = cursor_of(encoded); cursor_left(&in) > 0;) {
        struct own_write write = {.name_hash = cursor_u64_be(&in)};
        write.former = stamp_decode(&in);
        write.stamp = stamp_decode(&in);
        if (writes->ring == NULL)
            writes->ring = memory_new(OWN_WRITES_MAX * sizeof write);
        if (!in.failed)
            writes->ring[writes->added++ % OWN_WRITES_MAX] = write;
    }
}

// A client does not know that its command has deleted an expired key or field.
static bool includes_expiry(const struct commit *commit)
{
    for (uint64_t events = commit->events; events != 0; events >>= 8)
        if ((uint8_t)events == EVENT_HEXPIRED)
            return true;
    return commit->kind == COMMIT_EXPIRED;
}

bool own_writes_include(const struct own_writes *writes, const struct commit *commit)
{
    struct store_key name;
    store_key_of_key(&name, commit->keyspace, commit->key);
    uint64_t name_hash = hash64(store_key_slice(&name), 0);
    struct stamp stamp = commit->stamp;
    for (uint64_t age = 1; age <= writes->added && age <= OWN_WRITES_MAX; age++) {
        const struct own_write *write = &writes->ring[(writes->added - age) % OWN_WRITES_MAX];
        if (write->name_hash != name_hash || stamp_compare(write->stamp, stamp) != 0)
            continue;
        if (stamp_compare(write->former, commit->former) == 0)
            return !includes_expiry(commit);
        stamp = write->former;
    }
    return false;
}
