#include "core/command/families.h"

#define FAMILY(name, group) extern const struct command name##_commands[];
#include "core/command/families.def"
#undef FAMILY

const struct command_family command_families[] = {
#define FAMILY(name, group) {group, name##_commands},
#include "core/command/families.def"
#undef FAMILY
    {NULL, NULL},
};

void families_add_to(struct command_table *table, const struct command_family *families)
{
    for (const struct command_family *family = families; family->group != NULL; family++)
        for (const struct command *command = family->commands; command->name != NULL; command++)
            command_table_add(table, command);
}
