// Builds command lines for error messages, which the user can paste into a shell.
//
// The program is named as it was invoked, a local cluster's directory is given by its absolute
// path, and words are quoted where necessary.
#ifndef BRUSIO_CLI_UTIL_ADVICE_H
#define BRUSIO_CLI_UTIL_ADVICE_H

#include "base/buf.h"

#include <stdbool.h>

enum { ADVICE_BYTES_MAX = 1024 * 1024 };

// Appends "PROGRAM COMMAND --dir DIRECTORY", preceded by " && " unless it starts a line. `format`
// produces COMMAND, which is not quoted.
void advice_add(struct buf *out, const char *directory, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

// Appends the commands that recover a local cluster from the permanent loss of `nodes` (such as
// "2,3") and add `count` new nodes.
void advice_recover(struct buf *out, const char *directory, const char *nodes, size_t count,
                    bool accept_loss);

// Sets `detail` to the formatted problem, followed by a line with the command that fixes it.
// Returns `e`.
enum err advice_set(struct errmsg *detail, enum err e, const char *directory, const char *command,
                    const char *format, ...) __attribute__((format(printf, 5, 6)));

// Appends `word`, quoted for a shell if necessary.
void advice_quote(struct buf *out, const char *word);

#endif
