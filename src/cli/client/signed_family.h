// The hooks through which an application's signed keyspace takes part in backups.
//
// A signature is valid in one cluster only. Only the application knows how to carry an item to
// another cluster together with the proof of its authorship.
#ifndef BRUSIO_CLI_CLIENT_SIGNED_FAMILY_H
#define BRUSIO_CLI_CLIENT_SIGNED_FAMILY_H

#include "base/sha256.h"
#include "cli/client/client.h"

// `id` identifies the item's content and author, and is the same in every cluster. `item` is
// borrowed.
typedef enum err signed_visit(void *context, const struct sha256 *id, const json_t *item,
                              struct errmsg *detail);

// What became of the items of a write. The remaining ones were first written in the destination
// cluster, where only their authors can write them again.
struct signed_counts {
    uint64_t stored;   // written now, or already present
    uint64_t rejected; // the server did not accept their proof
};

struct signed_family {
    const char *name;
    // A channel that holds application state instead of items; save_state covers it.
    const char *state_channel;
    // Visits every item of a channel. `channel` does not include the family's name.
    enum err (*read)(struct client *client, const char *channel, signed_visit *visit, void *context,
                     struct errmsg *detail);
    // Imports an array of items.
    enum err (*write)(struct client *client, const char *channel, const json_t *items,
                      struct signed_counts *counts, struct errmsg *detail);
    // Gives the application's state other than items to the caller, or NULL if there is none.
    enum err (*save_state)(struct client *client, json_t **state, struct errmsg *detail);
    // Applies a saved state if `is_new_cluster`, and lists every part that still differs in
    // `omissions` (omissions.h).
    void (*restore_state)(struct client *client, const json_t *state, bool is_new_cluster,
                          json_t *omissions);
};

// Returns the channel part of `name` if it names a channel of the family, or NULL. `family` may be
// NULL.
const char *signed_family_channel(const struct signed_family *family, const char *name);

#endif
