// The JSON fields of a strong keyspace's options (model/keyspace_options.h).
#ifndef BRUSIO_FRONT_HTTP_ADMIN_OPTION_FIELDS_H
#define BRUSIO_FRONT_HTTP_ADMIN_OPTION_FIELDS_H

#include "front/http/server/exchange.h"

#define OPTION_FIELD_NAMES                                                                         \
    "size_limit_bytes", "eviction", "pipeline_order", "preferred_node", "preferred_zone",          \
        "key_index", "pops"

void option_fields_put(json_t *object, const struct keyspace_options *options);

// Reads the options that `fields` contains into `change`. Answers the exchange and returns false if
// one is invalid.
bool option_fields_take(struct exchange *exchange, const json_t *fields,
                        const struct cluster_map *map, struct change *change);

#endif
