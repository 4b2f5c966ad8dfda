// The members' record of when each device and roaming peer last synchronized each replica.
//
// A member notes its own contacts. At most once per second, it stores the changed records and sends
// them to the other members, which keep the later record. It sends all records after each change of
// the cluster map, which informs new and returning members. That step scans the table, and the
// other calls take constant time until the table is full.
//
// Only listings read the table (rule R5). On a node that is not a member, it stays empty.
#ifndef BRUSIO_CORE_GOSSIP_SYNC_TABLE_H
#define BRUSIO_CORE_GOSSIP_SYNC_TABLE_H

#include "core/gossip/replica.h"
#include "core/gossip/sync_record.h"

// A further record replaces the oldest one.
#define SYNC_RECORDS_MAX 8192u

// A member calls this for each new map, which is borrowed. The first call loads the table.
void sync_table_on_map(struct gossip *gossip, const struct cluster_map *map);
void sync_table_release(struct gossip *gossip);
void sync_table_tick(struct gossip *gossip, struct effects *effects);
// Stores and sends the changed records now.
void sync_table_flush(struct gossip *gossip, struct effects *effects);

// Records a session, after replica_remember_known. Sessions with members are ignored.
void sync_table_note_peer(struct gossip *gossip, uint64_t peer, struct replica *replica);
// Records the operations that a device has, and how many of its own this member lacks.
void sync_table_note_device(struct gossip *gossip, uint64_t device, const struct replica *replica,
                            const struct knowledge *known, uint64_t unsent);
// Updates the time of a device's record.
void sync_table_note_idle(struct gossip *gossip, uint64_t device, const struct replica *replica);
void sync_table_note_release(struct gossip *gossip, uint64_t peer, struct slice release);

// Merges encoded records from another member or a backup, and passes them on if `spreads` is set.
// Returns false if they are malformed.
bool sync_table_merge(struct gossip *gossip, struct slice records, bool spreads);

// These return a record that is borrowed until the next event, or NULL. Pass NULL as `previous` to
// get the first one.
const struct sync_record *sync_table_find(const struct gossip *gossip, uint64_t peer,
                                          uint64_t space);
const struct sync_record *sync_table_next(const struct gossip *gossip,
                                          const struct sync_record *previous);

#endif
