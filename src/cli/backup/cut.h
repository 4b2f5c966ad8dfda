// Strong keyspaces of a cluster as they are at one moment, read while writes go on.
//
// Promise
//  1. Every slot is read once, from one node that has all that was acknowledged there.
//  2. If `one_moment`: all writes that were acknowledged before cut_begin are in it, and none that
//     was asked for after it returned. Of a write that was under way it may have either version; if
//     it has the new one, it has everything that was acknowledged before that write began.
//     Otherwise this holds of the share of each node by itself, and these moments lie between the
//     beginning and the end of cut_begin.
//
// One node that holds everything is enough. If it takes several, all nodes let new writes wait for
// the few milliseconds in which the snapshots begin; only when one of them cannot be asked is it
// not one moment.
#ifndef BRUSIO_CLI_BACKUP_CUT_H
#define BRUSIO_CLI_BACKUP_CUT_H

#include "cli/session/session.h"
#include "model/snapshot_entry.h"

struct cut;

// To be ended by cut_end. `names` are strong keyspaces. ERR_UNAVAILABLE when no node has some slot.
WARN_UNUSED enum err cut_begin(struct session *session, const char *const *names, size_t count,
                               struct cut **out, struct errmsg *detail);
void cut_end(struct cut *cut);

bool cut_is_one_moment(const struct cut *cut);

// Called for each key, with the place of its keyspace among the names; slices borrow for the call.
// An error ends it. `left` counts the slots that are to be read yet.
typedef enum err cut_visit(void *context, size_t keyspace, const struct snapshot_entry *entry,
                           uint64_t left, struct errmsg *detail);
WARN_UNUSED enum err cut_read(struct cut *cut, cut_visit *visit, void *context,
                              struct errmsg *detail);

#endif
