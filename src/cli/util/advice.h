// Command lines that a message shows, to be pasted into a shell as they stand.
//
// Promise: this program is named as it was called, and the directory of a local cluster by its
// absolute path; words are quoted where a shell needs it.
#ifndef BRUSIO_CLI_UTIL_ADVICE_H
#define BRUSIO_CLI_UTIL_ADVICE_H

#include "base/buf.h"

#include <stdbool.h>

enum { ADVICE_BYTES_MAX = 1024 * 1024 };

// Appends "PROGRAM COMMAND --dir DIRECTORY", with " && " before it unless it is the first of its
// line. `format` makes the command; it is taken as it is.
void advice_add(struct buf *out, const char *directory, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

// Appends the commands by which a local cluster goes on without `nodes` ("2,3"), which are lost for
// ever with their data, and gets `count` new ones.
void advice_recover(struct buf *out, const char *directory, const char *nodes, size_t count,
                    bool accept_loss);

// Makes `detail` say what is wrong and, on a line of its own, the command that helps. Returns `e`.
enum err advice_set(struct errmsg *detail, enum err e, const char *directory, const char *command,
                    const char *format, ...) __attribute__((format(printf, 5, 6)));

// Appends a word as a shell takes it.
void advice_quote(struct buf *out, const char *word);

#endif
