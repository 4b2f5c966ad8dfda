#include "front/http/admin/placement_fields.h"

#include "json/members.h"

json_t *placement_fields_parse(struct exchange *exchange)
{
    json_t *fields = NULL;
    struct errmsg problem;
    if (fields_parse(buf_slice(&exchange->body), &fields, &problem) != ERR_OK)
        exchange_fail(exchange, 400, "invalid", "%s", problem.text);
    return fields;
}

bool placement_take_strategy(struct exchange *exchange, const json_t *fields, enum strategy *out)
{
    struct slice name;
    struct errmsg problem;
    if (members_text(fields, "strategy", &name, &problem) != ERR_OK)
        exchange_fail(exchange, 400, "invalid", "%s", problem.text);
    else if (strategy_parse(name, out) != ERR_OK)
        exchange_fail(exchange, 400, "invalid",
                      "unknown strategy: the field \"strategy\" must be full or consistent");
    else
        return true;
    return false;
}

bool placement_take_primaries(struct exchange *exchange, const json_t *fields,
                              struct change *change)
{
    struct slice name;
    struct errmsg problem;
    if (!members_have(fields, "primaries"))
        return true;
    change->sets_primaries = true;
    if (members_text(fields, "primaries", &name, &problem) != ERR_OK)
        exchange_fail(exchange, 400, "invalid", "%s", problem.text);
    else if (primaries_parse(name, &change->primaries) != ERR_OK)
        exchange_fail(exchange, 400, "invalid",
                      "the field \"primaries\" must be \"one\" or \"spread\"");
    else
        return true;
    return false;
}

static bool take_count(struct exchange *exchange, const json_t *fields, const char *name,
                       unsigned most, uint8_t *out)
{
    if (!members_have(fields, name))
        return true;
    int64_t value = 0;
    struct errmsg problem;
    if (members_integer(fields, name, 1, most, &value, &problem) != ERR_OK) {
        exchange_fail(exchange, 400, "invalid", "%s", problem.text);
        return false;
    }
    *out = (uint8_t)value;
    return true;
}

bool placement_take_factor(struct exchange *exchange, const json_t *fields,
                           const struct cluster_map *map, uint8_t *out)
{
    unsigned most =
        map->node_count > REPLICATION_FACTOR_DEFAULT ? map->node_count : REPLICATION_FACTOR_DEFAULT;
    return take_count(exchange, fields, "replication_factor", most, out);
}

bool placement_take_min_in_sync(struct exchange *exchange, const json_t *fields, unsigned most,
                                uint8_t *out)
{
    if (!slice_equal(members_slice(fields, "min_in_sync"), slice_of_text("auto")))
        return take_count(exchange, fields, "min_in_sync", most, out);
    *out = MIN_IN_SYNC_AUTO;
    return true;
}
