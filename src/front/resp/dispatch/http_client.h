// Runs the commands of an HTTP request as a client whose socket is a pair of buffers. They thus
// share the command table, the permission checks and the statistics with all other clients.
//
// The client is already authenticated, and ends with its last reply. Its commands never block.
#ifndef BRUSIO_FRONT_RESP_DISPATCH_HTTP_CLIENT_H
#define BRUSIO_FRONT_RESP_DISPATCH_HTTP_CLIENT_H

#include "front/entry/redis_call.h"
#include "front/resp/connection/resp.h"

// See redis_call_start.
WARN_UNUSED enum err http_client_open(struct resp *resp, struct redis_call *call,
                                      struct errmsg *problem);

#endif
