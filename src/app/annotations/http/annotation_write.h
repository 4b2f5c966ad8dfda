// The *write* of a note: an opaque text that names the operation that wrote it.
//
// The note's author also gets the rest of the operation's header, with a message authentication
// code. From that and the note's content, a node rebuilds the identical operation after a restore
// or a rollback. It then merges with the copies and the later versions that peers bring back.
#ifndef BRUSIO_APP_ANNOTATIONS_HTTP_ANNOTATION_WRITE_H
#define BRUSIO_APP_ANNOTATIONS_HTTP_ANNOTATION_WRITE_H

#include "app/annotations/annotation.h"
#include "core/gossip/replica.h"
#include "front/http/server/exchange.h"

// Returns a new string with the write of the version that readers see. `author` is the caller.
json_t *annotation_write_of(const struct exchange *exchange, struct replica *notes,
                            const struct annotation_id *id, const struct signing_key *author);

// Returns false if `text` is not a write.
bool annotation_write_dot(struct slice text, struct dot *out);

// Completes and signs `operation`, whose space, key and value are set. Returns false unless the
// result is the operation from which the caller has received `text`.
bool annotation_write_rebuild(const struct exchange *exchange, struct slice text,
                              struct operation *operation);

#endif
