// Two-way synchronization between a channel's notes and aMule's comments.
//
// Each shared file's comment and rating are kept equal to those of the user's most recently changed
// note on that file in the channel, excluding replies. A change on one side is copied to the other.
// If both sides changed, the note wins and aMule's value is reported. An edit wins over a deletion.
//
// A second run changes nothing. A note that is too long for aMule is truncated only in aMule
// (opinion.h). If one side had several comments or ratings and loses all of them at once, they are
// restored from the other side.
//
// Other people's notes are reported but not written to aMule, which has no place for them.
#ifndef BRUSIO_APP_ANNOTATIONS_CLI_MULE_SYNC_H
#define BRUSIO_APP_ANNOTATIONS_CLI_MULE_SYNC_H

#include "app/annotations/cli/mule.h"
#include "app/annotations/cli/mule_memory.h"

struct mule_sync {
    struct client *client; // connection to the node; not owned
    const char *channel;   // name of the synchronized channel; not owned
    struct mule mule;      // the open connection to aMule
    struct mule_memory memory;
    char *author;    // the node's author id
    json_t *server;  // the node's channel list at the last run, to detect changes
    json_t *files;   // aMule's files (mule_files.h)
    json_t *threads; // maps a key of `files` to the notes on that file, if it has any
    // The changes that synchronization has made since the caller last cleared this array. Each has
    // the members "file" (identity), "done" ("to_amule", "from_amule", "both_changed" or
    // "refused"), "amule" and "note" (each side's comment and rating), and for a refusal "reason".
    json_t *events;
};

// Fetches the node's author id, loads the saved result of the last synchronization and connects to
// aMule. Release `sync` even on failure.
WARN_UNUSED enum err mule_sync_begin(struct mule_sync *sync, struct client *client,
                                     const char *channel, const struct mule_place *place,
                                     struct errmsg *detail);
void mule_sync_release(struct mule_sync *sync);

// Synchronizes aMule and the channel once. Sets `news` to false if neither has changed since the
// last run. Returns ERR_RETRY if interrupted; changes that were already made are kept.
WARN_UNUSED enum err mule_sync_run(struct mule_sync *sync, bool *news, struct errmsg *detail);

#endif
