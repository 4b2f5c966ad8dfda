// The settings of a daemon: from its command line, its environment, and a file.
//
// Promise: of each option the strongest source that names it counts, and that one alone: the
// command line, then the environment, then the file. What is wrong is said on standard error, with
// its line or variable, and the option that was probably meant.
//
// The file has a line for each option, named as on the command line: `http = :5000`. Blanks, the
// case of a name, quotes around a value, `--` before a name and comments behind `#` are as people
// write them; it may have been saved in UTF-16. A flag stands alone, or with `yes` or `no`.
// Of the variable `PREFIX_HTTP` the same is true; an empty one is none.
//
// It does not know what the options mean.
#ifndef BRUSIO_PROG_BRUSIOD_SETTINGS_H
#define BRUSIO_PROG_BRUSIOD_SETTINGS_H

#include "base/option_spec.h"

#include <stdbool.h>

enum { SETTINGS_MAX = 1024, SETTINGS_FILE_BYTES_MAX = 1 << 20 };

struct settings_table {
    const struct option_spec *specs;
    size_t count;
    size_t shared_count; // the first ones, which may also stand in the environment and the file
    size_t config;       // the option that names the file; not one of these
    size_t alone;        // this one and the next ones need no others, such as --help
    uint64_t lists;      // bit mask of the options that accept several values
    const char *program; // its name, for messages
    const char *prefix;  // of its variables, such as "BRUSIOD_"
};

enum settings_source { SETTINGS_OF_FILE, SETTINGS_OF_ENVIRONMENT, SETTINGS_OF_COMMAND_LINE };

struct setting {
    size_t option;
    const char *value; // NULL: none was given
    enum settings_source source;
    unsigned line; // of the file
};

struct settings {
    const struct settings_table *table;
    int argument_count;
    char **arguments; // borrowed
    const char *path; // of the file; NULL: there is none
    char *text;       // of the file, cut into words; owned
    struct setting items[SETTINGS_MAX];
    size_t count;
};

// Reads all sources. False when something is wrong. Text borrows from `arguments`, the environment
// and `out`.
bool settings_read(const struct settings_table *table, int count, char **arguments,
                   struct settings *out);
void settings_release(struct settings *settings);

// The settings that count, one after another in the order in which they were given; `*at` begins
// with 0. NULL after the last one.
const struct setting *settings_next(const struct settings *settings, size_t *at);

// Whether the option was told the same in both.
bool settings_agree(const struct settings *a, const struct settings *b, size_t option);

// Says on standard error where a setting stands that is not on the command line.
void settings_tell_place(const struct settings *settings, const struct setting *setting);

// Prints what counts as such a file, each line with its source.
void settings_print(const struct settings *settings);

#endif
