// A set of Lua function libraries, as a JSON object that maps each name to the code.
//
// The functions are safe on any bytes.
#ifndef BRUSIO_CLI_KEYFILE_LIBRARIES_H
#define BRUSIO_CLI_KEYFILE_LIBRARIES_H

#include "redis_format/rdb.h"

#include <jansson.h>

// Adds or replaces a library. Its name is in the first line of the code.
void libraries_add(json_t *libraries, struct slice code);

// Adds the library that follows the type RDB_FUNCTION_LIBRARY.
void libraries_read(json_t *libraries, struct rdb_reader *reader);

// Adds the libraries in a reply to FUNCTION DUMP. Returns false if it is malformed.
WARN_UNUSED bool libraries_add_dump(json_t *libraries, struct slice payload);

#endif
