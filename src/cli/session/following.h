// Follows a stream of Server-Sent Events. When the stream is lost, it reconnects, at another
// endpoint if necessary, and resumes from the last event id.
#ifndef BRUSIO_CLI_SESSION_FOLLOWING_H
#define BRUSIO_CLI_SESSION_FOLLOWING_H

#include "cli/client/event_stream.h"
#include "cli/session/session.h"

// Calls `handler` for each event of `path`, until standard output is closed. Warns on standard
// error while no endpoint serves the stream, and returns the last error if that lasts about 30
// seconds.
WARN_UNUSED enum err following_run(struct session *session, const char *path, event_told *handler,
                                   void *context, struct errmsg *detail);

#endif
