// What the keyspaces of a cluster hold, for backups and digests.
//
// Promise
//  1. Strong keyspaces are read as one cut (cut.h). In optimistic ones there is no moment that all
//     see: each key is read as the node that answers has it, once all nodes have told each other
//     what was written there before contents_walk (agreement.h); of versions in conflict, the one
//     that readers see.
//  2. Each key is visited once, by one thread at a time.
//
// A family is read channel by channel. What is signed is left out: nobody but its authors could
// write it again.
#ifndef BRUSIO_CLI_BACKUP_CONTENTS_H
#define BRUSIO_CLI_BACKUP_CONTENTS_H

#include "cli/session/session.h"
#include "core/reconcile/digest.h"
#include "model/snapshot_entry.h"

struct content {
    char *name;       // owned; of a channel with its family's
    json_t *settings; // owned: as /v1/keyspaces tells; of a channel, its family's
    bool is_strong;
    bool is_channel;
    bool is_family;       // it holds nothing itself
    bool is_signed;       // it is of the session's signed family
    struct digest digest; // of its keys and values, without where and when they were written
};

struct contents {
    struct content *items; // owned
    size_t count;
    size_t left_out; // signed keyspaces and channels of others than the session's signed family
    bool one_moment; // after contents_walk: see cut.h
    bool agreed;     // after it: false if a node may know more of an optimistic keyspace
};

// Of the keyspace or channel `name`, or of all for NULL. To be released in any case.
WARN_UNUSED enum err contents_find(struct contents *contents, struct session *session,
                                   const char *name, struct errmsg *detail);
void contents_release(struct contents *contents);

// What an entry adds to the digest. The value of what is signed is written otherwise in each
// cluster, and its key says all.
struct hash128 content_entry_hash(bool is_signed, const struct snapshot_entry *entry);

// The digest of contents as text: equal for equal contents, in any cluster.
enum { CONTENT_DIGEST_BYTES = 33 };
void content_digest_text(const struct content *content, char text[CONTENT_DIGEST_BYTES]);

// Called for each key, after it was added to the digest; `visit` may be NULL. `left` counts the
// slots that are to be read yet, as far as that is known. An error ends it.
typedef enum err contents_visit(void *context, size_t item, const struct snapshot_entry *entry,
                                uint64_t left, struct errmsg *detail);
WARN_UNUSED enum err contents_walk(struct contents *contents, struct session *session,
                                   contents_visit *visit, void *context, struct errmsg *detail);

#endif
