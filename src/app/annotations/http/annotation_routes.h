// What the HTTP server of a node serves of annotations: their channels, and the authors that its
// user mutes.
#ifndef BRUSIO_APP_ANNOTATIONS_HTTP_ANNOTATION_ROUTES_H
#define BRUSIO_APP_ANNOTATIONS_HTTP_ANNOTATION_ROUTES_H

#include "front/http/server/router.h"

extern const struct routes annotation_routes;

#endif
