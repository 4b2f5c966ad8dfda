// Reads a daemon's settings from its command line, its environment and a settings file.
//
// For each option, only the highest-priority source that sets it is used: the command line
// overrides environment variables, which override the file. Errors go to standard error with the
// line or variable, and with a suggestion for a misspelled name.
//
// The file has one `name = value` line per option, such as `http = :5000`. It may be UTF-8 or
// UTF-16. Names ignore case and a leading `--`. Values may be quoted. A comment starts with `#`,
// `;` or `// ` at the start of a line or after a blank. A boolean option stands alone or has the
// value `yes` or `no`. A list option takes several values, separated by blanks or commas.
//
// Environment variables are named like PREFIX_HTTP. An empty variable is ignored.
//
// This module does not interpret the options.
#ifndef BRUSIO_BASE_SETTINGS_H
#define BRUSIO_BASE_SETTINGS_H

#include "base/option_spec.h"

#include <stdbool.h>

enum { SETTINGS_MAX = 1024, SETTINGS_FILE_BYTES_MAX = 1 << 20 };

struct settings_table {
    const struct option_spec *specs;
    size_t count;
    // Options below this index may also be set in the environment or the settings file.
    size_t shared_count;
    size_t config; // index of the option that names the settings file; at least shared_count
    // Options from this index on, such as --help, make the program ignore the environment and the
    // settings file.
    size_t alone;
    bool is_partial;     // unknown options are skipped, because another release may have them
    const char *program; // program name for messages
    const char *prefix;  // prefix of the environment variables, such as "BRUSIOD_"
};

enum settings_source { SETTINGS_OF_FILE, SETTINGS_OF_ENVIRONMENT, SETTINGS_OF_COMMAND_LINE };

struct setting {
    size_t option;
    const char *value; // NULL if no value was given
    enum settings_source source;
    unsigned line; // line number in the settings file
};

struct settings {
    const struct settings_table *table;
    int argument_count;
    char **arguments; // the command line (argv); borrowed
    const char *path; // path of the settings file, or NULL
    char *text;       // owned contents of the settings file, split in place
    struct setting items[SETTINGS_MAX];
    size_t count;
};

// Reads the command line, the environment and the settings file. Returns false after printing an
// error. The resulting strings point into `arguments`, the environment and `out`.
bool settings_read(const struct settings_table *table, int count, char **arguments,
                   struct settings *out);
void settings_release(struct settings *settings);

// Iterates over the effective settings in the order in which they were given. Start with `*at` at
// 0. Returns NULL at the end.
const struct setting *settings_next(const struct settings *settings, size_t *at);

// Returns the last effective value of `option`, or NULL.
const char *settings_value(const struct settings *settings, size_t option);

// Whether any source mentions `option`, even if it turns the option off.
bool settings_mention(const struct settings *settings, size_t option);

// Whether `option` has the same effective values in `a` and `b`.
bool settings_agree(const struct settings *a, const struct settings *b, size_t option);

// Prints the file line or environment variable that a setting came from to standard error. Prints
// nothing for a setting from the command line.
void settings_print_source(const struct settings *settings, const struct setting *setting);

// Prints the effective settings in the settings file's format, each with its source in a comment.
void settings_print(const struct settings *settings);

#endif
