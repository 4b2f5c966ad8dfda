// The tables of the commands that the Redis server handles itself, such as AUTH, CLIENT and INFO.
#ifndef BRUSIO_FRONT_RESP_DISPATCH_TABLES_H
#define BRUSIO_FRONT_RESP_DISPATCH_TABLES_H

#include "core/command/families.h"
#include "front/resp/pubsub/broker.h"

// The command groups that the Redis server handles itself. The array ends with an entry whose
// `group` is NULL. These commands take precedence over those of the same name in core/command.
extern const struct command_family front_families[];

extern query_handler *const query_handlers[QUERY_KINDS];

#endif
