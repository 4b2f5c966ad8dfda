// The HTTP routes for annotations, channels, Atom feeds and authors.
#ifndef BRUSIO_APP_ANNOTATIONS_HTTP_ANNOTATION_ROUTES_H
#define BRUSIO_APP_ANNOTATIONS_HTTP_ANNOTATION_ROUTES_H

#include "front/http/server/router.h"

extern const struct routes annotation_routes;

#endif
