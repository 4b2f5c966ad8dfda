// Positions on the Earth, as the geo commands of Redis store and search them.
//
// A position is stored as the score of a sorted set: a geohash of 52 bits, which interleaves the
// longitude and the latitude. Nearby positions therefore lie in a few ranges of scores. The
// constants and formulas are those of Redis, so that both servers store and find the same.
//
// The protocol code (src/core) uses no floating point, so every real number in this interface is
// encoded as a score (score.h).
#ifndef BRUSIO_REDIS_FORMAT_GEO_H
#define BRUSIO_REDIS_FORMAT_GEO_H

#include "base/score.h"

#define GEO_HASH_TEXT_BYTES 11
// Enough for any double with six decimal places.
#define GEO_NUMBER_BYTES_MAX 320
#define GEO_RANGES_MAX 9

// In degrees.
struct geo_point {
    uint64_t longitude;
    uint64_t latitude;
};

enum geo_unit { GEO_METERS, GEO_KILOMETERS, GEO_FEET, GEO_MILES };

// A circle or a box around a point. The lengths are in `unit`, and are not negative.
struct geo_area {
    struct geo_point center;
    enum geo_unit unit;
    bool is_box;
    uint64_t radius;
    uint64_t width;
    uint64_t height;
};

// The scores with first <= score < end.
struct geo_range {
    uint64_t first;
    uint64_t end;
};

// Returns whether the point is within the limits of the Web Mercator projection.
bool geo_is_valid(struct geo_point point);

// Returns the score that stores a valid point.
uint64_t geo_encode(struct geo_point point);
// Returns the center of the cell that a score stands for. Every score is accepted.
struct geo_point geo_decode(uint64_t score);

// Returns the geohash in a score as an integer.
uint64_t geo_hash(uint64_t score);
// Writes the standard geohash of a stored position. The text is not NUL-terminated.
void geo_hash_text(uint64_t score, char out[GEO_HASH_TEXT_BYTES]);

uint64_t geo_distance(struct geo_point from, struct geo_point to, enum geo_unit unit);

// Lists disjoint ranges that hold the scores of all positions in the area. Returns their number.
size_t geo_area_ranges(const struct geo_area *area, struct geo_range out[GEO_RANGES_MAX]);
// Returns whether the point is in the area. If so, sets its distance from the center.
bool geo_area_contains(const struct geo_area *area, struct geo_point point, uint64_t *distance);

// Formats a number with `decimals` decimal places. The result points into `memory`.
struct slice geo_format(uint64_t number, int decimals, char memory[GEO_NUMBER_BYTES_MAX]);
// Formats a coordinate with up to 17 decimal places, without trailing zeros.
struct slice geo_format_coordinate(uint64_t degrees, char memory[GEO_NUMBER_BYTES_MAX]);

#endif
