// The JSON field "database" of a keyspace: the number that Redis clients select (model/database.h).
#ifndef BRUSIO_FRONT_HTTP_ADMIN_DATABASE_FIELD_H
#define BRUSIO_FRONT_HTTP_ADMIN_DATABASE_FIELD_H

#include "front/http/server/exchange.h"

#define DATABASE_FIELD "database"

// Adds the field, which is null for a keyspace without a number.
void database_field_put(json_t *object, struct database_number number);

// Reads the field into `change`, if `fields` has it. `change` creates a keyspace, or is a
// CHANGE_DATABASE. Answers the exchange and returns false if the keyspace cannot have the number.
bool database_field_take(struct exchange *exchange, const json_t *fields,
                         const struct cluster_map *map, struct change *change);

// Returns the lowest ID that suits the keyspace that `change` creates.
uint32_t database_field_least_id(const struct cluster_map *map, const struct change *change);

#endif
