// The specification of a command-line option: its help text and the values that it accepts.
//
// Each program has a table of these and parses its argument vector itself.
#ifndef BRUSIO_BASE_OPTION_SPEC_H
#define BRUSIO_BASE_OPTION_SPEC_H

#include "base/err.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum option_kind {
    OPTION_KIND_FLAG,
    OPTION_KIND_TEXT,
    OPTION_KIND_NUMBER,
    OPTION_KIND_CHOICE,
    OPTION_KIND_BYTES, // a size, such as "512MiB" (base/byte_size.h)
    // Durations, such as "500ms", "10s", "5m", "12h" or "7d":
    OPTION_KIND_DURATION,     // parsed to milliseconds; the unit is required
    OPTION_KIND_MILLISECONDS, // parsed to milliseconds; the default unit is ms
    OPTION_KIND_SECONDS       // parsed to whole seconds; the default unit is s
};

struct option_spec {
    const char *name; // the long option's name, without the leading "--"
    enum option_kind kind;
    const char *value_name; // placeholder in the help; for a choice, "one|two"
    const char *help;       // description for --help; may have several lines
    uint64_t least;
    uint64_t most;
    bool accepts_minus_one; // of a number: -1 is valid too, and is parsed to UINT64_MAX
    const char *unit;       // of a number, for messages; or NULL
    // These apply only to the settings of a daemon (settings.h).
    bool is_list;           // the option accepts several values
    bool is_reloaded;       // a new value takes effect without a restart
    bool is_common;         // a new member should have the same value
    uint64_t default_value; // of a number or a choice
    const char *redis_name; // the directive of redis.conf with the same values and meaning, or NULL
};

// Initializers for table entries. The help text may be followed by further designated members.
#define SPEC_FLAG(option, ...)                                                                     \
    {                                                                                              \
        .name = (option), .kind = OPTION_KIND_FLAG, .help = __VA_ARGS__                            \
    }
#define SPEC_TEXT(option, value, ...)                                                              \
    {                                                                                              \
        .name = (option), .kind = OPTION_KIND_TEXT, .value_name = (value), .help = __VA_ARGS__     \
    }
#define SPEC_CHOICE(option, values, ...)                                                           \
    {                                                                                              \
        .name = (option), .kind = OPTION_KIND_CHOICE, .value_name = (values), .help = __VA_ARGS__  \
    }
#define SPEC_NUMBER(option, value, low, high, ...)                                                 \
    {                                                                                              \
        .name = (option), .kind = OPTION_KIND_NUMBER, .value_name = (value), .least = (low),       \
        .most = (high), .help = __VA_ARGS__                                                        \
    }
#define SPEC_BYTES(option, low, high, ...)                                                         \
    {                                                                                              \
        .name = (option), .kind = OPTION_KIND_BYTES, .value_name = "SIZE", .least = (low),         \
        .most = (high), .help = __VA_ARGS__                                                        \
    }
#define SPEC_SECONDS(option, low, high, ...)                                                       \
    {                                                                                              \
        .name = (option), .kind = OPTION_KIND_SECONDS, .value_name = "TIME", .least = (low),       \
        .most = (high), .help = __VA_ARGS__                                                        \
    }
#define SPEC_MILLISECONDS(option, low, high, ...)                                                  \
    {                                                                                              \
        .name = (option), .kind = OPTION_KIND_MILLISECONDS, .value_name = "TIME", .least = (low),  \
        .most = (high), .help = __VA_ARGS__                                                        \
    }

// The column at which descriptions start in --help.
#define OPTION_HELP_COLUMN 36

// Parses `value` into `out`: a number, a duration, or the index of a choice. Returns ERR_INVALID
// with a message that names the option and the values that it accepts.
WARN_UNUSED enum err option_spec_take(const struct option_spec *spec, const char *value,
                                      uint64_t *out, struct errmsg *detail);

// Parses a duration with a unit into milliseconds. A number without a unit is multiplied by
// `bare_unit_ms`, or rejected if that is 0.
WARN_UNUSED bool option_spec_parse_duration(const char *text, uint64_t bare_unit_ms,
                                            uint64_t *out_ms);

// Converts `specs` into an option array for getopt_long, which then returns indexes into `specs`.
// `out` must have room for `count` + 1 entries. An option's value is optional if `value_name` is in
// brackets.
struct option;
void option_spec_list(const struct option_spec *specs, size_t count, struct option *out);

// Prints the option's entry in --help.
void option_spec_print(const struct option_spec *spec);

#endif
