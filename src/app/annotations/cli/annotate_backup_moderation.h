// Keeps hidden annotations hidden when a restore does not bring back the whole registry: in a
// cluster that is in use, or when only some channels are saved or restored.
//
// A backup of the whole cluster has its moderation decisions in the registry's batches
// (annotate_backup_people.h). Any other backup has them as "moderation" in the application's state,
// an array of objects with a "channel", a "list" ("bans" or "hidden") and a "subject".
#ifndef BRUSIO_APP_ANNOTATIONS_CLI_ANNOTATE_BACKUP_MODERATION_H
#define BRUSIO_APP_ANNOTATIONS_CLI_ANNOTATE_BACKUP_MODERATION_H

#include "cli/client/client.h"

// The `save_moderation` and `restore_moderation` hooks of struct signed_family.
WARN_UNUSED enum err annotate_backup_save_moderation(struct client *client, const json_t *channels,
                                                     json_t **state, struct errmsg *detail);
WARN_UNUSED enum err annotate_backup_restore_moderation(struct client *client, const json_t *state,
                                                        const json_t *channels,
                                                        struct errmsg *detail);

#endif
