#include "base/option_spec.h"

#include "base/byte_size.h"
#include "base/number.h"

#include <getopt.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static bool parse_choice(const char *choices, const char *text, uint64_t *out)
{
    size_t length = strlen(text);
    *out = 0;
    for (const char *choice = choices; choice != NULL; ++*out) {
        size_t choice_length = strcspn(choice, "|");
        if (length == choice_length && memcmp(choice, text, length) == 0)
            return true;
        choice = choice[choice_length] == '|' ? choice + choice_length + 1 : NULL;
    }
    return false;
}

static const struct {
    const char *name;
    uint64_t ms;
} units[] = {{"ms", 1}, {"s", 1000}, {"m", 60000}, {"h", 3600000}, {"d", 86400000}};

enum { UNIT_COUNT = sizeof units / sizeof *units, DURATION_TEXT_BYTES = 24 };

bool option_spec_parse_duration(const char *text, uint64_t bare_unit_ms, uint64_t *out_ms)
{
    char digits[DURATION_TEXT_BYTES];
    size_t length = strspn(text, "0123456789");
    if (length == 0 || length >= sizeof digits)
        return false;
    memcpy(digits, text, length);
    digits[length] = '\0';
    uint64_t unit_ms = text[length] == '\0' ? bare_unit_ms : 0;
    for (size_t i = 0; i < UNIT_COUNT; i++) {
        if (strcmp(text + length, units[i].name) == 0)
            unit_ms = units[i].ms;
    }
    if (unit_ms == 0 || !number_parse(digits, 0, UINT64_MAX / unit_ms, out_ms))
        return false;
    *out_ms *= unit_ms;
    return true;
}

// Formats a duration in the largest unit that represents it exactly.
static void format_duration(uint64_t ms, char text[DURATION_TEXT_BYTES])
{
    size_t i = UNIT_COUNT - 1;
    while (ms % units[i].ms != 0)
        i--;
    snprintf(text, DURATION_TEXT_BYTES, "%" PRIu64 "%s", ms / units[i].ms, units[i].name);
}

static enum err take_duration(const struct option_spec *spec, const char *value, uint64_t *out,
                              struct errmsg *detail)
{
    bool in_seconds = spec->kind == OPTION_KIND_SECONDS;
    uint64_t unit_ms = in_seconds ? 1000 : 1;
    uint64_t ms = 0;
    if (option_spec_parse_duration(value, spec->kind == OPTION_KIND_DURATION ? 0 : unit_ms, &ms) &&
        ms % unit_ms == 0 && ms / unit_ms >= spec->least && ms / unit_ms <= spec->most) {
        *out = ms / unit_ms;
        return ERR_OK;
    }
    char least[DURATION_TEXT_BYTES];
    char most[DURATION_TEXT_BYTES];
    format_duration(spec->least * unit_ms, least);
    format_duration(spec->most * unit_ms, most);
    return errmsg_set(detail, ERR_INVALID,
                      "--%s must be a duration from %s to %s%s, not '%s' (use an integer and one "
                      "of the units ms, s, m, h, d)",
                      spec->name, least, most, in_seconds ? " in whole seconds" : "", value);
}

static enum err take_bytes(const struct option_spec *spec, const char *value, uint64_t *out,
                           struct errmsg *detail)
{
    if (byte_size_parse(slice_of_text(value), out) && *out >= spec->least && *out <= spec->most)
        return ERR_OK;
    char least[BYTE_SIZE_TEXT_BYTES];
    char most[BYTE_SIZE_TEXT_BYTES];
    byte_size_format(spec->least, least);
    byte_size_format(spec->most, most);
    return errmsg_set(detail, ERR_INVALID,
                      "--%s must be a size from %s to %s, not '%s' (use an integer and a unit, "
                      "such as 512MiB)",
                      spec->name, least, most, value);
}

enum err option_spec_take(const struct option_spec *spec, const char *value, uint64_t *out,
                          struct errmsg *detail)
{
    switch (spec->kind) {
    case OPTION_KIND_CHOICE:
        if (!parse_choice(spec->value_name, value, out))
            return errmsg_set(detail, ERR_INVALID, "--%s must be one of %s, not '%s'", spec->name,
                              spec->value_name, value);
        break;
    case OPTION_KIND_NUMBER:
        if (spec->accepts_minus_one && strcmp(value, "-1") == 0)
            *out = UINT64_MAX;
        else if (!number_parse(value, spec->least, spec->most, out))
            return errmsg_set(
                detail, ERR_INVALID,
                "--%s must be %sa number%s%s from %" PRIu64 " to %" PRIu64 ", not '%s'", spec->name,
                spec->accepts_minus_one ? "-1 or " : "", spec->unit != NULL ? " of " : "",
                spec->unit != NULL ? spec->unit : "", spec->least, spec->most, value);
        break;
    case OPTION_KIND_BYTES:
        return take_bytes(spec, value, out, detail);
    case OPTION_KIND_DURATION:
    case OPTION_KIND_MILLISECONDS:
    case OPTION_KIND_SECONDS:
        return take_duration(spec, value, out, detail);
    default:
        *out = 0;
    }
    return ERR_OK;
}

void option_spec_list(const struct option_spec *specs, size_t count, struct option *out)
{
    for (size_t i = 0; i < count; i++)
        out[i] = (struct option){.name = specs[i].name,
                                 .has_arg = specs[i].value_name == NULL     ? no_argument
                                            : specs[i].value_name[0] == '[' ? optional_argument
                                                                            : required_argument,
                                 .val = (int)i};
    out[count] = (struct option){0};
}

// Wraps a long list of choices. Returns the width of the last line.
static int print_with_value(const struct option_spec *spec)
{
    enum { COLUMNS = 79 };
    int indent = printf("  --%s ", spec->name);
    int width = indent;
    for (const char *choice = spec->value_name; *choice != '\0';) {
        int length = (int)strcspn(choice, "|");
        length += choice[length] == '|';
        if (width + length > COLUMNS)
            width = printf("\n%*s", indent, "") - 1;
        width += printf("%.*s", length, choice);
        choice += length;
    }
    return width;
}

void option_spec_print(const struct option_spec *spec)
{
    int width = spec->value_name != NULL ? print_with_value(spec) : printf("  --%s", spec->name);
    if (width >= OPTION_HELP_COLUMN) {
        putchar('\n');
        width = 0;
    }
    for (const char *line = spec->help; line != NULL;) {
        size_t length = strcspn(line, "\n");
        printf("%*s%.*s\n", OPTION_HELP_COLUMN - width, "", (int)length, line);
        width = 0;
        line = line[length] == '\n' ? line + length + 1 : NULL;
    }
}
