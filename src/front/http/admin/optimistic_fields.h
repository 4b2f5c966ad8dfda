// The fields by which a keyspace is made optimistic.
//
// Promise: as placement_fields.h has it.
#ifndef BRUSIO_FRONT_HTTP_ADMIN_OPTIMISTIC_FIELDS_H
#define BRUSIO_FRONT_HTTP_ADMIN_OPTIMISTIC_FIELDS_H

#include "front/http/server/exchange.h"
#include "front/http/server/fields.h"

// "mode": strong, unless it is there.
bool optimistic_take_mode(struct exchange *exchange, const json_t *fields, bool *is_optimistic);

// All others but the name, which the caller takes; those that are not there get what
// optimistic_keyspace_default gives. The secret is drawn from the operating system. No other fields
// may be there.
bool optimistic_take_settings(struct exchange *exchange, const json_t *fields,
                              struct optimistic_keyspace *out);

// Are none of those there? They would do nothing in a strong keyspace.
bool optimistic_refuse_settings(struct exchange *exchange, const json_t *fields);

// Sets a member of the same name for each setting.
void optimistic_put_settings(json_t *object, const struct optimistic_keyspace *optimistic);

#endif
