#include "core/command/geo_call.h"

enum { DISTANCE_DECIMALS = 4, QUOTED_DECIMALS = 6 };

bool call_geo_point(struct call *call, size_t i, struct geo_point *out)
{
    char memory[2][GEO_NUMBER_BYTES_MAX];
    if (!score_parse(call_argument(call, i), &out->longitude) ||
        !score_parse(call_argument(call, i + 1), &out->latitude))
        return call_error(call, "value is not a valid float");
    if (geo_is_valid(*out))
        return true;
    struct slice longitude = geo_format(out->longitude, QUOTED_DECIMALS, memory[0]);
    struct slice latitude = geo_format(out->latitude, QUOTED_DECIMALS, memory[1]);
    writer_error(call->out, "ERR invalid longitude,latitude pair %.*s,%.*s", (int)longitude.length,
                 (const char *)longitude.bytes, (int)latitude.length, (const char *)latitude.bytes);
    return false;
}

bool call_geo_unit(struct call *call, size_t i, enum geo_unit *out)
{
    static const char *const names[] = {
        [GEO_METERS] = "m", [GEO_KILOMETERS] = "km", [GEO_FEET] = "ft", [GEO_MILES] = "mi"};
    for (*out = GEO_METERS; *out <= GEO_MILES; (*out)++)
        if (call_is(call, i, names[*out]))
            return true;
    return call_error(call, "unsupported unit provided. please use M, KM, FT, MI");
}

void writer_geo_point(struct writer *out, struct geo_point point)
{
    char memory[GEO_NUMBER_BYTES_MAX];
    writer_array(out, 2);
    writer_double(out, geo_format_coordinate(point.longitude, memory));
    writer_double(out, geo_format_coordinate(point.latitude, memory));
}

void writer_geo_distance(struct writer *out, uint64_t distance)
{
    char memory[GEO_NUMBER_BYTES_MAX];
    writer_bytes(out, geo_format(distance, DISTANCE_DECIMALS, memory));
}
