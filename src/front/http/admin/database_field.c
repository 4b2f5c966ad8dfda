#include "front/http/admin/database_field.h"

#include "json/members.h"
#include "model/database.h"

#include <inttypes.h>

void database_field_put(json_t *object, struct database_number number)
{
    members_put(object, DATABASE_FIELD, number.is_set ? json_integer(number.value) : json_null());
}

static bool can_have_number(const struct cluster_map *map, const struct change *change)
{
    if (change->kind == CHANGE_DATABASE)
        return change->keyspace != 0 && database_is_possible(map, change->keyspace);
    return !change->optimistic.is_family;
}

bool database_field_take(struct exchange *exchange, const json_t *fields,
                         const struct cluster_map *map, struct change *change)
{
    struct errmsg problem;
    int64_t number = 0;
    uint32_t holder = 0;
    if (!members_have(fields, DATABASE_FIELD))
        return true;
    if (members_integer(fields, DATABASE_FIELD, 1, DATABASE_NUMBER_MAX, &number, &problem) !=
        ERR_OK) {
        exchange_fail(exchange, 400, "invalid", "%s", problem.text);
        return false;
    }
    if (!can_have_number(map, change)) {
        exchange_fail(exchange, 400, "invalid",
                      "cannot set the database number of \"%s\": \"default\" is always database "
                      "0, and a family has no number",
                      change->name);
        return false;
    }
    if (database_keyspace(map, (uint32_t)number, &holder) &&
        (change->kind != CHANGE_DATABASE || holder != change->keyspace)) {
        exchange_fail(exchange, 409, "exists",
                      "database %" PRId64 " is already the keyspace \"%s\"; choose another number",
                      number, cluster_map_keyspace_name(map, holder));
        return false;
    }
    change->database = (struct database_number){.is_set = true, .value = (uint32_t)number};
    return true;
}

// A restore has chosen the ID. Command lines below LEVEL_0_8 take an ID below DATABASES_DEFAULT for
// the database number, and would import into the wrong keyspace if the two differed.
uint32_t database_field_least_id(const struct cluster_map *map, const struct change *change)
{
    uint32_t number = change->database.value;
    if (change->optimistic.is_family || lineage_is_restoring(&map->lineage))
        return 0;
    bool follows_name =
        change->kind == CHANGE_KEYSPACE_CREATE || cluster_map_speaks(map, LEVEL_0_8);
    if (!change->database.is_set &&
        !(follows_name && database_number_of_name(map, change->name, &number)))
        return DATABASE_NAMED_FIRST;
    return number == map->next_keyspace_id ? 0 : DATABASES_DEFAULT;
}
