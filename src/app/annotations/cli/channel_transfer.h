// Downloads and uploads a channel one page at a time, so that memory use does not depend on the
// size of the channel. An item is an annotation in JSON-LD (annotation_jsonld.h).
#ifndef BRUSIO_APP_ANNOTATIONS_CLI_CHANNEL_TRANSFER_H
#define BRUSIO_APP_ANNOTATIONS_CLI_CHANNEL_TRANSFER_H

#include "cli/client/client.h"

// Callback for each downloaded annotation. `item` is valid only during the call. Returning an error
// stops the download.
typedef enum err channel_visit(void *context, json_t *item, struct errmsg *detail);

// Calls `visit` for every annotation in the channel. The annotations include their authors'
// signatures. Returns ERR_NOT_FOUND if the node does not have the channel.
WARN_UNUSED enum err channel_for_each(struct client *client, const char *channel,
                                      channel_visit *visit, void *context, struct errmsg *detail);

// Like channel_for_each, but includes the annotations that moderators have hidden, if the token may
// read them.
WARN_UNUSED enum err channel_for_each_stored(struct client *client, const char *channel,
                                             channel_visit *visit, void *context,
                                             struct errmsg *detail);

// The counters in the server's reply to an import.
enum channel_sum {
    CHANNEL_ITEMS,
    CHANNEL_CREATED,
    CHANNEL_REPLACED,
    CHANNEL_UNCHANGED,
    CHANNEL_FOREIGN,
    CHANNEL_UNPROVEN,
    CHANNEL_SUMS
};
extern const char *const channel_sum_names[CHANNEL_SUMS];

struct channel_upload {
    struct client *client; // connection to the node; not owned
    const char *channel;   // target channel, not owned; if NULL, each item names its own channel
    bool is_dry_run;
    // Returns a new reference to item `index`.
    json_t *(*item_at)(const void *items, size_t index);
    const void *items;
    size_t item_count;
    // Optional. Called for each uploaded annotation that the server skipped, with the server's
    // reason code.
    void (*on_skipped)(void *context, size_t index, const char *reason);
    void *context;
};

// Uploads the annotations and adds the counters of the server's import replies to `sums`.
WARN_UNUSED enum err channel_upload(const struct channel_upload *upload,
                                    long long sums[CHANNEL_SUMS], struct errmsg *detail);

// An `item_at` function for items in a JSON array.
json_t *channel_array_item(const void *array, size_t index);

// Like channel_upload, for a JSON array of items.
WARN_UNUSED enum err channel_send(struct client *client, const char *channel, const json_t *items,
                                  long long sums[CHANNEL_SUMS], struct errmsg *detail);

#endif
