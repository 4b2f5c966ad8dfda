// The tables of all commands that run on a transaction view.
#ifndef BRUSIO_CORE_COMMAND_FAMILIES_H
#define BRUSIO_CORE_COMMAND_FAMILIES_H

#include "core/command/command.h"

struct command_family {
    const char *group;
    const struct command *commands; // ends with a NULL name
};

// Ends with a NULL group.
extern const struct command_family command_families[];

// Adds the commands of a list of families to the table.
void families_add_to(struct command_table *table, const struct command_family *families);

#endif
