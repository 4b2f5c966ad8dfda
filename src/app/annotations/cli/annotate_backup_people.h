// Saves and restores the registry: people with their keys, tokens and devices, bans and hidden
// annotations. A backup stores it as "registry" in the application's state, an array of the opaque
// batches that GET /v1/registry returns. The "history" of that response is stored beside it.
#ifndef BRUSIO_APP_ANNOTATIONS_CLI_ANNOTATE_BACKUP_PEOPLE_H
#define BRUSIO_APP_ANNOTATIONS_CLI_ANNOTATE_BACKUP_PEOPLE_H

#include "cli/client/client.h"

// Adds the cluster's people and moderation decisions (the registry) to the backup's `state`. Does
// nothing if the cluster has none.
WARN_UNUSED enum err annotate_backup_save_people(struct client *client, json_t *state,
                                                 struct errmsg *detail);

// Restores the people and moderation decisions from the backup's `state`. This is the
// `restore_authors` hook of struct signed_family.
WARN_UNUSED enum err annotate_backup_restore_people(struct client *client, const json_t *state,
                                                    bool is_new_cluster, json_t *omissions,
                                                    struct errmsg *detail);

// The `restore_member` hook of struct signed_family. A registry distributes the key by itself.
WARN_UNUSED enum err annotate_backup_restore_author_key(struct client *member, const json_t *state,
                                                        struct errmsg *detail);

// Tells the cluster that the backup's notes are in place, so that guests can offer what it lacks.
void annotate_backup_admit_guests(struct client *client, const json_t *state, json_t *omissions);

#endif
