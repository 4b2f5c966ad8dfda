// tests/process/test_redis_differential.py compares the geo commands with those of Redis.
#include "command_test.h"

#include "redis_format/geo.h"
#include "base/random.h"

#define SICILY "geoadd g 13.361389 38.115556 Palermo 15.087269 37.502669 Catania"

COMMAND_TEST(test_geo_commands__store_and_measure_positions)
{
    EXPECT(SICILY, ":2");
    EXPECT("zscore g Palermo", "3479099956230698");
    EXPECT("geodist g Palermo Catania km", "166.2742");
    EXPECT("geohash g Palermo nowhere", "[sqc8b49rny0, nil]");
    EXPECT("geopos g Palermo", "[[13.36138933897018433, 38.11555639549629859]]");
    EXPECT("geoadd g 1 1 fine 0 86 polar",
           "-ERR invalid longitude,latitude pair 0.000000,86.000000");
    EXPECT("zcard g", ":2");
}

COMMAND_TEST(test_geo_commands__search_circles_and_boxes)
{
    EXPECT(SICILY, ":2");
    EXPECT("geosearch g fromlonlat 15 37 byradius 200 km desc withdist",
           "[[Palermo, 190.4424], [Catania, 56.4413]]");
    EXPECT("geosearch g frommember Catania bybox 400 100 km", "[Catania]");
    EXPECT("geosearch g fromlonlat 15 37 byradius inf km count 1 any", "[Palermo]");
    EXPECT("georadiusbymember g Catania 1 m storedist g", ":1");
    EXPECT("zrange g 0 -1 withscores", "[Catania, 0]");
}

static uint64_t draw(struct rng *rng, double least, double most)
{
    return score_of_double(least + (most - least) * (double)rng_below(rng, 1u << 30) / (1u << 30));
}

// Points and areas near the poles and the date line are the difficult ones.
static struct geo_point draw_point(struct rng *rng, bool is_polar)
{
    double west = rng_below(rng, 2) == 0 ? -180 : 150;
    return (struct geo_point){draw(rng, west, west + 30), draw(rng, is_polar ? 70 : -85, 85)};
}

TEST(test_geo_commands__the_ranges_of_an_area_hold_each_of_its_points_once)
{
    struct rng rng;
    unsigned found = 0;
    rng_init(&rng, 1);
    for (int i = 0; i < 3000; i++) {
        double most = i % 5 == 0 ? 30000 : 1500;
        struct geo_area area = {draw_point(&rng, i % 2), GEO_KILOMETERS,      i % 3 == 0,
                                draw(&rng, 0, most),     draw(&rng, 0, most), draw(&rng, 0, most)};
        struct geo_range ranges[GEO_RANGES_MAX];
        size_t count = geo_area_ranges(&area, ranges);
        for (int k = 0; k < 30; k++) {
            uint64_t score = geo_encode(draw_point(&rng, i % 2));
            uint64_t distance;
            unsigned holders = 0;
            if (!geo_area_contains(&area, geo_decode(score), &distance))
                continue;
            for (size_t r = 0; r < count; r++)
                holders += score >= ranges[r].first && score < ranges[r].end;
            assert_int_equal(holders, 1);
            found++;
        }
    }
    assert_true(found > 10000);
}
