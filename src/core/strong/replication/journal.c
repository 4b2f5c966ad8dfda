#include "core/strong/replication/journal.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/limit.h"
#include "base/list.h"

#include <stdlib.h>

enum { BLOCK_ENTRIES = 256, BLOCK_NAME_BYTES = 12 << 10 };

// Entries are allocated in blocks, so that freeing a full journal does not stall the event loop.
struct journal_block {
    struct journal_block *next;
    size_t count;
    size_t name_bytes;
    struct journal_entry entries[BLOCK_ENTRIES];
    uint8_t names[BLOCK_NAME_BYTES];
};

void journal_release(struct journal *journal)
{
    while (journal->blocks != NULL) {
        struct journal_block *block = journal->blocks;
        journal->blocks = block->next;
        free(block);
    }
    table_release(&journal->by_name);
    free((void *)journal->entries);
    table_init(&journal->by_name);
    journal->entries = NULL;
    journal->capacity = journal->bytes = 0;
}

void journal_on_map(struct journal *journal, const struct cluster_map *map)
{
    node_set live = cluster_map_live(map);
    for (unsigned i = 0; i < map->keyspace_count; i++)
        for (unsigned j = 0; j < map->keyspaces[i].set_count; j++) {
            const struct replica_set *set = &map->keyspaces[i].sets[j];
            if ((journal_absent(set, live) | set->joining) != 0)
                return;
        }
    journal_release(journal);
}

static struct journal_block *block_with_room(struct journal *journal, size_t name_bytes)
{
    struct journal_block *block = journal->blocks;
    if (block != NULL && block->count < LIMIT(JOURNAL_KEYS, BLOCK_ENTRIES) &&
        block->name_bytes + name_bytes <= BLOCK_NAME_BYTES)
        return block;
    // A simulated limit is below the size of a block, so the journal then has a single one.
    size_t bytes_max = journal->bytes_max != 0 ? journal->bytes_max : JOURNAL_BYTES_MAX;
    // A full journal starts over. The learner finds the forgotten records by their digests.
    if (LIMIT_REACHED(JOURNAL_KEYS, journal->bytes, bytes_max)) {
        journal_release(journal);
        journal->overflows++;
    }
    block = memory_new(sizeof *block);
    block->next = journal->blocks;
    block->count = block->name_bytes = 0;
    journal->blocks = block;
    journal->bytes += sizeof *block;
    return block;
}

static struct journal_entry *add_entry(struct journal *journal, struct slice name, uint64_t hash)
{
    struct journal_block *block = block_with_room(journal, name.length);
    struct journal_entry *entry = &block->entries[block->count++];
    uint8_t *at = block->names + block->name_bytes;
    *entry = (struct journal_entry){.name = slice_copy_to(&at, name)};
    block->name_bytes += name.length;
    if (journal->by_name.count >= journal->capacity) {
        journal->capacity = 2 * journal->capacity + BLOCK_ENTRIES;
        journal->entries = (struct journal_entry **)memory_resize(
            (void *)journal->entries, journal->capacity * sizeof(struct journal_entry *));
    }
    journal->entries[journal->by_name.count] = entry;
    table_add(&journal->by_name, &entry->node, hash);
    return entry;
}

static bool has_name(const struct table_node *node, const void *name)
{
    return slice_equal(LIST_ITEM((uintptr_t)node, const struct journal_entry, node)->name,
                       *(const struct slice *)name);
}

void journal_add(struct journal *journal, struct slice name, const struct record *record,
                 node_set missed_by)
{
    // A write that no replica misses adds no entry, but must update an existing one: the learner
    // accepts a record only in the listed version.
    if (missed_by == 0 && journal->by_name.count == 0)
        return;
    uint64_t hash = hash64(name, 0);
    struct table_node *node = table_find(&journal->by_name, hash, has_name, &name);
    if (node == NULL && missed_by == 0)
        return;
    struct journal_entry *entry =
        node != NULL ? LIST_ITEM(node, struct journal_entry, node) : add_entry(journal, name, hash);
    entry->version = record->dead ? (struct stamp){0} : record->stamp;
    entry->missed_by |= missed_by;
}

const struct journal_entry *journal_find(const struct journal *journal, struct slice name)
{
    struct table_node *node = table_find(&journal->by_name, hash64(name, 0), has_name, &name);
    return node != NULL ? LIST_ITEM(node, struct journal_entry, node) : NULL;
}

const struct journal_entry *journal_at(const struct journal *journal, uint64_t position)
{
    return position < journal->by_name.count ? journal->entries[position] : NULL;
}
