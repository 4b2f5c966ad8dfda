// A proof of authorship that is exported with an annotation, so that another cluster can verify who
// wrote it.
//
// The author's signature covers the operation that wrote the annotation and the channel's numeric
// id (`space`). That id differs between clusters, so a proof contains it in addition to the
// operation:
//
//     space      8 bytes, big-endian
//     operation  a put, as operation_encode writes it: header, author, signature and value
//
// annotation_proof_read accepts any bytes and does not verify the signature. Only
// annotation_proof_is_good verifies it.
#ifndef BRUSIO_APP_ANNOTATIONS_ANNOTATION_PROOF_H
#define BRUSIO_APP_ANNOTATIONS_ANNOTATION_PROOF_H

#include "app/annotations/annotation_id.h"
#include "core/causal/operation.h"

struct annotation_proof {
    uint64_t space;          // numeric id of the channel in which the annotation was written
    struct dot dot;          // the operation's id in that channel
    struct annotation_id id; // the annotation's id in the channel `space`
    struct slice value;      // the encoded annotation; points into the proof's bytes
};

// Appends the proof of a signed put.
void annotation_proof_append(struct buf *out, const struct operation *put);

// Decodes a proof of authorship. Returns ERR_INVALID unless it holds a put operation whose key is
// an annotation id of the operation's own author. Decode `out->value` with annotation_decode.
WARN_UNUSED enum err annotation_proof_read(struct slice bytes, struct annotation_proof *out);

// Returns true if the author's signature in a proof of authorship is valid for the annotation's id
// and value. Takes about 0.2 ms.
bool annotation_proof_is_good(struct slice bytes);

#endif
