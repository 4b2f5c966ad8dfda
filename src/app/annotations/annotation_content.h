// A hash for testing whether two versions of an annotation have the same content.
#ifndef BRUSIO_APP_ANNOTATIONS_ANNOTATION_CONTENT_H
#define BRUSIO_APP_ANNOTATIONS_ANNOTATION_CONTENT_H

#include "app/annotations/annotation.h"

// Returns a hash of an annotation's link, text, tags, rating and reply parent. The id, the
// timestamps and the provenance (`via`, `proof`) do not affect it.
uint64_t annotation_content_hash(const struct annotation *annotation);

#endif
