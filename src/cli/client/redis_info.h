// Parses the reply of a Redis server to INFO. It is safe on any bytes, and its results borrow from
// the reply.
#ifndef BRUSIO_CLI_CLIENT_REDIS_INFO_H
#define BRUSIO_CLI_CLIENT_REDIS_INFO_H

#include "base/slice.h"

// Finds the next line "PREFIXname:value", and removes everything up to its end from `info`.
bool redis_info_next(struct slice *info, const char *prefix, struct slice *name,
                     struct slice *value);

// Returns an empty slice if the field is missing.
struct slice redis_info_value(struct slice info, const char *name);
bool redis_info_is(struct slice info, const char *name, const char *value);

// Returns one part of a value such as "ip=10.0.0.1,port=6379", or an empty slice.
struct slice redis_info_part(struct slice value, const char *name);

#endif
