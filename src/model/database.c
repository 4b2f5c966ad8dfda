#include "model/database.h"

#include "base/check.h"

struct slice database_keyspace_name(uint32_t number)
{
    static const char *const names[DATABASES_BUILT_IN] = {
        KEYSPACE_DEFAULT, "db1",  "db2",  "db3",  "db4",  "db5", "db6", "db7", "db8", "db9",
        "db10",           "db11", "db12", "db13", "db14", "db15"};
    CHECK(number < DATABASES_BUILT_IN);
    return slice_of_text(names[number]);
}

static bool is_selectable(const struct cluster_map *map, uint32_t id)
{
    const struct map_keyspace *strong = cluster_map_keyspace(map, id);
    if (strong != NULL)
        return !keyspace_is_reserved(strong->keyspace.name);
    const struct optimistic_keyspace *optimistic = cluster_map_optimistic(map, id);
    return optimistic != NULL && !optimistic->is_family;
}

bool database_keyspace(const struct cluster_map *map, uint32_t number, uint32_t *id)
{
    *id = number;
    if (is_selectable(map, number))
        return true;
    if (number >= DATABASES_BUILT_IN)
        return false;
    const struct map_keyspace *named =
        cluster_map_keyspace_named(map, database_keyspace_name(number));
    if (named == NULL || named->keyspace.id < DATABASES_BUILT_IN)
        return false;
    *id = named->keyspace.id;
    return true;
}

bool database_number(const struct cluster_map *map, uint32_t id, uint32_t *number)
{
    const struct map_keyspace *strong = cluster_map_keyspace(map, id);
    *number = id;
    for (uint32_t i = 1; strong != NULL && id >= DATABASES_BUILT_IN && i < DATABASES_BUILT_IN; i++)
        if (slice_equal(slice_of_text(strong->keyspace.name), database_keyspace_name(i)) &&
            !is_selectable(map, i))
            *number = i;
    return is_selectable(map, id);
}

static uint32_t count_including(const struct cluster_map *map, uint32_t id, uint32_t count)
{
    uint32_t number = 0;
    return database_number(map, id, &number) && number >= count ? number + 1 : count;
}

uint32_t database_count(const struct cluster_map *map)
{
    uint32_t count = DATABASES_BUILT_IN;
    for (unsigned i = 0; i < map->keyspace_count; i++)
        count = count_including(map, map->keyspaces[i].keyspace.id, count);
    for (unsigned i = 0; i < map->optimistic_count; i++)
        count = count_including(map, map->optimistic[i].id, count);
    return count;
}
