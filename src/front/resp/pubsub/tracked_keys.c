#include "front/resp/pubsub/tracked_keys.h"

#include "base/check.h"
#include "base/hash.h"

#include <stdlib.h>

struct tracked_key {
    struct table_node node; // must be the first member
    struct list reads;
    size_t length;
    uint8_t bytes[];
};

void tracked_keys_init(struct tracked_keys *index)
{
    table_init(&index->keys);
    table_init(&index->reads);
    list_init(&index->by_age);
    index->bytes = 0;
}

void tracked_keys_release(struct tracked_keys *index)
{
    CHECK(index->bytes == 0);
    table_release(&index->keys);
    table_release(&index->reads);
}

static bool has_name(const struct table_node *node, const void *name)
{
    const struct tracked_key *key = (const void *)node;
    return slice_equal(slice_of(key->bytes, key->length), *(const struct slice *)name);
}

static struct tracked_key *find_key(const struct tracked_keys *index, struct slice name)
{
    return (void *)table_find(&index->keys, hash64(name, 0), has_name, &name);
}

static struct tracked_key *add_tracked_key(struct tracked_keys *index, struct slice name)
{
    struct tracked_key *key = memory_new(sizeof *key + name.length);
    list_init(&key->reads);
    key->length = name.length;
    if (name.length > 0)
        memcpy(key->bytes, name.bytes, name.length);
    table_add(&index->keys, &key->node, hash64(name, 0));
    index->bytes += sizeof *key + name.length;
    return key;
}

struct read_name {
    const struct tracked_key *key;
    const struct tracking *tracking;
};

// Nothing iterates over the table of reads, so the address does not affect a simulation.
static uint64_t hash_read(struct read_name name)
{
    return table_hash_number(name.key->node.hash + (uintptr_t)name.tracking);
}

static bool is_read(const struct table_node *node, const void *wanted)
{
    const struct tracked_read *read = (const void *)node;
    const struct read_name *name = wanted;
    return read->key == name->key && read->tracking == name->tracking;
}

static struct tracked_read *find_read(const struct tracked_keys *index, struct read_name name)
{
    return name.key != NULL ? (void *)table_find(&index->reads, hash_read(name), is_read, &name)
                            : NULL;
}

struct tracked_read *tracked_keys_find(const struct tracked_keys *index, struct slice name,
                                       const struct tracking *tracking)
{
    return find_read(index, (struct read_name){find_key(index, name), tracking});
}

struct tracked_read *tracked_keys_add(struct tracked_keys *index, struct slice name,
                                      struct tracking *tracking, struct list *of_client)
{
    struct tracked_key *key = find_key(index, name);
    struct tracked_read *read = find_read(index, (struct read_name){key, tracking});
    if (read != NULL)
        return read;
    read = memory_zeroed(1, sizeof *read);
    read->key = key != NULL ? key : add_tracked_key(index, name);
    read->tracking = tracking;
    table_add(&index->reads, &read->node, hash_read((struct read_name){read->key, tracking}));
    list_append(&read->key->reads, &read->of_key);
    list_append(of_client, &read->of_client);
    list_append(&index->by_age, &read->by_age);
    index->bytes += sizeof *read;
    return read;
}

void tracked_keys_remove(struct tracked_keys *index, struct tracked_read *read)
{
    struct tracked_key *key = read->key;
    table_remove(&index->reads, &read->node);
    list_remove(&read->of_key);
    list_remove(&read->of_client);
    list_remove(&read->by_age);
    index->bytes -= sizeof *read;
    free(read);
    if (!list_empty(&key->reads))
        return;
    table_remove(&index->keys, &key->node);
    index->bytes -= sizeof *key + key->length;
    free(key);
}

struct tracked_read *tracked_keys_first(const struct tracked_keys *index, struct slice name)
{
    const struct tracked_key *key = find_key(index, name);
    return key != NULL ? LIST_ITEM(key->reads.next, struct tracked_read, of_key) : NULL;
}

struct tracked_read *tracked_read_next(const struct tracked_read *read)
{
    struct list *next = read->of_key.next;
    return next != &read->key->reads ? LIST_ITEM(next, struct tracked_read, of_key) : NULL;
}

struct slice tracked_read_key(const struct tracked_read *read)
{
    return slice_of(read->key->bytes, read->key->length);
}
