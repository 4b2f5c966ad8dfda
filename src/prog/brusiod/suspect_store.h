// A data store is suspect after a power loss, because it may lack acknowledged writes (rule 28).
#ifndef BRUSIO_PROG_BRUSIOD_SUSPECT_STORE_H
#define BRUSIO_PROG_BRUSIOD_SUSPECT_STORE_H

#include "host/host.h"
#include "store/engine/store_logged.h"

// Clears the store's suspect flag, and warns if some slots now rely on its data. Call it once a
// cluster map names this process, because that map has decided which of its slots stay in sync.
void suspect_store_accept(struct store_logged *data, const struct host *host, bool is_rebuilt);

#endif
