// Hides annotations from readers if a moderator has hidden them or banned their author (rule R20).
#ifndef BRUSIO_APP_ANNOTATIONS_HTTP_MODERATION_H
#define BRUSIO_APP_ANNOTATIONS_HTTP_MODERATION_H

#include "app/annotations/annotation_id.h"
#include "host/host.h"

// Returns whether readers must not see the note with this key, because it is hidden or its author
// is banned. `winner` is the version that a read returns. A note that was restored from another
// cluster is also checked under its original ID.
bool moderation_hides(const struct host *host, struct slice channel, struct slice key,
                      const struct version_entry *winner);

// Like moderation_hides, for the note in the reply to a read. Returns false if the read has failed.
bool moderation_hides_read(const struct host *host, struct slice channel,
                           const struct annotation_id *id, const struct reply *reply);

#endif
