#include "model/database.h"

#include "base/number.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

void database_keyspace_name(uint32_t number, char out[KEYSPACE_NAME_BYTES_MAX + 1])
{
    snprintf(out, KEYSPACE_NAME_BYTES_MAX + 1, "db%" PRIu32, number);
}

bool database_parse_name(const char *name, uint32_t *number)
{
    uint64_t parsed = 0;
    if (strncmp(name, "db", 2) != 0 || name[2] == '0' ||
        !number_parse(name + 2, 1, DATABASE_NAMED_FIRST - 1, &parsed))
        return false;
    *number = (uint32_t)parsed;
    return true;
}

bool database_keyspace(const struct cluster_map *map, uint32_t number, uint32_t *id)
{
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        const struct keyspace *strong = &map->keyspaces[i].keyspace;
        if (strong->database.is_set && strong->database.value == number) {
            *id = strong->id;
            return true;
        }
    }
    for (unsigned i = 0; i < map->optimistic_count; i++) {
        const struct optimistic_keyspace *optimistic = &map->optimistic[i];
        if (optimistic->database.is_set && optimistic->database.value == number) {
            *id = optimistic->id;
            return true;
        }
    }
    return false;
}

bool database_number(const struct cluster_map *map, uint32_t id, uint32_t *number)
{
    const struct map_keyspace *strong = cluster_map_keyspace(map, id);
    const struct optimistic_keyspace *optimistic =
        strong == NULL ? cluster_map_optimistic(map, id) : NULL;
    if (strong == NULL && optimistic == NULL)
        return false;
    struct database_number found =
        strong != NULL ? strong->keyspace.database : optimistic->database;
    *number = found.value;
    return found.is_set;
}

static int compare_database_entries(const void *a, const void *b)
{
    uint32_t left = ((const struct database_entry *)a)->number;
    uint32_t right = ((const struct database_entry *)b)->number;
    return (left > right) - (left < right);
}

static void list_database(struct database_list *list, struct database_number number, uint32_t id)
{
    if (number.is_set)
        list->entries[list->count++] = (struct database_entry){number.value, id};
}

void database_list(const struct cluster_map *map, struct database_list *out)
{
    out->count = 0;
    for (unsigned i = 0; i < map->keyspace_count; i++)
        list_database(out, map->keyspaces[i].keyspace.database, map->keyspaces[i].keyspace.id);
    for (unsigned i = 0; i < map->optimistic_count; i++)
        list_database(out, map->optimistic[i].database, map->optimistic[i].id);
    qsort(out->entries, out->count, sizeof *out->entries, compare_database_entries);
}

uint32_t database_count(const struct cluster_map *map)
{
    struct database_list list;
    database_list(map, &list);
    uint32_t highest = list.count > 0 ? list.entries[list.count - 1].number : 0;
    return highest < DATABASES_DEFAULT ? DATABASES_DEFAULT : highest + 1;
}

bool database_numbers_are_unique(const struct cluster_map *map)
{
    struct database_list list;
    database_list(map, &list);
    for (unsigned i = 1; i < list.count; i++)
        if (list.entries[i].number == list.entries[i - 1].number)
            return false;
    return true;
}

bool database_is_possible(const struct cluster_map *map, uint32_t id)
{
    const struct map_keyspace *strong = cluster_map_keyspace(map, id);
    if (strong != NULL)
        return !keyspace_is_reserved(strong->keyspace.name);
    const struct optimistic_keyspace *optimistic = cluster_map_optimistic(map, id);
    return optimistic != NULL && !optimistic->is_family;
}

void database_set_number(struct cluster_map *map, uint32_t id, uint32_t number)
{
    const struct database_number database = {.is_set = true, .value = number};
    for (unsigned i = 0; i < map->keyspace_count; i++)
        if (map->keyspaces[i].keyspace.id == id)
            map->keyspaces[i].keyspace.database = database;
    for (unsigned i = 0; i < map->optimistic_count; i++)
        if (map->optimistic[i].id == id)
            map->optimistic[i].database = database;
}

bool database_number_of_name(const struct cluster_map *map, const char *name, uint32_t *number)
{
    uint32_t holder = 0;
    return database_parse_name(name, number) && !database_keyspace(map, *number, &holder) &&
           (*number < DATABASES_DEFAULT || cluster_map_speaks(map, LEVEL_0_8));
}

uint32_t database_default_number(const struct cluster_map *map, const char *name, uint32_t id)
{
    uint32_t number = 0;
    uint32_t holder = 0;
    if (database_number_of_name(map, name, &number))
        return number;
    number = id <= DATABASE_NUMBER_MAX - DATABASES_MAX ? id : DATABASE_NAMED_FIRST;
    while (database_keyspace(map, number, &holder))
        number = number < DATABASE_NAMED_FIRST ? DATABASE_NAMED_FIRST : number + 1;
    return number;
}

bool database_derives_from_name(const char *name, uint32_t id, uint32_t *number)
{
    return id >= DATABASES_DEFAULT && database_parse_name(name, number) &&
           *number < DATABASES_DEFAULT;
}

static struct database_number number_from_id(const struct cluster_map *map, uint32_t id)
{
    bool is_set = id <= DATABASE_NUMBER_MAX && database_is_possible(map, id);
    return (struct database_number){.is_set = is_set, .value = is_set ? id : 0};
}

void database_derive_numbers(struct cluster_map *map)
{
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        struct keyspace *strong = &map->keyspaces[i].keyspace;
        uint32_t number = 0;
        if (database_derives_from_name(strong->name, strong->id, &number) &&
            !database_is_possible(map, number))
            strong->database = (struct database_number){.is_set = true, .value = number};
        else
            strong->database = number_from_id(map, strong->id);
    }
    for (unsigned i = 0; i < map->optimistic_count; i++)
        map->optimistic[i].database = number_from_id(map, map->optimistic[i].id);
}
