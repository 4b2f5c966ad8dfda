// Waits until all cluster members have equal copies of an optimistic (eventually consistent)
// keyspace.
//
// An export waits so that it includes recent writes at any member. A restore waits so that the
// restored keys can be read at every member. A backup instead lets one member catch up, which also
// ends under continuous writes.
#ifndef BRUSIO_CLI_BACKUP_CONVERGENCE_H
#define BRUSIO_CLI_BACKUP_CONVERGENCE_H

#include "cli/session/node_clients.h"

struct convergence {
    struct session *session;      // not owned
    struct node_clients *members; // owned; connected on first use
    bool is_connected;
    bool has_caught_up; // the session's node has all that is needed, so nothing is awaited
    bool is_unreachable[NODES_MAX]; // an unreachable member is not asked again
    uint64_t wait_left_ms;
};

// `wait_ms` limits the total wait over all keyspaces.
void convergence_init(struct convergence *convergence, struct session *session, uint64_t wait_ms);
void convergence_release(struct convergence *convergence);

// Waits until the session's node has all optimistic writes that the running members have now, and
// keeps the session at that node. Fails if the node makes no progress. Sets `has_caught_up` to
// false without an error at a roaming peer, and without an admin token.
WARN_UNUSED enum err convergence_catch_up(struct session *session, bool *has_caught_up,
                                          struct errmsg *detail);

// Asks each member which channels of the keyspace `family` it stores, and adds their names as keys
// to the JSON object `names`.
void convergence_add_channels(struct convergence *convergence, const char *family, json_t *names);

// Returns false if a member is unreachable, or if the members' copies of the keyspace still differ
// when the time is up, as they may under continuous writes. Sets `holder` (borrowed) to the client
// of a member that holds the keyspace or channel, or to NULL if none does.
bool convergence_await(struct convergence *convergence, const char *keyspace,
                       const struct client **holder);

#endif
