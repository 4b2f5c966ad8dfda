// Settings that were changed while the daemon runs.
//
// Promise: after SIGHUP all settings are read again. The token, the rates, the delay of repairs and
// the log's level count from then on; of others that changed the log says that they wait for a
// start. If anything is wrong with them, all stay as they were.
#ifndef BRUSIO_PROG_BRUSIOD_RELOAD_H
#define BRUSIO_PROG_BRUSIOD_RELOAD_H

#include "prog/brusiod/daemon_options.h"
#include "front/http/server.h"
#include "front/resp/server.h"

// `running` is what the daemon was started with; `redis` may be NULL.
void reload(const struct daemon_options *running, struct host *host, struct http_server *http,
            struct resp_server *redis);

#endif
