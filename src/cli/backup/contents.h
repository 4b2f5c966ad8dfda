// Lists and reads the keyspaces of a cluster, for backups and digests.
//
// Guarantees
//  1. Strong keyspaces are read from snapshots (cut.h), which show one moment after
//     contents_find_complete.
//  2. An optimistic (eventually consistent) keyspace has no such snapshot. It is read from one node
//     after the cluster's members have converged (convergence.h). If a key has conflicting
//     versions, only the version that clients see is read.
//  3. Each key is visited once. A collection is visited once for each
//     of its chunks, in order.
//
// A keyspace that contains channels (a "family") is read channel by channel. The keys of a signed
// keyspace are skipped, because only their authors could write them again. The exception is
// `session->signed_family`, whose application provides backup hooks.
#ifndef BRUSIO_CLI_BACKUP_CONTENTS_H
#define BRUSIO_CLI_BACKUP_CONTENTS_H

#include "cli/backup/convergence.h"
#include "core/reconcile/digest.h"
#include "model/snapshot_entry.h"

enum { CONTENTS_MAX = 65536, CONTENT_DIGEST_BYTES = 33 };

// The name of a boolean in a keyspace's JSON settings. It is true if the keyspace is signed and its
// keys are skipped.
#define CONTENT_OMITTED "omitted"

// One keyspace or channel.
struct content {
    char *name; // owned; "KEYSPACE/CHANNEL" for a channel
    // Owned; the settings as /v1/keyspaces returns them. A channel has the settings of its parent
    // keyspace, plus the member "channel".
    json_t *settings;
    bool is_strong;
    bool is_channel;
    bool is_family; // a keyspace that contains channels instead of keys
    bool is_signed;
    bool is_first_wins;
    bool is_omitted;
    bool is_requested;    // the user named it, so it must exist
    bool has_replica;     // a restore has imported its whole replica (replicas.h)
    struct digest digest; // covers keys, values and expiry times, but not versions
};

struct contents {
    struct content *items; // owned; each keyspace comes before its channels
    size_t count;
    struct convergence convergence;
    const char *prefix; // borrowed, or NULL; contents_walk may skip the keys that lack it
    bool one_moment;    // contents_walk must read the strong keyspaces at a single point in time
    bool converged;     // contents_walk clears it if a member may have newer optimistic writes
};

// Lists the keyspace or channel `name`, or all keyspaces if it is NULL. Call contents_release even
// after an error.
WARN_UNUSED enum err contents_find(struct contents *contents, struct session *session,
                                   const char *name, struct errmsg *detail);
// Like contents_find, but first lets the node fetch all optimistic writes (convergence_catch_up),
// and sets `one_moment`.
WARN_UNUSED enum err contents_find_complete(struct contents *contents, struct session *session,
                                            const char *name, struct errmsg *detail);
void contents_release(struct contents *contents);

// Appends a keyspace or channel to `contents`. Copies `name` and `settings`.
void contents_add(struct contents *contents, const char *name, const json_t *settings);

// Removes an item, and keeps the order of the others.
void contents_remove(struct contents *contents, size_t item);

// Adds an entry to the digest of its keyspace or channel.
void content_add_entry(struct content *content, const struct snapshot_entry *entry);

// Formats the digest of a keyspace or channel. Equal contents have equal digests in any cluster.
void content_digest_text(const struct content *content, char text[CONTENT_DIGEST_BYTES]);

// Called for each key of `items[item]`. `left` estimates the remaining work. An error stops the
// walk.
typedef enum err contents_visit(void *context, size_t item, const struct snapshot_entry *entry,
                                uint64_t left, struct errmsg *detail);

// Reads every key and computes each keyspace's digest. Unless `visit` is NULL, calls it for each
// key, with the number of unread hash slots as `left`.
WARN_UNUSED enum err contents_walk(struct contents *contents, struct session *session,
                                   contents_visit *visit, void *context, struct errmsg *detail);

// Prints a warning if the walk may have missed recent optimistic writes.
void contents_warn(const struct contents *contents);

#endif
