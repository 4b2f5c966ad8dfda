// The identity of a cluster, and what a restored cluster inherits of it (rule R34).
//
// A cluster and those that were restored from its backups form a *lineage*. Each has its own
// cluster ID, so their members never mix. The IDs of optimistic replicas derive from the first
// cluster's ID, so their operations, signatures and bundles remain valid.
#ifndef BRUSIO_MODEL_LINEAGE_H
#define BRUSIO_MODEL_LINEAGE_H

#include "base/buf.h"

struct cluster_id {
    uint64_t high;
    uint64_t low;
};

static inline bool cluster_id_equal(struct cluster_id a, struct cluster_id b)
{
    return a.high == b.high && a.low == b.low;
}

static inline bool cluster_id_is_zero(struct cluster_id id)
{
    return id.high == 0 && id.low == 0;
}

#define LINEAGE_RESTORED_MS_MAX (UINT64_C(1) << 46)

// All zero in a cluster that continues no other.
struct lineage {
    struct cluster_id root;    // the first cluster
    uint64_t restored_ms;      // UTC; orders the clusters of a lineage
    uint32_t next_keyspace_id; // a keyspace from this ID on is newer than the backup
    uint64_t epoch;            // in which the restore finished; 0 until then
};

static inline bool lineage_is_restored(const struct lineage *lineage)
{
    return lineage->restored_ms != 0;
}

static inline bool lineage_is_restoring(const struct lineage *lineage)
{
    return lineage_is_restored(lineage) && lineage->epoch == 0;
}

// Returns whether the struct describes a restore.
bool lineage_is_valid(const struct lineage *lineage);

void lineage_encode(struct buf *out, const struct lineage *lineage);
// An invalid lineage fails the cursor.
void lineage_decode(struct cursor *in, struct lineage *out);

#endif
