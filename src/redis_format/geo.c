#include "redis_format/geo.h"

#include "base/check.h"

#include <math.h>
#include <stdio.h>

#define LONGITUDE_MAX 180.0
#define LATITUDE_MAX 85.05112878
#define STANDARD_LATITUDE_MAX 90.0
#define EARTH_RADIUS_METERS 6372797.560856
#define HALF_EQUATOR_METERS 20037726.37
#define RADIANS_PER_DEGREE (M_PI / 180.0)

enum { BITS_MAX = 26, COORDINATE_DECIMALS = 17 };

static const double meters_per_unit[] = {
    [GEO_METERS] = 1, [GEO_KILOMETERS] = 1000, [GEO_FEET] = 0.3048, [GEO_MILES] = 1609.34};

struct position {
    double longitude;
    double latitude;
};

// One cell of the grid that has 2^bits columns and rows.
struct cell {
    uint32_t column;
    uint32_t row;
    int bits;
};

struct bounds {
    double west;
    double east;
    double south;
    double north;
};

static struct position position_of(struct geo_point point)
{
    return (struct position){score_to_double(point.longitude), score_to_double(point.latitude)};
}

// --- cells

static uint32_t index_of(double degrees, double limit, int bits)
{
    return (uint32_t)ldexp((degrees + limit) / (2 * limit), bits);
}

// Returns the coordinate at which the column or row `index` starts.
static double edge_of(double index, double limit, int bits)
{
    return -limit + ldexp(index, -bits) * (2 * limit);
}

static struct cell cell_at(struct position position, double latitude_max, int bits)
{
    return (struct cell){index_of(position.longitude, LONGITUDE_MAX, bits),
                         index_of(position.latitude, latitude_max, bits), bits};
}

static struct bounds bounds_of(struct cell cell)
{
    return (struct bounds){.west = edge_of(cell.column, LONGITUDE_MAX, cell.bits),
                           .east = edge_of(cell.column + 1.0, LONGITUDE_MAX, cell.bits),
                           .south = edge_of(cell.row, LATITUDE_MAX, cell.bits),
                           .north = edge_of(cell.row + 1.0, LATITUDE_MAX, cell.bits)};
}

// The grid wraps around at its edges.
static struct cell neighbor_of(struct cell cell, int east, int north)
{
    uint32_t mask = (UINT32_C(1) << cell.bits) - 1;
    return (struct cell){(cell.column + (uint32_t)east) & mask, (cell.row + (uint32_t)north) & mask,
                         cell.bits};
}

// Moves bit n to position 2n.
static uint64_t spread(uint32_t half)
{
    uint64_t bits = half;
    bits = (bits | bits << 16) & UINT64_C(0x0000ffff0000ffff);
    bits = (bits | bits << 8) & UINT64_C(0x00ff00ff00ff00ff);
    bits = (bits | bits << 4) & UINT64_C(0x0f0f0f0f0f0f0f0f);
    bits = (bits | bits << 2) & UINT64_C(0x3333333333333333);
    return (bits | bits << 1) & UINT64_C(0x5555555555555555);
}

// The inverse of spread. It ignores the odd bits.
static uint32_t gather(uint64_t bits)
{
    bits &= UINT64_C(0x5555555555555555);
    bits = (bits | bits >> 1) & UINT64_C(0x3333333333333333);
    bits = (bits | bits >> 2) & UINT64_C(0x0f0f0f0f0f0f0f0f);
    bits = (bits | bits >> 4) & UINT64_C(0x00ff00ff00ff00ff);
    bits = (bits | bits >> 8) & UINT64_C(0x0000ffff0000ffff);
    return (uint32_t)(bits | bits >> 16);
}

static uint64_t hash_of(struct cell cell)
{
    return spread(cell.column) << 1 | spread(cell.row);
}

// --- points

bool geo_is_valid(struct geo_point point)
{
    struct position position = position_of(point);
    return fabs(position.longitude) <= LONGITUDE_MAX && fabs(position.latitude) <= LATITUDE_MAX;
}

uint64_t geo_encode(struct geo_point point)
{
    CHECK(geo_is_valid(point));
    return score_of_double((double)hash_of(cell_at(position_of(point), LATITUDE_MAX, BITS_MAX)));
}

uint64_t geo_hash(uint64_t score)
{
    // ZADD can store any score. Convert those that are no geohash as Redis does on x86-64.
    double number = score_to_double(score);
    if (number >= 0)
        return number < 0x1p64 ? (uint64_t)number : 0;
    return (uint64_t)(number > -0x1p63 ? (int64_t)number : INT64_MIN);
}

struct geo_point geo_decode(uint64_t score)
{
    uint64_t hash = geo_hash(score);
    struct bounds cell = bounds_of((struct cell){gather(hash >> 1), gather(hash), BITS_MAX});
    return (struct geo_point){score_of_double(fmin((cell.west + cell.east) / 2, LONGITUDE_MAX)),
                              score_of_double(fmin((cell.south + cell.north) / 2, LATITUDE_MAX))};
}

void geo_hash_text(uint64_t score, char out[GEO_HASH_TEXT_BYTES])
{
    static const char alphabet[] = "0123456789bcdefghjkmnpqrstuvwxyz";
    struct position position = position_of(geo_decode(score));
    uint64_t hash = hash_of(cell_at(position, STANDARD_LATITUDE_MAX, BITS_MAX));
    for (int i = 0; i < GEO_HASH_TEXT_BYTES - 1; i++)
        out[i] = alphabet[hash >> (2 * BITS_MAX - 5 * (i + 1)) & 31];
    out[GEO_HASH_TEXT_BYTES - 1] = '0'; // 52 bits do not fill the last character
}

// --- distances

static double meters_north(struct position from, struct position to)
{
    return EARTH_RADIUS_METERS *
           fabs(to.latitude * RADIANS_PER_DEGREE - from.latitude * RADIANS_PER_DEGREE);
}

// The haversine formula.
static double meters_between(struct position from, struct position to)
{
    double v = sin((to.longitude * RADIANS_PER_DEGREE - from.longitude * RADIANS_PER_DEGREE) / 2);
    if (fpclassify(v) == FP_ZERO)
        return meters_north(from, to);
    double from_latitude = from.latitude * RADIANS_PER_DEGREE;
    double to_latitude = to.latitude * RADIANS_PER_DEGREE;
    double u = sin((to_latitude - from_latitude) / 2);
    double haversine = u * u + cos(from_latitude) * cos(to_latitude) * v * v;
    return 2 * EARTH_RADIUS_METERS * asin(sqrt(fmin(haversine, 1)));
}

uint64_t geo_distance(struct geo_point from, struct geo_point to, enum geo_unit unit)
{
    return score_of_double(meters_between(position_of(from), position_of(to)) /
                           meters_per_unit[unit]);
}

// --- areas

// Returns how far the area reaches from its center, along the side of a box with this length.
static double reach_meters(const struct geo_area *area, uint64_t side)
{
    double reach = area->is_box ? score_to_double(side) / 2 : score_to_double(area->radius);
    return reach * meters_per_unit[area->unit];
}

bool geo_area_contains(const struct geo_area *area, struct geo_point point, uint64_t *distance)
{
    struct position center = position_of(area->center);
    struct position position = position_of(point);
    struct position level = {center.longitude, position.latitude};
    if (area->is_box && (meters_north(position, center) > reach_meters(area, area->height) ||
                         meters_between(position, level) > reach_meters(area, area->width)))
        return false;
    double meters = meters_between(center, position);
    *distance = score_of_double(meters / meters_per_unit[area->unit]);
    return area->is_box || meters <= reach_meters(area, area->radius);
}

static struct bounds bounds_of_area(const struct geo_area *area)
{
    struct position center = position_of(area->center);
    double north = reach_meters(area, area->height) / EARTH_RADIUS_METERS / RADIANS_PER_DEGREE;
    // The area spans the most degrees of longitude at the edge that is nearest to a pole.
    double polar_edge = fmin(fabs(center.latitude) + north, STANDARD_LATITUDE_MAX);
    double east = reach_meters(area, area->width) / EARTH_RADIUS_METERS /
                  cos(polar_edge * RADIANS_PER_DEGREE) / RADIANS_PER_DEGREE;
    return (struct bounds){center.longitude - east, center.longitude + east,
                           center.latitude - north, center.latitude + north};
}

// Estimates the finest grid in which a cell and its eight neighbors cover the area.
static int estimate_bits(const struct geo_area *area)
{
    double latitude = fabs(score_to_double(area->center.latitude));
    double meters = reach_meters(area, area->width);
    int bits = -1 - (latitude > 66) - (latitude > 80);
    if (area->is_box)
        meters = hypot(meters, reach_meters(area, area->height));
    for (; meters < HALF_EQUATOR_METERS && bits < BITS_MAX; bits++)
        meters *= 2;
    return bits < 1 ? 1 : bits;
}

static bool neighbors_cover(struct cell cell, struct bounds wanted)
{
    struct bounds own = bounds_of(cell);
    double width = own.east - own.west;
    double height = own.north - own.south;
    return own.west - width <= wanted.west && own.east + width >= wanted.east &&
           own.south - height <= wanted.south && own.north + height >= wanted.north;
}

static size_t add_range(struct geo_range *ranges, size_t count, struct cell cell)
{
    int shift = 2 * (BITS_MAX - cell.bits);
    struct geo_range range = {score_of_double((double)(hash_of(cell) << shift)),
                              score_of_double((double)((hash_of(cell) + 1) << shift))};
    for (size_t i = 0; i < count; i++)
        if (ranges[i].first == range.first)
            return count;
    ranges[count] = range;
    return count + 1;
}

size_t geo_area_ranges(const struct geo_area *area, struct geo_range out[GEO_RANGES_MAX])
{
    // The steps to the east and north, in the order in which Redis returns unsorted results.
    static const int steps[GEO_RANGES_MAX][2] = {{0, 0}, {0, 1},  {0, -1}, {1, 0},  {-1, 0},
                                                 {1, 1}, {-1, 1}, {1, -1}, {-1, -1}};
    struct position center = position_of(area->center);
    struct bounds wanted = bounds_of_area(area);
    struct cell cell = cell_at(center, LATITUDE_MAX, estimate_bits(area));
    while (cell.bits > 1 && !neighbors_cover(cell, wanted))
        cell = cell_at(center, LATITUDE_MAX, cell.bits - 1);
    struct bounds own = bounds_of(cell);
    size_t count = 0;
    for (size_t i = 0; i < GEO_RANGES_MAX; i++) {
        int east = steps[i][0];
        int north = steps[i][1];
        bool is_outside =
            (east < 0 && own.west < wanted.west) || (east > 0 && own.east > wanted.east) ||
            (north < 0 && own.south < wanted.south) || (north > 0 && own.north > wanted.north);
        if (!is_outside)
            count = add_range(out, count, neighbor_of(cell, east, north));
    }
    return count;
}

// --- text

struct slice geo_format(uint64_t number, int decimals, char memory[GEO_NUMBER_BYTES_MAX])
{
    int length = snprintf(memory, GEO_NUMBER_BYTES_MAX, "%.*f", decimals, score_to_double(number));
    CHECK(length > 0 && length < GEO_NUMBER_BYTES_MAX);
    return slice_of(memory, (size_t)length);
}

struct slice geo_format_coordinate(uint64_t degrees, char memory[GEO_NUMBER_BYTES_MAX])
{
    struct slice text = geo_format(degrees, COORDINATE_DECIMALS, memory);
    while (memory[text.length - 1] == '0')
        text.length--;
    text.length -= memory[text.length - 1] == '.';
    return text;
}
