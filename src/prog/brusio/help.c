#include "prog/brusio/help.h"

#include "base/manual.h"

#include <ctype.h>

enum { TEXT_BYTES_MAX = 4096 };

static const char environment_help[] =
    "Environment:\n"
    "  BRUSIO_ENDPOINT    like --endpoint; separate several with commas\n"
    "  BRUSIO_TOKEN       like --token\n"
    "  BRUSIO_DIR         like --dir\n"
    "  BRUSIO_CA_FILE     CA certificates for https:// endpoints (default: system)\n"
    "  BRUSIO_PINNED_KEY  trust only this public key instead, as sha256//BASE64\n"
    "  BRUSIO_AMULE_PASSWORD\n"
    "                     aMule's password, for 'brusio amule sync'\n"
    "  BRUSIOD            path of brusiod for 'brusio cluster' (default: next to brusio)\n"
    "  NO_COLOR           disables colours\n"
    "\n"
    "Options override the environment. By default, brusio uses the address and token\n"
    "of this machine's node, from /etc/brusio/brusiod.conf and the BRUSIOD_ variables,\n"
    "or else http://127.0.0.1:5000 and /etc/brusio/token. If an endpoint does not\n"
    "answer within a second or has no quorum, the next one is tried. A write that may\n"
    "have taken effect is never sent twice.\n"
    "\n"
    "A TIME is a number with a unit: 500ms, 10s, 5m, 12h or 7d.\n";

static const char exit_code_help[] =
    "Exit codes:\n"
    "  0  success\n"
    "  1  the operation failed; the reason is on standard error\n"
    "  2  invalid command line\n"
    "  3  key or annotation not found (get, delete; annotate show, edit, rm)\n"
    "  4  a condition failed (--if-match, --if-absent, txn), the lock is taken, or\n"
    "     the write was rejected (outcome, --wait)\n"
    "  5  unavailable: connection failure, timeout, no replica, no quorum, or an\n"
    "     unknown outcome (the write may or may not have taken effect)\n"
    "  6  the write is still tentative (outcome, --wait)\n";

static void print_options(const struct options *options, option_set wanted)
{
    const struct option_spec *spec;
    for (unsigned id = 0; (spec = option_spec_of(options, id)) != NULL; id++) {
        if ((wanted & OPTION_BIT(id)) != 0)
            option_spec_print(spec);
    }
}

static option_set connection_options(const struct command *command)
{
    return command->connects ? command->options & OPTIONS_OF_CLIENT : 0;
}

static void print_summary(const struct command *command)
{
    int width = printf("  %s %s", command->name, command->operands);
    if (width >= OPTION_HELP_COLUMN) {
        putchar('\n');
        width = 0;
    }
    printf("%*s%s\n", OPTION_HELP_COLUMN - width, "", command->summary);
}

// Formats the command's summary as a sentence, followed by its detailed help text.
static void describe_command(const struct command *command, char text[TEXT_BYTES_MAX])
{
    bool has_detail = command->detail != NULL;
    snprintf(text, TEXT_BYTES_MAX, "%c%s.%s%s", toupper((unsigned char)command->summary[0]),
             command->summary + 1, has_detail ? "\n" : "", has_detail ? command->detail : "");
}

static void print_examples(const struct command *command)
{
    printf("\nExamples:\n");
    for (const char *line = command->examples; line != NULL;) {
        size_t length = strcspn(line, "\n");
        printf("  %.*s\n", (int)length, line);
        line = line[length] == '\n' ? line + length + 1 : NULL;
    }
}

// Lists the subcommands of `command`, such as "nodes add" for "nodes".
static void print_related(const struct command_list *list, const struct command *command)
{
    bool is_first = true;
    const struct command *other;
    for (size_t i = 0; (other = command_at(list, i)) != NULL; i++) {
        if (!command_is_below(other, command->name))
            continue;
        printf("%s brusio %s", is_first ? "\nSee also:" : ",", other->name);
        is_first = false;
    }
    if (!is_first)
        putchar('\n');
}

static void print_everyday_commands(const struct command_list *list)
{
    static const char *const names[] = {"put",   "get",           "delete",         "list",
                                        "call",  "backup",        "restore",        "keyspaces",
                                        "nodes", "cluster start", "cluster status", "cluster stop"};
    const struct command *command;
    for (size_t i = 0; (command = command_at(list, i)) != NULL; i++) {
        for (size_t j = 0; j < sizeof names / sizeof *names; j++) {
            if (strcmp(command->name, names[j]) == 0)
                print_summary(command);
        }
    }
}

static void print_topic_summary(const char *topic, const char *title)
{
    printf("  %-*s%s\n", OPTION_HELP_COLUMN - 2, topic, title);
}

void help_print_program(const struct command_list *list)
{
    printf("brusio is the command-line client of Brusio, a replicated key-value store.\n\n"
           "Usage: brusio COMMAND [options]\n"
           "       brusio COMMAND --help        show a command's options and examples\n"
           "       brusio help TOPIC            list the commands of a topic\n\n"
           "Getting started:\n"
           "  export BRUSIO_DIR=run\n"
           "  brusio cluster start\n"
           "  brusio put greeting hello\n"
           "  brusio get greeting\n");
    printf("\nEveryday commands:\n");
    print_everyday_commands(list);
    printf("\nTopics:\n");
    for (size_t i = 0; i < list->group_count; i++)
        print_topic_summary(list->groups[i]->topic, list->groups[i]->title);
    print_topic_summary("options", "Connecting, environment and exit codes");
    print_topic_summary("all", "All of these topics");
}

static void print_group(const struct commands *group)
{
    printf("%s:\n", group->title);
    for (size_t i = 0; i < group->count; i++)
        print_summary(&group->items[i]);
    putchar('\n');
}

static void print_shared_options(const struct options *options)
{
    printf("Connection options:\n");
    print_options(options, OPTIONS_OF_CLIENT);
    printf("\nCommon options:\n");
    print_options(options, OPTIONS_COMMON);
    printf("\n%s\n%s", environment_help, exit_code_help);
}

bool help_print_topic(const struct command_list *list, const struct options *options,
                      const char *topic)
{
    if (strcmp(topic, "all") == 0) {
        for (size_t i = 0; i < list->group_count; i++)
            print_group(list->groups[i]);
        printf("Every listing command also accepts 'list' or 'ls', as in 'brusio nodes ls'.\n\n");
        print_shared_options(options);
        return true;
    }
    if (strcmp(topic, "options") == 0) {
        print_shared_options(options);
        return true;
    }
    for (size_t i = 0; i < list->group_count; i++) {
        if (strcmp(topic, list->groups[i]->topic) == 0) {
            print_group(list->groups[i]);
            printf("Run 'brusio COMMAND --help' for options and examples.\n");
            return true;
        }
    }
    return false;
}

void help_print_subcommands(const struct command_list *list, const char *word)
{
    const struct command *command;
    printf("Commands:\n");
    for (size_t i = 0; (command = command_at(list, i)) != NULL; i++) {
        if (command_is_below(command, word))
            print_summary(command);
    }
    printf("\nRun 'brusio %s COMMAND --help' for options and examples.\n", word);
}

void help_print_command(const struct command_list *list, const struct options *options,
                        const struct command *command)
{
    char text[TEXT_BYTES_MAX];
    describe_command(command, text);
    printf("Usage: brusio %s%s%s [options]\n\n%s\n", command->name,
           command->operands[0] != '\0' ? " " : "", command->operands, text);
    print_examples(command);
    printf("\nOptions:\n");
    print_options(options, (command->options & ~connection_options(command)) | OPTIONS_COMMON);
    if (command->connects) {
        printf("\nConnection options:\n");
        print_options(options, connection_options(command));
    }
    print_related(list, command);
    printf("\n%s", exit_code_help);
}

static void print_manual_command(const struct options *options, const struct command *command)
{
    char name[64];
    char text[TEXT_BYTES_MAX];
    option_set own = command->options & ~connection_options(command);
    const char *separator = "\nOptions:";
    const struct option_spec *spec;
    snprintf(name, sizeof name, "brusio %s", command->name);
    describe_command(command, text);
    for (unsigned id = 0; (spec = option_spec_of(options, id)) != NULL; id++) {
        if ((own & OPTION_BIT(id)) == 0)
            continue;
        size_t length = strlen(text);
        snprintf(text + length, sizeof text - length, "%s --%s", separator, spec->name);
        separator = ",";
    }
    manual_term(name, command->operands, text);
    manual_example(command->examples);
}

void help_print_manual(const struct command_list *list, const struct options *options)
{
    const struct option_spec *spec;
    manual_begin("brusio(1)", BRUSIO_VERSION, "command-line client of a Brusio cluster");
    manual_heading("SYNOPSIS");
    manual_text("brusio COMMAND [options]");
    manual_heading("COMMANDS");
    manual_text("Commands that connect to a cluster also accept --endpoint, --token, "
                "--token-file, --dir and --timeout. Every listing command also accepts 'list' or "
                "'ls', as in 'brusio nodes ls'.");
    for (size_t i = 0; i < list->group_count; i++) {
        const struct commands *group = list->groups[i];
        manual_subheading(group->title);
        for (size_t j = 0; j < group->count; j++)
            print_manual_command(options, &group->items[j]);
    }
    manual_heading("OPTIONS");
    for (unsigned id = 0; (spec = option_spec_of(options, id)) != NULL; id++)
        manual_option(spec);
    manual_heading("NOTES");
    manual_lines(environment_help);
    manual_lines(exit_code_help);
    manual_heading("SEE ALSO");
    manual_text("brusiod(8)");
}
