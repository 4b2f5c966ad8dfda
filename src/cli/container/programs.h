// Runs programs for the container's entry point.
#ifndef BRUSIO_CLI_CONTAINER_PROGRAMS_H
#define BRUSIO_CLI_CONTAINER_PROGRAMS_H

#include "cli/util/exit_code.h"

// A shell adds this to the number of the signal that has killed a program.
enum { STATUS_OF_SIGNAL = 128 };

struct program_setup {
    int input; // the descriptors for its standard input and output
    int output;
    char *const *environment;
};

// `arguments` ends with NULL, and its first is searched in PATH. With a NULL `setup`, the program
// inherits everything. Returns its exit status, or -1 if it could not start or was killed.
int programs_run(const char *const *arguments, const struct program_setup *setup);

// Replaces this process with the program. Returns only after logging an error.
enum exit_code programs_replace_process(char *const *arguments);

#endif
