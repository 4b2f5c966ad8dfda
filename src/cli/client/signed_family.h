// Backup and restore hooks for an application's keyspace of signed channels (a "signed family").
//
// A signature is valid in one cluster only. Only the application knows how to carry an item to
// another cluster together with the proof of its authorship.
#ifndef BRUSIO_CLI_CLIENT_SIGNED_FAMILY_H
#define BRUSIO_CLI_CLIENT_SIGNED_FAMILY_H

#include "base/sha256.h"
#include "cli/client/client.h"

// Called for each signed item, such as an annotation. `id` is derived from the item's content and
// author, and is the same in every cluster. `item` is valid only during the call.
typedef enum err signed_visit(void *context, const struct sha256 *id, const json_t *item,
                              struct errmsg *detail);

// The result of writing a batch of signed items, such as annotations. Neither field counts the
// items that were skipped because they originate in the destination cluster. Only their authors can
// write them there again.
struct signed_counts {
    uint64_t stored;   // written now, or already present
    uint64_t rejected; // the server did not accept their proof of authorship
};

struct signed_family {
    const char *name;
    // The name of the channel that holds application state instead of signed items. It is backed up
    // through save_state, not through `read`.
    const char *state_channel;
    // Visits every signed item of a channel. `channel` is the name without the "KEYSPACE/" prefix.
    enum err (*read)(struct client *client, const char *channel, signed_visit *visit, void *context,
                     struct errmsg *detail);
    // Imports an array of signed items.
    enum err (*write)(struct client *client, const char *channel, const json_t *items,
                      struct signed_counts *counts, struct errmsg *detail);
    // Sets `*state` to the application's data other than signed items, or to NULL if there is none.
    // The caller owns `*state`.
    enum err (*save_state)(struct client *client, json_t **state, struct errmsg *detail);
    // Replaces save_state in a backup of only some `channels`, which are the keys of a JSON object.
    // Saves the decisions that hide some of their items. The caller owns `*state`.
    enum err (*save_moderation)(struct client *client, const json_t *channels, json_t **state,
                                struct errmsg *detail);
    // Applies those decisions of either kind of `state` about `channels` that the cluster lacks. It
    // runs before any signed item is written.
    enum err (*restore_moderation)(struct client *client, const json_t *state,
                                   const json_t *channels, struct errmsg *detail);
    // Restores the part of the saved application `state` that holds the authors' signing keys, but
    // only if `is_new_cluster`. It runs before any signed item, such as an annotation, is written.
    enum err (*restore_authors)(struct client *client, const json_t *state, bool is_new_cluster,
                                json_t *omissions, struct errmsg *detail);
    // Gives one member the author key of the backup's node, if the items keep their signatures.
    enum err (*restore_member)(struct client *member, const json_t *state, struct errmsg *detail);
    // Applies the saved `state`, but only if `is_new_cluster`. Then lists in `omissions`
    // (omissions.h) every part of the cluster's state that differs from the saved one.
    void (*restore_state)(struct client *client, const json_t *state, bool is_new_cluster,
                          json_t *omissions);
};

// Returns CHANNEL if `name` is `family->name` followed by "/CHANNEL", and NULL otherwise. `family`
// may be NULL.
const char *signed_family_channel(const struct signed_family *family, const char *name);

#endif
