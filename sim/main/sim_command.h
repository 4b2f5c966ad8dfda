// What the commands of brusio-sim share: how their options are read, and what --help says of them.
//
// Promise: any arguments give values within the options' specifications, or a sentence that names
// the word at fault.
#ifndef BRUSIO_SIM_MAIN_SIM_COMMAND_H
#define BRUSIO_SIM_MAIN_SIM_COMMAND_H

#include "base/option_spec.h"

#include <stdbool.h>
#include <stddef.h>

struct sim_command {
    const char *name;  // such as "epidemic run"
    const char *usage; // of --help: before the options, and after them
    const char *notes;
    const struct option_spec *options;
    size_t option_count;
    // Takes the value of a text; NULL when no option has one.
    bool (*take)(void *context, unsigned option, const char *text);
};

enum sim_reading { SIM_READ, SIM_HELPED, SIM_UNUSABLE };

// Reads `arguments`, of which the first one is the command's last word. Of options that are no
// texts the value goes to `numbers`, by their place in the table; flags give 1. What is not given
// stays as it is there.
enum sim_reading sim_command_read(const struct sim_command *command, int count, char **arguments,
                                  uint64_t *numbers, void *context);

// The exit status when there is nothing to run.
static inline int sim_command_status(enum sim_reading reading)
{
    return reading == SIM_UNUSABLE ? 2 : 0;
}

// Says that the arguments do not go together.
enum sim_reading sim_command_refuse(const struct sim_command *command, const char *why);

// One number or two: "7", "3..9" with `between` "..". The last one is at most `most`.
bool sim_range_parse(const char *text, const char *between, uint64_t most, uint64_t *first,
                     uint64_t *last);

// Breaks a protocol rule from now on; false, with a sentence, in a build that cannot.
bool sim_break_rule(const char *name);

// What makes a further run break the same rule, if one is broken.
void sim_print_broken_rule(void);

#endif
