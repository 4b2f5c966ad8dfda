#include "front/http/admin/option_fields.h"

#include "front/http/server/node_json.h"
#include "json/members.h"

void option_fields_put(json_t *object, const struct keyspace_options *options)
{
    const char *zone = options->preferred_zone;
    members_put_number(object, "size_limit_bytes", options->size_limit_bytes);
    members_put(object, "eviction", json_string(eviction_policy_names[options->eviction]));
    members_put(object, "pipeline_order",
                json_string(pipeline_order_names[options->pipeline_order]));
    members_put(object, "preferred_node", node_to_json(options->preferred_node));
    members_put(object, "preferred_zone", zone[0] != '\0' ? json_string(zone) : json_null());
    members_put(object, "key_index", json_boolean(!options->lacks_key_index));
    members_put(object, "pops", json_string(pop_mode_names[options->pops]));
}

// Returns the index of `value` in `names`, or `count` if it is not there.
static unsigned find_name(const json_t *value, const char *const *names, unsigned count)
{
    unsigned index = 0;
    while (index < count && !slice_equal(slice_of_json(value), slice_of_text(names[index])))
        index++;
    return index;
}

static bool parse_size_limit(const json_t *value, struct keyspace_options *out)
{
    out->size_limit_bytes = (uint64_t)json_integer_value(value);
    return json_is_integer(value) && out->size_limit_bytes <= SIZE_LIMIT_BYTES_MAX;
}

static bool parse_eviction(const json_t *value, struct keyspace_options *out)
{
    out->eviction =
        (enum eviction_policy)find_name(value, eviction_policy_names, EVICTION_POLICY_COUNT);
    return out->eviction < EVICTION_POLICY_COUNT;
}

static bool parse_pipeline_order(const json_t *value, struct keyspace_options *out)
{
    out->pipeline_order =
        (enum pipeline_order)find_name(value, pipeline_order_names, PIPELINE_ORDER_COUNT);
    return out->pipeline_order < PIPELINE_ORDER_COUNT;
}

static bool parse_preferred_node(const json_t *value, struct keyspace_options *out)
{
    json_int_t id = json_integer_value(value);
    out->preferred_node = (node_id)id;
    return json_is_null(value) || (json_is_integer(value) && id >= 0 && id <= NODES_MAX);
}

static bool parse_preferred_zone(const json_t *value, struct keyspace_options *out)
{
    return json_is_null(value) ||
           (json_is_string(value) && zone_copy(out->preferred_zone, slice_of_json(value)));
}

static bool parse_key_index(const json_t *value, struct keyspace_options *out)
{
    out->lacks_key_index = json_is_false(value);
    return json_is_boolean(value);
}

static bool parse_pops(const json_t *value, struct keyspace_options *out)
{
    out->pops = (enum pop_mode)find_name(value, pop_mode_names, POP_MODE_COUNT);
    return out->pops < POP_MODE_COUNT;
}

static const struct option_field {
    const char *name;
    enum keyspace_option bit;
    bool (*parse)(const json_t *value, struct keyspace_options *out);
    const char *expected;
} option_fields[] = {
    {"size_limit_bytes", SETS_SIZE_LIMIT, parse_size_limit,
     "a number of bytes up to 512 TiB, or 0 for no limit"},
    {"eviction", SETS_EVICTION, parse_eviction,
     "\"noeviction\", \"allkeys-lru\", \"volatile-lru\", \"allkeys-lfu\", \"volatile-lfu\", "
     "\"allkeys-random\", \"volatile-random\" or \"volatile-ttl\""},
    {"pipeline_order", SETS_PIPELINE_ORDER, parse_pipeline_order, "\"connection\" or \"slot\""},
    {"preferred_node", SETS_PREFERRED_NODE, parse_preferred_node, "a node's number, or null"},
    {"preferred_zone", SETS_PREFERRED_ZONE, parse_preferred_zone,
     "a zone's name (up to 63 letters, digits, '.', '_' and '-'), or null"},
    {"key_index", SETS_KEY_INDEX, parse_key_index, "true or false"},
    {"pops", SETS_POPS, parse_pops, "\"once\" or \"redeliver\""},
};

bool option_fields_take(struct exchange *exchange, const json_t *fields,
                        const struct cluster_map *map, struct change *change)
{
    for (size_t i = 0; i < sizeof option_fields / sizeof *option_fields; i++) {
        const struct option_field *field = &option_fields[i];
        const json_t *value = json_object_get(fields, field->name);
        if (value == NULL)
            continue;
        if (!field->parse(value, &change->options)) {
            exchange_fail(exchange, 400, "invalid", "the field \"%s\" must be %s", field->name,
                          field->expected);
            return false;
        }
        change->sets_options |= field->bit;
    }
    node_id preferred = change->options.preferred_node;
    if (preferred == NODE_NONE || cluster_map_node(map, preferred) != NULL)
        return true;
    exchange_fail(exchange, 400, "invalid",
                  "cannot prefer node %u: it is not a member of the cluster", preferred);
    return false;
}
