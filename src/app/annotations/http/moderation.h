// The read filter for bans and hidden notes (rule R20).
#ifndef BRUSIO_APP_ANNOTATIONS_HTTP_MODERATION_H
#define BRUSIO_APP_ANNOTATIONS_HTTP_MODERATION_H

#include "app/annotations/annotation_id.h"
#include "host/host.h"

// Returns whether readers must not see the note with this key, whose shown version is `winner`. A
// note that was restored from another cluster is also judged by its original id.
bool moderation_hides(const struct host *host, struct slice channel, struct slice key,
                      const struct version_entry *winner);

// The same for the reply to a read of a note. Returns false if the read has failed.
bool moderation_hides_read(const struct host *host, struct slice channel,
                           const struct annotation_id *id, const struct reply *reply);

#endif
