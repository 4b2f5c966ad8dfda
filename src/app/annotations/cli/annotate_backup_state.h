// The annotation state in a backup other than the annotations themselves: display names, and the
// subscriptions and muted authors of the node that answers. Implements part of signed_family.h.
#ifndef BRUSIO_APP_ANNOTATIONS_CLI_ANNOTATE_BACKUP_STATE_H
#define BRUSIO_APP_ANNOTATIONS_CLI_ANNOTATE_BACKUP_STATE_H

#include "cli/client/client.h"

// Gives an object with "author" (the node's), "names" (by author), "subscriptions" and "muted", or
// NULL if the cluster uses the name "annotations" for another kind of keyspace.
WARN_UNUSED enum err annotate_backup_save_state(struct client *client, json_t **state,
                                                struct errmsg *detail);

// The node that answers takes over the name, subscriptions and muted authors of the saved node.
// Other authors' names are signed with their own keys, so they are listed in `omissions`.
void annotate_backup_restore_state(struct client *client, const json_t *state, bool is_new_cluster,
                                   json_t *omissions);

#endif
