// The first byte of a REQUEST_RUN says what its value holds. A program of Redis commands
// (program.h) starts with its RESP version, so 2 and 3 are taken.
#ifndef BRUSIO_CORE_COMMAND_MARKERS_H
#define BRUSIO_CORE_COMMAND_MARKERS_H

#include "model/request.h"

enum run_marker {
    MARKER_LOAD = 0,            // load.h
    MARKER_LONG_KEY = 1,        // long_key.h
    MARKER_CONDITIONAL = 4,     // conditional.h
    MARKER_COLLECTION_PAGE = 5, // collection_page.h
    MARKER_ENTRY_PAGE = 6       // entry_page.h
};

static inline bool request_has_marker(const struct request *request, enum run_marker marker)
{
    return request->kind == REQUEST_RUN && request->value.length > 0 &&
           request->value.bytes[0] == marker;
}

#endif
