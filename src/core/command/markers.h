// The first byte of a REQUEST_RUN's value identifies the kind of payload. The values 2 and 3 are
// reserved, because encoded Redis commands (program.h) start with their RESP version.
#ifndef BRUSIO_CORE_COMMAND_MARKERS_H
#define BRUSIO_CORE_COMMAND_MARKERS_H

#include "model/request.h"

enum run_marker {
    MARKER_LOAD = 0,            // restores one entry of a backup (load.h)
    MARKER_LONG_KEY = 1,        // a read, put or delete of a long key (long_key.h)
    MARKER_CONDITIONAL = 4,     // an if-then-else transaction (conditional.h)
    MARKER_COLLECTION_PAGE = 5, // reads one page of a collection (collection_page.h)
    MARKER_ENTRY_PAGE = 6       // reads one page of a key for an export (entry_page.h)
};

static inline bool request_has_marker(const struct request *request, enum run_marker marker)
{
    return request->kind == REQUEST_RUN && request->value.length > 0 &&
           request->value.bytes[0] == marker;
}

#endif
