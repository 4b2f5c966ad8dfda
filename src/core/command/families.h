// The tables of all Redis commands that run inside a transaction, in groups (families) such as
// strings and lists.
#ifndef BRUSIO_CORE_COMMAND_FAMILIES_H
#define BRUSIO_CORE_COMMAND_FAMILIES_H

#include "core/command/command.h"

struct command_family {
    const char *group;
    const struct command *commands; // an array that ends with an entry whose name is NULL
};

// All command groups. The array ends with an entry whose `group` is NULL.
extern const struct command_family command_families[];

// Adds all commands of the command groups in the array `families` to the lookup table.
void families_add_to(struct command_table *table, const struct command_family *families);

#endif
