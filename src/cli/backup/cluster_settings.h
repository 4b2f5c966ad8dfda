// Saves and restores the cluster-wide settings in a backup, such as API tokens and the lease
// length.
//
// The settings are a JSON object. Every backup has "cluster" (the cluster id), "epoch" and "whole".
// A stored backup can lack "time", at which it began, and the cluster's "release".
// A backup of the whole cluster also has "next_keyspace_id", "lease_ms", "time_limit_ms", "tokens"
// (with their hashes), "lineage" (the response of /v1/lineage) and "application" (signed_family.h).
//
// Guarantees
//  1. After a restore, key versions and the fencing numbers of locks are greater than those of the
//      backed-up cluster.
//  2. API tokens, the lease length and the application's state are restored only into a new
//     cluster: an empty one that is not the backup's source and has not been restored into before.
//     A restore therefore never revives a token that was revoked in its destination.
//  3. Every setting that is not restored is reported in `restore->omissions`.
#ifndef BRUSIO_CLI_BACKUP_CLUSTER_SETTINGS_H
#define BRUSIO_CLI_BACKUP_CLUSTER_SETTINGS_H

#include "cli/backup/restore.h"

// Fetches the settings to save in a backup, including the cluster-wide ones if `is_whole`. The
// caller owns `*settings`, even after an error.
WARN_UNUSED enum err cluster_settings_fetch(struct session *session, bool is_whole,
                                            json_t **settings, struct errmsg *detail);

// Restores the cluster map's epoch, the lease length and the API tokens. Call it after the
// keyspaces exist and before any key is written. Appends the names of the restored tokens to
// `tokens`.
WARN_UNUSED enum err cluster_settings_restore(struct restore *restore, json_t *tokens,
                                              bool *is_new_cluster, struct errmsg *detail);

// Raises one of the counters of /v1/counters to at least `value`.
WARN_UNUSED enum err cluster_settings_raise(struct client *client, const char *counter,
                                            uint64_t value, struct errmsg *detail);

// Whether an error means that the cluster rejects a setting, or that the token lacks a permission.
bool cluster_settings_is_refusal(enum err error);

#endif
