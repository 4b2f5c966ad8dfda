// Interprets the entries of the node's change feed as changes to annotations.
#ifndef BRUSIO_APP_ANNOTATIONS_HTTP_ANNOTATION_CHANGE_H
#define BRUSIO_APP_ANNOTATIONS_HTTP_ANNOTATION_CHANGE_H

#include "app/annotations/http/annotation_target.h"
#include "core/gossip/control_record.h"
#include "core/gossip/feed.h"

// A change to an annotation or, if `is_name` is set, to an author's display name.
struct annotation_change {
    bool is_name;
    // The kind of change if it concerns a published name, a hidden note, a ban or a channel's
    // deletion: CONTROL_NAME, CONTROL_HIDE, CONTROL_BAN or CONTROL_DELETION. Otherwise
    // CONTROL_NONE. For a ban, only the author in `id` is set. For a deletion, `id` is not set.
    enum control_kind control;
    uint32_t family;
    struct annotation_channel channel;
    struct annotation_id id;
};

// Decodes an entry of the node's change feed into `out`. Returns false if the change concerns
// neither an annotation, nor an author name, nor the visibility of annotations.
bool annotation_change_take(const struct host *host, const struct feed_change *change,
                            struct annotation_change *out);

// If the change alters which people or devices may access a channel, returns that channel's name.
// Otherwise returns NULL. The name is valid until control returns to the event loop.
const char *annotation_change_of_access(const struct host *host, const struct feed_change *change);

// Returns a request that reads the changed annotation. The request points into `key`, which this
// function initializes and the caller must release.
struct request annotation_change_read(const struct annotation_change *change, struct buf *key);

#endif
