// brusio: the command line of a brusio cluster.
//
// Everything it does goes through the HTTP API of the nodes, but `brusio cluster`, which keeps a
// cluster of processes on this machine, and `brusio recover-voters`, which works on the directories
// of stopped nodes. This file parses the command line and dispatches to command_table.c.
#include "app/annotations/cli/annotate_backup.h"
#include "app/annotations/cli/annotate_commands.h"
#include "base/check.h"
#include "cli/container/entrypoint.h"
#include "cli/util/secret_arguments.h"
#include "prog/brusio/command_table.h"
#include "prog/brusio/help.h"
#include "prog/offline/offline_voter.h"

#include <stdlib.h>

// Whether `word` has subcommands, as "cluster" does.
static bool is_group(const char *word)
{
    const struct command *command;
    for (size_t i = 0; (command = command_at(&command_table, i)) != NULL; i++) {
        if (command_is_below(command, word))
            return true;
    }
    return false;
}

// Help for the words after `help`, or before --help.
static enum exit_code help(const struct session *session, const char *const *words, size_t count)
{
    size_t name_count;
    const struct command *command = command_find(&command_table, words, count, &name_count);
    if (count == 0)
        help_print_program(&command_table);
    else if (command != NULL)
        help_print_command(&command_table, &session->options, command);
    else if (is_group(words[0]))
        help_print_subcommands(&command_table, words[0]);
    else
        return session_usage(session, "unknown command '%s': see 'brusio --help'", words[0]);
    return session_finish(session);
}

// The words and options fit the command; otherwise says what does not, and gives EXIT_CODE_USAGE.
static enum exit_code check_command(const struct session *session, const struct command *command)
{
    option_set extra = session->options.given & ~(command->options | OPTIONS_COMMON);
    const struct option_spec *spec;
    for (unsigned id = 0; (spec = option_spec_of(&session->options, id)) != NULL; id++) {
        if ((extra & OPTION_BIT(id)) != 0)
            return session_usage(session,
                                 "'brusio %s' does not accept --%s: see 'brusio %s --help'",
                                 command->name, spec->name, command->name);
    }
    if (session->word_count < command->words_min || session->word_count > command->words_max)
        return session_usage(
            session, "too %s arguments: the usage is 'brusio %s%s%s' (see 'brusio %s --help')",
            session->word_count < command->words_min ? "few" : "many", command->name,
            command->operands[0] != '\0' ? " " : "", command->operands, command->name);
    return EXIT_CODE_OK;
}

static enum exit_code run(struct session *session)
{
    const struct options *options = &session->options;
    const char *const *words = options->words;
    size_t count = options->word_count;
    if (count > 0 && strcmp(words[0], "help") == 0) {
        // "nodes" is both a topic and a command. `brusio nodes --help` describes the command.
        if (count == 2 && help_print_topic(&command_table, options, words[1]))
            return session_finish(session);
        return help(session, words + 1, count - 1);
    }
    if (options_have(options, OPTION_HELP))
        return help(session, words, count);
    if (options_have(options, OPTION_VERSION) || (count == 1 && strcmp(words[0], "version") == 0)) {
        puts("brusio " BRUSIO_VERSION);
        return session_finish(session);
    }
    if (count == 0)
        return session_usage(session, "missing command: see 'brusio --help'");
    size_t name_count;
    const struct command *command = command_find(&command_table, words, count, &name_count);
    if (command == NULL && is_group(words[0]))
        return session_usage(session, "'brusio %s' needs a subcommand: see 'brusio %s --help'",
                             words[0], words[0]);
    if (command == NULL)
        return session_usage(session, "unknown command '%s': see 'brusio --help'", words[0]);
    session->words = words + name_count;
    session->word_count = count - name_count;
    enum exit_code code = check_command(session, command);
    if (code == EXIT_CODE_OK && command->connects)
        code = session_connect(session);
    return code == EXIT_CODE_OK ? command->run(session) : code;
}

int main(int argc, char **argv)
{
    // Only the container image runs this, with arguments that are not options of this program.
    if (argc >= 4 && strcmp(argv[1], "container-entrypoint") == 0)
        return entrypoint_run((size_t)argc - 2, argv + 2, offline_voter_lacks_cluster);
    char **arguments = secret_arguments_hide((size_t)argc, argv);
    struct session *session = memory_zeroed(1, sizeof *session);
    struct errmsg detail = {0};
    enum err e = options_parse(&session->options, &annotate_options, argc > 0 ? argc - 1 : 0,
                               arguments + 1, &detail);
    output_init(&session->output, options_have(&session->options, OPTION_JSON));
    session->signed_family = &annotate_backup;
    enum exit_code code = e == ERR_OK ? run(session) : session_usage(session, "%s", detail.text);
    session_release(session);
    free(session);
    free(arguments);
    return (int)code;
}
