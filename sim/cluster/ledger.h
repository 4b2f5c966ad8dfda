// Decides what a fault may destroy, and what a run may lose. It knows the replies, the decided
// cluster maps, the contents of the disks and what the faults did, and nothing of the nodes'
// private state. Every excuse is a row of docs/internals/data-loss.md.
#ifndef BRUSIO_SIM_CLUSTER_LEDGER_H
#define BRUSIO_SIM_CLUSTER_LEDGER_H

#include "sim/check/epidemic_oracle.h"
#include "sim/cluster/disks.h"
#include "wire/slot_set.h"

#define LEDGER_POWER_LOSSES_MAX 1024u
#define LEDGER_ROTTEN_MAX 256u
#define LEDGER_TAGS_MAX 2048u

// Each row has the identifier, and the beginning of the manual's row.
#define EXCUSE_TABLE(X)                                                                            \
    X(ROLLBACK, "Data directories are rolled back")                                                \
    X(POWER_LOSS, "All in-sync replicas lose power")                                               \
    X(LAST_COPY, "The stores of all in-sync replicas are destroyed or damaged")                    \
    X(OUTDATED_COPY, "A record is damaged on the only in-sync replica")                            \
    X(LATE_LOSS, "A node loses data just as the other replicas are removed")                       \
    X(UNSPREAD, "Every node that has received an optimistic write loses it")

enum excuse {
#define X(id, row) EXCUSE_##id,
    EXCUSE_TABLE(X)
#undef X
        EXCUSE_COUNT
};

enum loss {
    LOSS_POWER,    // of the writes that the data store has not synced
    LOSS_ROLLBACK, // both stores are replaced by older copies
    LOSS_DISK      // both stores are destroyed
};

// The members that have lost data since the newest map was decided.
struct recent_losses {
    node_set data;
    node_set votes;
    // For each of them, the highest ballot that a quorum had promised at that moment.
    struct ballot promised[NODES_MAX + 1];
    node_set late; // a proposal with such a ballot was accepted, which they may have confirmed
};

enum tag_state {
    TAG_UNACKNOWLEDGED,
    TAG_ACKNOWLEDGED,
    TAG_DESTROYED // after its acknowledgement and the loss of a copy, no disk had it
};

// A version of a record that bit rot has hit on some disk.
struct rotten_record {
    const struct sim_node *node; // borrowed
    uint16_t slot;
    uint64_t name_hash;
    uint64_t term;         // its part of the slot's digest
    uint64_t former_term;  // what `node` has subtracted for it in its first later write, or 0
    uint32_t intact_disks; // the indexes of the nodes that have had this version since the damage
    bool was_written;      // a primary has sent or stored a later write of the record
    bool is_at_risk;       // a disk that is losing power has the last intact copy
    struct store_key name;
    struct stamp traced[NODES_MAX]; // by node index: see rot_trace.h
};

struct power_loss {
    uint64_t at_us;
    bool is_blackout; // otherwise some disk has kept all acknowledged writes
};

// A zeroed struct excuses nothing. The slots are those of the keyspace `default`.
struct ledger {
    struct power_loss power_losses[LEDGER_POWER_LOSSES_MAX];
    unsigned power_loss_count;
    struct slot_set unrepairable;   // the last intact copy of a record was damaged
    struct slot_set outdated;       // ledger_excuses_placeholder has excused a record
    struct slot_set unsynced;       // a power loss has taken writes from one disk
    struct slot_set reverted;       // it has done so in a blackout
    struct pairs before_power_loss; // the records of the disk that is losing power
    struct rotten_record rotten[LEDGER_ROTTEN_MAX];
    unsigned rotten_count;
    struct recent_losses recent;
    // For a member that was rolled back, its last incarnation before that. It is 0 again once a map
    // has admitted a later one that still runs.
    uint64_t rolled_back[NODES_MAX + 1];
    enum tag_state tags[LEDGER_TAGS_MAX];
    bool was_on_lost_disk[LEDGER_TAGS_MAX];
    bool has_ended_run; // by a late loss
    bool was_used[EXCUSE_COUNT];
    struct slot_set excused; // the slots for which an excuse was granted
};

const char *excuse_row(enum excuse excuse);

// --- what a fault may do

// Returns whether each of the node's slots has a complete copy on another running member.
bool ledger_has_other_copies(const struct sim_node *node);

// Returns whether a quorum of the voters runs without the node.
bool ledger_has_other_quorum(const struct sim_node *node);

// Returns whether both hold, so that the node's disk may be destroyed or rolled back.
bool ledger_permits_disk_loss(const struct sim_node *node);

// Returns whether the node has stored the newest map, and each of its slots has either no other
// in-sync replica or a complete one.
bool ledger_permits_rebuild(const struct sim_node *node);

// Returns whether the node runs, and has a complete copy of every slot.
bool ledger_has_everything(const struct sim_node *node);

// Returns whether a cluster whose nodes have all stopped must serve again without the nodes in
// `away`, which has one bit for each index.
bool ledger_permits_absence(const struct cluster_sim *cluster, uint32_t away);

// Returns whether another in-sync replica has the same record.
bool ledger_has_other_record(const struct sim_node *node, const struct pair *pair);

// --- what has happened

// Must be called before a fault takes data from a node that has other copies.
void ledger_on_loss(const struct sim_node *node, enum loss loss);

// Must be called before any disk is replaced, which may have the last intact copy of a record.
void ledger_on_disk_replaced(const struct sim_node *node);
void ledger_on_rebuild(const struct sim_node *node);

// Must be called before and after a disk loses its unsynced writes, for the same reason.
void ledger_before_power_loss(const struct sim_node *node);
void ledger_after_power_loss(const struct sim_node *node);

// Must be called before a record is corrupted.
void ledger_on_bit_rot(const struct sim_node *node, const struct pair *pair);

// Takes the writes of a replication batch that was sent, whether or not it arrives.
void ledger_on_batch(struct ledger *ledger, uint64_t sender_store, struct slice writes);

// Takes the uncommitted writes on a disk, because a primary can be replaced before it sends them.
void ledger_on_stored(const struct sim_node *node);

// Notes a power loss that may have hit all replicas of a slot.
void ledger_on_blackout(struct ledger *ledger, uint64_t now_us);

// Must be called before `next` becomes the newest map. Ends the run with a violation, which
// ledger_excuses_failure accepts, if a late loss has left the cluster in need of an operator.
void ledger_on_map(struct cluster_sim *cluster, const struct cluster_map *next);

// Must be called when the node's voter store has changed.
void ledger_on_vote(const struct sim_node *node);

// --- tags, by which the ledger finds the parts of an optimistic value on the disks

// Encodes a number from 1 to below LEDGER_TAGS_MAX.
void ledger_append_tag(struct buf *out, unsigned tag);

// Returns 0 if the next bytes are no tag.
unsigned ledger_read_tag(struct cursor *in);

void ledger_on_tag_acknowledged(struct ledger *ledger, unsigned tag);

// Must be called after a node has lost data. It searches the disks of all nodes but those in
// `leaving`, which has a bit for each index, because they may be deleting their replicas.
void ledger_search_tags(struct cluster_sim *cluster, uint32_t leaving);

// --- excuses, which are counted when they are granted

// Returns whether a power loss may have undone acknowledged writes to the key's slot.
bool ledger_excuses_reversion(struct ledger *ledger, const char *key);

// Does the same for one write that was sent and acknowledged at these times.
bool ledger_excuses_write(struct ledger *ledger, const char *key, uint64_t sent_us,
                          uint64_t acknowledged_us);

// Returns whether records of the slot may stay unreadable.
bool ledger_excuses_damage(struct ledger *ledger, unsigned slot);
// A record may outlast the run if it is in such a slot, or belongs to a renamed collection that has
// pages there.
bool ledger_excuses_leftover(const struct sim_node *node, struct slice name);

// Returns whether this unreadable record of the node's disk may stay so, although a copy exists.
bool ledger_excuses_placeholder(const struct sim_node *node, const struct pair *pair);

// Returns whether the record may belong to a malformed collection. The slots of its pages decide
// for all of its records, because a renamed collection has its head in another slot.
bool ledger_excuses_structure(const struct sim_node *node, struct slice name);

// Returns whether the key may stay unreadable, because of damage in its slot or that of its pages.
bool ledger_excuses_key(struct cluster_sim *cluster, const char *key);

// Returns whether a retry may get another result, because the key or its stored reply is lost.
bool ledger_excuses_retry(struct ledger *ledger, const char *key);

// Returns whether an entry of the node's expiry index may remain, because its slot may stay
// damaged, or because its record has rotted there and it is not due yet (rule 40).
bool ledger_excuses_expiry(const struct sim_node *node, struct slice entry);

// Returns whether an acknowledged tag may be missing.
bool ledger_excuses_tag(struct ledger *ledger, unsigned tag);

// Does the same for an acknowledged operation. The oracle knows which disks had stored it.
bool ledger_excuses_operation(struct ledger *ledger, const struct oracle_operation *operation);

// Returns whether the run's violation is excused. After a missed rollback, the members need time
// without faults to report it.
bool ledger_excuses_failure(struct cluster_sim *cluster);

#endif
