// A proof of authorship that accompanies an annotation to another cluster.
//
// The author's signature covers the operation that wrote the annotation and the id of its space,
// which depends on the cluster. A proof therefore contains both:
//
//     space      8 bytes, big-endian
//     operation  a put, as operation_encode writes it: header, author, signature and value
//
// annotation_proof_read accepts any bytes and does not verify the signature. Only
// annotation_proof_is_good does that.
#ifndef BRUSIO_APP_ANNOTATIONS_ANNOTATION_PROOF_H
#define BRUSIO_APP_ANNOTATIONS_ANNOTATION_PROOF_H

#include "app/annotations/annotation_id.h"

struct annotation_proof {
    uint64_t space;          // the space in which the annotation was written
    struct annotation_id id; // its id in that space
    struct slice value;      // borrowed; decode it with annotation_decode
};

// Returns ERR_INVALID unless `bytes` is a put under a key that belongs to the operation's author.
WARN_UNUSED enum err annotation_proof_read(struct slice bytes, struct annotation_proof *out);

// Returns true if the author signed this value under this id. Takes about 0.2 ms.
bool annotation_proof_is_good(struct slice bytes);

#endif
