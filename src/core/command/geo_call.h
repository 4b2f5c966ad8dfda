// The arguments and replies that the geo commands have in common.
//
// As in call.h, a function that returns bool writes Redis' error reply before it returns false.
#ifndef BRUSIO_CORE_COMMAND_GEO_CALL_H
#define BRUSIO_CORE_COMMAND_GEO_CALL_H

#include "redis_format/geo.h"
#include "core/command/collection_call.h"

// Parses the longitude in argument `i` and the latitude that follows it.
bool call_geo_point(struct call *call, size_t i, struct geo_point *out);
bool call_geo_unit(struct call *call, size_t i, enum geo_unit *out);

// Writes an array of the longitude and the latitude.
void writer_geo_point(struct writer *out, struct geo_point point);
void writer_geo_distance(struct writer *out, uint64_t distance);

#endif
