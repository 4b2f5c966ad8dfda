// The tables of the commands that the Redis front serves itself.
#ifndef BRUSIO_FRONT_RESP_TABLES_H
#define BRUSIO_FRONT_RESP_TABLES_H

#include "core/command/families.h"

// Ends with a NULL group. These commands hide those of the same name in the command layer.
extern const struct command_family front_families[];

#endif
