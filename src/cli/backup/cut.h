// Reads a consistent snapshot (a consistent cut) of strong keyspaces while writes continue.
//
// Guarantees
//  1. Every hash slot is read once, from one in-sync replica.
//  2. The snapshot contains every write acknowledged before cut_begin and
//     none that started after it returned. If it contains a concurrent write, it also contains
//     every write acknowledged before that one started.
//
// If one node stores every slot, only that node is read. If several nodes are needed, all nodes
// pause new writes for the few milliseconds that it takes to start their snapshots.
#ifndef BRUSIO_CLI_BACKUP_CUT_H
#define BRUSIO_CLI_BACKUP_CUT_H

#include "cli/session/session.h"
#include "model/snapshot_entry.h"

struct cut;

// Starts a snapshot of the strong keyspaces `names`; end it with cut_end. Returns ERR_UNAVAILABLE
// if some hash slot has no reachable in-sync replica, or if a node cannot be paused.
WARN_UNUSED enum err cut_begin(struct session *session, const char *const *names, size_t count,
                               struct cut **out, struct errmsg *detail);
// Like cut_begin, but pauses no writes. Guarantee 2 then holds only among the slots of one node.
WARN_UNUSED enum err cut_begin_unaligned(struct session *session, const char *const *names,
                                         size_t count, struct cut **out, struct errmsg *detail);
void cut_end(struct cut *cut);

// Called for each key. `keyspace` is an index into `names`, `entry` is borrowed, and `left` is the
// number of unread hash slots. An error stops the read.
typedef enum err cut_visit(void *context, size_t keyspace, const struct snapshot_entry *entry,
                           uint64_t left, struct errmsg *detail);
WARN_UNUSED enum err cut_read(struct cut *cut, cut_visit *visit, void *context,
                              struct errmsg *detail);

#endif
