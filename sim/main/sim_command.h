// Option parsing and --help output for the commands of brusio-sim.
//
// A value outside its option's limits is rejected with an error message.
#ifndef BRUSIO_SIM_MAIN_SIM_COMMAND_H
#define BRUSIO_SIM_MAIN_SIM_COMMAND_H

#include "base/option_spec.h"

#include <stdbool.h>
#include <stddef.h>

struct sim_command {
    const char *name;  // such as "epidemic run"
    const char *usage; // --help prints `usage`, the options, and then `notes`
    const char *notes;
    const struct option_spec *options;
    size_t option_count;
    // Parses the value of a text option. NULL if the command has no text options.
    bool (*take)(void *context, unsigned option, const char *text);
};

enum sim_reading { SIM_READ, SIM_HELPED, SIM_UNUSABLE };

// Parses `arguments`, whose first element is the last word of the command's name. Numeric options
// are stored in `numbers` at their index in the option table, and flags are stored as 1. The
// entries of absent options keep their values.
enum sim_reading sim_command_read(const struct sim_command *command, int count, char **arguments,
                                  uint64_t *numbers, void *context);

// Returns the exit status for a command that does not run: 2 after a usage error, 0 after --help.
static inline int sim_command_status(enum sim_reading reading)
{
    return reading == SIM_UNUSABLE ? 2 : 0;
}

// Prints a usage error and returns SIM_UNUSABLE.
enum sim_reading sim_command_refuse(const struct sim_command *command, const char *why);

// Parses a number such as "7" or a range such as "3..9". `between` is the range's separator, here
// "..". Neither end may exceed `most`.
bool sim_range_parse(const char *text, const char *between, uint64_t most, uint64_t *first,
                     uint64_t *last);

// Disables a protocol rule, to test that the simulator detects the resulting bug. Prints an error
// and returns false if the rule is unknown or the build lacks BRUSIO_MUTANTS.
bool sim_break_rule(const char *name);

// Prints the --break option for the protocol rule that is disabled, if there is one.
void sim_print_broken_rule(void);

#endif
