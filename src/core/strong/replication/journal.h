// The journal: the names and newest versions of the records that an absent replica has missed.
//
// Every replica keeps one in memory, so it survives a change of the primary. A returning node also
// lists its own uncommitted records in it, which the others may never have received.
//
// The journal is only a hint. A learner compares its digests afterwards (rule 64), so an entry that
// is missing or superfluous costs only time.
#ifndef BRUSIO_CORE_STRONG_REPLICATION_JOURNAL_H
#define BRUSIO_CORE_STRONG_REPLICATION_JOURNAL_H

#include "base/table.h"
#include "core/strong/storage/local_node.h"

// A journal that reaches this size starts over.
#define JOURNAL_BYTES_MAX (64u << 20)

struct journal_entry {
    struct table_node node;
    struct slice name;
    struct stamp version; // zero if the record was deleted
    node_set missed_by;
};

// A zeroed struct is an empty journal.
struct journal {
    struct table by_name;
    struct journal_entry **entries; // in the order of their first writes
    size_t capacity;
    struct journal_block *blocks; // the memory of the entries
    size_t bytes;
    size_t bytes_max;   // 0 for JOURNAL_BYTES_MAX
    uint64_t overflows; // how often it has started over at that size
};

// Leaves the journal empty and usable.
void journal_release(struct journal *journal);

// Empties the journal if no replica is absent or catching up.
void journal_on_map(struct journal *journal, const struct cluster_map *map);

// Returns the replicas of a slot that do not receive its writes.
static inline node_set journal_absent(const struct replica_set *set, node_set live)
{
    return (set->in_sync | set->joining | set->target) & ~((set->in_sync | set->joining) & live);
}

// Records a write. If `missed_by` is empty, only an existing entry is updated.
void journal_add(struct journal *journal, struct slice name, const struct record *record,
                 node_set missed_by);

// Returns the borrowed entry of a record, or NULL.
const struct journal_entry *journal_find(const struct journal *journal, struct slice name);

// Returns the borrowed entry at `position`, or NULL at the end.
const struct journal_entry *journal_at(const struct journal *journal, uint64_t position);

#endif
