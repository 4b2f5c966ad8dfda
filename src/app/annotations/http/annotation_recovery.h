// Takes back an author's notes and deletions that the cluster has lost in a restore or a rollback.
//
// A client keeps the write of each note (annotation_write.h). If the cluster knows that write, it
// has not lost the note, and the client's copy is merely stale.
#ifndef BRUSIO_APP_ANNOTATIONS_HTTP_ANNOTATION_RECOVERY_H
#define BRUSIO_APP_ANNOTATIONS_HTTP_ANNOTATION_RECOVERY_H

#include "app/annotations/http/annotation_target.h"
#include "core/gossip/replica.h"

// Returns whether the note has a tombstone and no live version. `notes` may be NULL.
bool annotation_recovery_is_deleted(struct replica *notes, const struct annotation_id *id);

// Returns false and responds with 503 while a restore is still writing the channel's notes. Until
// it has finished, a missing note is not necessarily lost.
bool annotation_recovery_is_ready(struct exchange *exchange, struct slice channel);

// POST /v1/annotations/<id>/recover
void handle_annotation_recover(struct exchange *exchange);

#endif
