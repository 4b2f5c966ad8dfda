// What an application keeps in a signed family of its own, for backups: a signature is of one
// cluster, and only the application knows how words get to another one with what proves whose they
// are.
#ifndef BRUSIO_CLI_CLIENT_SIGNED_FAMILY_H
#define BRUSIO_CLI_CLIENT_SIGNED_FAMILY_H

#include "base/sha256.h"
#include "cli/client/client.h"

// `id` is of the very words and their author, and the same in every cluster; the thing is borrowed.
typedef enum err signed_visit(void *context, const struct sha256 *id, const json_t *thing,
                              struct errmsg *detail);

struct signed_family {
    const char *name;
    // Each thing of a channel; `channel` is without the family's name.
    enum err (*read)(struct client *client, const char *channel, signed_visit *visit, void *context,
                     struct errmsg *detail);
    // Brings in an array of them. `written` is how many are there then.
    enum err (*write)(struct client *client, const char *channel, const json_t *things,
                      uint64_t *written, struct errmsg *detail);
};

// The channel of the family that a keyspace's name leads to; NULL when it leads elsewhere. `family`
// may be NULL.
const char *signed_family_channel(const struct signed_family *family, const char *name);

#endif
