// The route table of the HTTP server. front/http/server/router.h states the invariants of routes.
#ifndef BRUSIO_FRONT_HTTP_ROUTES_H
#define BRUSIO_FRONT_HTTP_ROUTES_H

#include "front/http/server/router.h"

// The routes that every node serves. An application adds its own in http_server_config.
extern const struct routes server_routes;

// Finds the route for `path` in server_routes and in `added`, which may be NULL. Returns NULL if no
// route matches. Sets `rest` to the variable part of `path`, which lies between the route's fixed
// prefix and suffix.
const struct route *route_find(const struct routes *added, const char *path, struct slice *rest);

#endif
