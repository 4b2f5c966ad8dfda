// Backs up and restores the state that accompanies annotations: the authors' display names, and the
// connected node's subscriptions and muted authors. Implements part of signed_family.h.
#ifndef BRUSIO_APP_ANNOTATIONS_CLI_ANNOTATE_BACKUP_STATE_H
#define BRUSIO_APP_ANNOTATIONS_CLI_ANNOTATE_BACKUP_STATE_H

#include "cli/client/client.h"

// Sets `*state` to a new object with the members "author" (the node's author id), "names" (display
// names by author id), "subscriptions" and "muted". Sets it to NULL if the cluster uses the name
// "annotations" for another kind of keyspace.
WARN_UNUSED enum err annotate_backup_save_state(struct client *client, json_t **state,
                                                struct errmsg *detail);

// Gives the connected node the display name, subscriptions and muted authors of the node that was
// backed up. Other authors' display names cannot be restored, because only those authors can sign
// them. Everything that is not restored is listed in `omissions`.
void annotate_backup_restore_state(struct client *client, const json_t *state, bool is_new_cluster,
                                   json_t *omissions);

#endif
