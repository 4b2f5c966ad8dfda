// Waits until all cluster members have equal copies of an optimistic (eventually consistent)
// keyspace.
//
// A backup waits so that it includes recent writes at any member. A restore waits so that the
// restored keys can be read at every member.
#ifndef BRUSIO_CLI_BACKUP_CONVERGENCE_H
#define BRUSIO_CLI_BACKUP_CONVERGENCE_H

#include "cli/session/node_clients.h"

struct convergence {
    struct session *session;      // not owned
    struct node_clients *members; // owned; connected on first use
    bool is_connected;
    bool is_unreachable[NODES_MAX]; // an unreachable member is not asked again
    uint64_t wait_left_ms;
};

// `wait_ms` limits the total wait over all keyspaces.
void convergence_init(struct convergence *convergence, struct session *session, uint64_t wait_ms);
void convergence_release(struct convergence *convergence);

// Asks each member which channels of the keyspace `family` it stores, and adds their names as keys
// to the JSON object `names`.
void convergence_add_channels(struct convergence *convergence, const char *family, json_t *names);

// Returns false if a member is unreachable, or if the members' copies of the keyspace still differ
// when the time is up, as they may under continuous writes. Sets `holder` (borrowed) to the client
// of a member that holds the keyspace or channel, or to NULL if none does.
bool convergence_await(struct convergence *convergence, const char *keyspace,
                       const struct client **holder);

#endif
