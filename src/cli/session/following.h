// Following a stream of events that a node tells: a connection that is lost is made again, and goes
// on where it was.
#ifndef BRUSIO_CLI_SESSION_FOLLOWING_H
#define BRUSIO_CLI_SESSION_FOLLOWING_H

#include "cli/client/event_stream.h"
#include "cli/session/session.h"

// Hands each event of `path` to `told`, until the reader of standard output has enough, or nobody
// can be followed any more: then it gives the last error.
WARN_UNUSED enum err following_run(struct session *session, const char *path, event_told *told,
                                   void *context, struct errmsg *detail);

#endif
