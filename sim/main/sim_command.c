#include "sim/main/sim_command.h"

#include "base/check.h"
#include "base/number.h"
#include "base/rule.h"

#include <getopt.h>
#include <stdio.h>
#include <string.h>

enum { OPTIONS_MAX = 24 };

enum sim_reading sim_command_refuse(const struct sim_command *command, const char *why)
{
    fprintf(stderr, "brusio-sim: %s; see brusio-sim %s --help\n", why, command->name);
    return SIM_UNUSABLE;
}

static enum sim_reading print_help(const struct sim_command *command)
{
    puts(command->usage);
    for (size_t i = 0; i < command->option_count; i++)
        option_spec_print(&command->options[i]);
    printf("\n%s", command->notes);
    return SIM_HELPED;
}

static bool take(const struct sim_command *command, unsigned option, uint64_t *numbers,
                 void *context)
{
    const struct option_spec *spec = &command->options[option];
    struct errmsg detail;
    if (spec->kind == OPTION_KIND_FLAG) {
        numbers[option] = 1;
    } else if (option_spec_take(spec, optarg, &numbers[option], &detail) != ERR_OK) {
        sim_command_refuse(command, detail.text);
        return false;
    } else if (spec->kind == OPTION_KIND_TEXT && !command->take(context, option, optarg)) {
        (void)errmsg_set(&detail, ERR_INVALID, "invalid value '%s' for --%s", optarg, spec->name);
        sim_command_refuse(command, detail.text);
        return false;
    }
    return true;
}

enum sim_reading sim_command_read(const struct sim_command *command, int count, char **arguments,
                                  uint64_t *numbers, void *context)
{
    struct option list[OPTIONS_MAX + 1];
    int option;
    CHECK(command->option_count <= OPTIONS_MAX);
    if (strcmp(arguments[count - 1], "--help") == 0)
        return print_help(command);
    option_spec_list(command->options, command->option_count, list);
    optind = 0; // a command may parse its arguments twice
    while ((option = getopt_long(count, arguments, "", list, NULL)) != -1) {
        if (option == '?')
            return sim_command_refuse(command, "invalid arguments");
        if (!take(command, (unsigned)option, numbers, context))
            return SIM_UNUSABLE;
    }
    return optind < count ? sim_command_refuse(command, "too many arguments") : SIM_READ;
}

bool sim_range_parse(const char *text, const char *between, uint64_t most, uint64_t *first,
                     uint64_t *last)
{
    char start[32];
    const char *middle = strstr(text, between);
    size_t length = middle != NULL ? (size_t)(middle - text) : strlen(text);
    if (length >= sizeof start)
        return false;
    memcpy(start, text, length);
    start[length] = '\0';
    if (!number_parse(start, 0, most, first))
        return false;
    *last = *first;
    return middle == NULL || number_parse(middle + strlen(between), *first, most, last);
}

bool sim_break_rule(const char *name)
{
#ifdef BRUSIO_MUTANTS
    for (unsigned rule = 0; rule < RULE_COUNT; rule++) {
        if (strcmp(name, rule_name((enum rule)rule)) == 0) {
            rule_broken = (enum rule)rule;
            return true;
        }
    }
#endif
    fprintf(stderr,
            "brusio-sim: cannot disable the rule %s: it needs a mutants build and a name "
            "from src/base/rule.h\n",
            name);
    return false;
}

void sim_print_broken_rule(void)
{
#ifdef BRUSIO_MUTANTS
    if (rule_broken != RULE_COUNT)
        printf(" --break %s", rule_name(rule_broken));
#endif
}
