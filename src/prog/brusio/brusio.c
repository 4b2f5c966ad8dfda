// brusio: the command line of a brusio cluster.
//
// Everything it does goes through the HTTP API of the nodes, but `brusio cluster`, which keeps a
// cluster of processes on this machine, and `brusio recover-voters`, which works on the directories
// of stopped nodes. This file is the table of commands, and their help.
#include "app/annotations/cli/annotate_backup.h"
#include "app/annotations/cli/annotate_commands.h"
#include "base/check.h"
#include "base/manual.h"
#include "cli/backup/backup_commands.h"
#include "cli/cluster/cluster_commands.h"
#include "cli/cluster/cluster_membership.h"
#include "cli/session/command.h"
#include "cli/session/completion.h"
#include "cli/commands/demo.h"
#include "cli/backup/dump_commands.h"
#include "cli/commands/keyspace_commands.h"
#include "cli/commands/kv_commands.h"
#include "cli/commands/lock_command.h"
#include "cli/commands/membership_commands.h"
#include "cli/commands/menu.h"
#include "cli/commands/node_commands.h"
#include "cli/session/session.h"
#include "cli/commands/space_commands.h"
#include "cli/commands/token_commands.h"
#include "prog/brusio/recover_voters.h"

#include <stdlib.h>

#define BITS_KEY OPTION_BIT(OPTION_KEYSPACE)
#define BITS_PLACEMENT                                                                             \
    (OPTION_BIT(OPTION_STRATEGY) | OPTION_BIT(OPTION_REPLICATION_FACTOR) |                         \
     OPTION_BIT(OPTION_MIN_IN_SYNC) | OPTION_BIT(OPTION_PRIMARIES))
#define BITS_OPTIMISTIC                                                                            \
    (OPTION_BIT(OPTION_MODE) | OPTION_BIT(OPTION_FAMILY) | OPTION_BIT(OPTION_SIGNED) |             \
     OPTION_BIT(OPTION_RUMOR_K) | OPTION_BIT(OPTION_RUMOR) | OPTION_BIT(OPTION_ANTI_ENTROPY) |     \
     OPTION_BIT(OPTION_AUDIT) | OPTION_BIT(OPTION_RETENTION) | OPTION_BIT(OPTION_STABILITY))
// What every command takes, whether it has a use for it or not.
#define BITS_COMMON (OPTION_BIT(OPTION_JSON) | OPTION_BIT(OPTION_HELP) | OPTION_BIT(OPTION_VERSION))

static enum exit_code menu_command(struct session *session)
{
    return menu_run(session, annotate_choices, ANNOTATE_CHOICES);
}

static const struct command data_commands[] = {
    {"put", "KEY VALUE|-", "write a value",
     "With '-' the value is what standard input holds, with --file what FILE holds.\n"
     "With --ttl readers see it for so long, and then it is removed.",
     OPTIONS_OF_CLIENT | BITS_KEY | OPTION_BIT(OPTION_FILE) | OPTION_BIT(OPTION_IF_MATCH) |
         OPTION_BIT(OPTION_IF_ABSENT) | OPTION_BIT(OPTION_TTL),
     1, 2, true, put_command},
    {"get", "KEY", "print a value",
     "The bytes of the value as they are; on a terminal a line's end follows. In JSON, a value\n"
     "that is not UTF-8 is \"value_base64\". Of an optimistic keyspace, what the node has, at\n"
     "once. Other versions may be in conflict with it: then standard error says so, and\n"
     "--conflicts and --json show them.",
     OPTIONS_OF_CLIENT | BITS_KEY | OPTION_BIT(OPTION_LOCAL) | OPTION_BIT(OPTION_STABLE) |
         OPTION_BIT(OPTION_CONFLICTS),
     1, 1, true, get_command},
    {"delete", "KEY", "delete a key",
     "With --prefix instead of KEY, every key that begins with it: asks first on a terminal.",
     OPTIONS_OF_CLIENT | BITS_KEY | OPTION_BIT(OPTION_IF_MATCH) | OPTION_BIT(OPTION_PREFIX) |
         OPTION_BIT(OPTION_YES),
     0, 1, true, delete_command},
    {"list", "", "list keys",
     "On a terminal a table; otherwise one key to a line, in which \\xXX stands for a byte that\n"
     "is not printable and \\\\ for a backslash. In JSON, \"complete\" is false when an error cut\n"
     "the list.",
     OPTIONS_OF_CLIENT | BITS_KEY | OPTION_BIT(OPTION_PREFIX) | OPTION_BIT(OPTION_LIMIT), 0, 0,
     true, list_command},
    {"watch", "", "print what changes in a keyspace, until Ctrl-C",
     "One line for each change: put, delete or expired, the key, its version. 'reset' says that\n"
     "something was missed: what follows, up to 'current', is all that there is. A connection\n"
     "that is lost is made again.",
     OPTIONS_OF_CLIENT | BITS_KEY | OPTION_BIT(OPTION_PREFIX), 0, 0, true, watch_command},
    {"lock", "NAME COMMAND...", "run a command while it holds a lock",
     "Waits until nobody else has the lock, or ends with exit code 4 under --no-wait. The lock\n"
     "is the key NAME, which lives for --ttl seconds (15) and is renewed while the command\n"
     "runs: when that fails, or this program is killed, the command is ended before somebody\n"
     "else can have it. Write -- before a command with options. BRUSIO_FENCE in its\n"
     "environment is a number that is greater with each holder: what the lock protects can\n"
     "refuse a smaller one. The exit code is the command's.",
     OPTIONS_OF_CLIENT | BITS_KEY | OPTION_BIT(OPTION_TTL) | OPTION_BIT(OPTION_NO_WAIT), 2,
     OPTION_WORDS_MAX - 1, true, lock_command},
    {"export", "FILE|-", "write keys and values to a file",
     "One JSON object to a line, as {\"key\":\"a\",\"value\":\"1\"}, in no certain order; when\n"
     "the name ends in .csv a table for spreadsheets, in .resp commands for 'redis-cli --pipe'.\n"
     "Each value is the newest one when it is read; what others write meanwhile may be there\n"
     "or not. What expires says when.",
     OPTIONS_OF_CLIENT | BITS_KEY | OPTION_BIT(OPTION_PREFIX), 1, 1, true, export_command},
    {"import", "FILE|-", "write what 'brusio export' has written",
     "A table (.csv, .tsv) names its columns first: key and value. With --if-absent, keys that\n"
     "are there stay as they are. What has expired is left out, and what will does so then. An\n"
     "import that was cut short can be made again.",
     OPTIONS_OF_CLIENT | BITS_KEY | OPTION_BIT(OPTION_IF_ABSENT), 1, 1, true, import_command},
    {"backup", "FILE|-", "write keyspaces to a file, as they are at one moment",
     "Keys, values and settings of all keyspaces, or of that of --keyspace, while writes go on:\n"
     "with all that was written before, and of what is written meanwhile nothing without what\n"
     "came before it. Optimistic keyspaces as the node that answers has them.",
     OPTIONS_OF_CLIENT | BITS_KEY, 1, 1, true, backup_command},
    {"restore", "FILE|-", "write back what 'brusio backup' has written",
     "Into keyspaces that are empty or not there, unless --replace is given. With --keyspace only\n"
     "that one of the file; if it is the only one, it gets that name. A file that is damaged or\n"
     "was cut is refused before anything is written.",
     OPTIONS_OF_CLIENT | BITS_KEY | OPTION_BIT(OPTION_REPLACE), 1, 1, true, restore_command},
    {"digest", "", "show a digest of what keyspaces hold",
     "Of all, or of that of --keyspace. Equal for equal keys and values, in any cluster.",
     OPTIONS_OF_CLIENT | BITS_KEY, 0, 0, true, digest_command},
    {"nodes", "", "show the nodes",
     "IN SYNC, JOINING and TARGET count slots over all keyspaces: those that the node holds,\n"
     "those that are being brought to it, and those that it should hold. PROGRESS is how much of\n"
     "that it has.",
     OPTIONS_OF_CLIENT, 0, 0, true, nodes_command},
    {"nodes add", "HOST:PORT", "add a node to the cluster",
     "HOST:PORT is where the new node will listen for other nodes. Prints the command to run\n"
     "there, then waits until the node is a member and holds what it should.",
     OPTIONS_OF_CLIENT | OPTION_BIT(OPTION_NO_WAIT), 1, 1, true, nodes_add_command},
    {"nodes remove", "NODE", "remove a node from the cluster",
     "The node serves until others hold what it holds; then its process ends. Waits for that. A\n"
     "dead node can be removed too. Asks first on a terminal.",
     OPTIONS_OF_CLIENT | OPTION_BIT(OPTION_YES) | OPTION_BIT(OPTION_NO_WAIT), 1, 1, true,
     nodes_remove_command},
    {"fail", "NODE", "make a node's replicas behave as dead (a drill)", NULL, OPTIONS_OF_CLIENT, 1,
     1, true, fail_command},
    {"recover", "NODE|--all", "bring a failed node back", "Answers when the node serves again.",
     OPTIONS_OF_CLIENT | OPTION_BIT(OPTION_ALL), 0, 1, true, recover_command},
    {"strategy", "full|consistent", "set how keys are placed on nodes",
     "For the keyspace 'default'; others: brusio keyspaces change.",
     OPTIONS_OF_CLIENT | OPTION_BIT(OPTION_REPLICATION_FACTOR), 1, 1, true, strategy_command},
    {"lease", "[MILLISECONDS]", "show or set how long a silent node is waited for",
     "200 to 60000, usually 1000. Longer than twice the longest round trip between nodes.",
     OPTIONS_OF_CLIENT, 0, 1, true, lease_command},
    {"nodes-for", "KEY", "show which nodes hold a key", "Of the keyspace 'default'.",
     OPTIONS_OF_CLIENT, 1, 1, true, nodes_for_command},
    {"keyspaces", "", "show the keyspaces", NULL, OPTIONS_OF_CLIENT, 0, 0, true, keyspaces_command},
    {"keyspaces create", "NAME", "make a keyspace",
     "A strong one takes --strategy, --replication-factor, --min-in-sync and --primaries, an\n"
     "optimistic one the others, which are for ever. A family, such as 'notes', holds channels,\n"
     "such as 'notes/home', which come to be when they are first used.",
     OPTIONS_OF_CLIENT | BITS_PLACEMENT | BITS_OPTIMISTIC, 1, 1, true, keyspaces_create_command},
    {"keyspaces change", "NAME", "change how a strong keyspace is placed", NULL,
     OPTIONS_OF_CLIENT | BITS_PLACEMENT, 1, 1, true, keyspaces_change_command},
    {"keyspaces delete", "NAME", "delete a keyspace with all that is in it",
     "On every node; on one that is away, once it is back. Says how many keys go, and asks on a\n"
     "terminal; elsewhere it wants --yes. A new keyspace may take the name, and is empty.",
     OPTIONS_OF_CLIENT | OPTION_BIT(OPTION_YES), 1, 1, true, keyspaces_delete_command},
    {"tokens list", "", "show the named tokens", "Of the tokens themselves no node knows more.",
     OPTIONS_OF_CLIENT, 0, 0, true, tokens_list_command},
    {"tokens create", "NAME", "make a token for a program or a person",
     "Prints the token: keep it, for it is never shown again. --role says what it may do. With\n"
     "--keyspace (several are separated by commas) and --prefix it counts for these keys only.\n"
     "It is used as the cluster's own token is; that may do all, and goes on. Redis clients log\n"
     "in with it alone, or with NAME and it.",
     OPTIONS_OF_CLIENT | BITS_KEY | OPTION_BIT(OPTION_PREFIX) | OPTION_BIT(OPTION_ROLE), 1, 1, true,
     tokens_create_command},
    {"tokens revoke", "NAME", "make a token useless",
     "Every node refuses it from now on; who uses it is cut off.", OPTIONS_OF_CLIENT, 1, 1, true,
     tokens_revoke_command},
    {"peers", "", "show whom a node exchanges optimistic keyspaces with",
     "Of the node that --endpoint names, or the first that answers. HEARD is when it last heard\n"
     "of the peer; KEYSPACES counts what the peer keeps, channels too.",
     OPTIONS_OF_CLIENT, 0, 0, true, peers_command},
    {"stability", "NAME", "show how stable an optimistic keyspace is",
     "As the node that --endpoint names, or the first that answers, knows it. The primary makes\n"
     "operations stable; the others are tentative. What deletes left behind goes once it is under\n"
     "the horizon.",
     OPTIONS_OF_CLIENT, 1, 1, true, stability_command},
    {"subscribe", "NAME", "let a node keep an optimistic keyspace or channel",
     "The node that --endpoint names, or the first that answers. A member keeps every optimistic\n"
     "keyspace, and every channel that it hears of.",
     OPTIONS_OF_CLIENT, 1, 1, true, subscribe_command},
    {"unsubscribe", "NAME", "let a roaming peer keep it no more",
     "Refused while something that was written there has reached no other peer.", OPTIONS_OF_CLIENT,
     1, 1, true, unsubscribe_command},
    {"exchange", "NAME [PEER]", "exchange an optimistic keyspace now",
     "With the peer of that id ('brusio peers'), or any. Returns when it has begun.",
     OPTIONS_OF_CLIENT, 1, 2, true, exchange_command},
    {"bundle export", "FILE", "write operations to a file, to be carried",
     "Of the keyspace or channel that --keyspace names, or of the only optimistic one. '-' is\n"
     "standard output. With --since, the id of the peer that it is for ('brusio peers'), the file\n"
     "is small, and enough for that peer alone.",
     OPTIONS_OF_CLIENT | BITS_KEY | OPTION_BIT(OPTION_SINCE), 1, 1, true, bundle_export_command},
    {"bundle import", "FILE", "take in operations from a file",
     "'-' is standard input. A file that was damaged is refused as a whole; one that is imported\n"
     "again changes nothing.",
     OPTIONS_OF_CLIENT | BITS_KEY, 1, 1, true, bundle_import_command},
};

static enum exit_code completion_command(struct session *session);
static enum exit_code manual_command(struct session *session);

static const struct command other_commands[] = {
    {"menu", "", "do all this from a menu", NULL, OPTIONS_OF_CLIENT | BITS_KEY, 0, 0, true,
     menu_command},
    {"demo", "", "see data stay available while a node fails",
     "Writes a few keys, fails and recovers a node under both strategies, and prints what it\n"
     "observes. Exit code 1 when anything is not as promised. Everything is put back at the end.",
     OPTIONS_OF_CLIENT, 0, 0, true, demo_command},
    {"cluster start", "--dir DIR", "start a cluster on this machine",
     "Makes a new cluster in DIR, or starts the nodes of the one that it holds that do not run,\n"
     "with the settings that it was made with; when none runs, --durability may be another one.\n"
     "Returns when every node serves. What keeps one from it is said, with the command that\n"
     "helps; the others serve all the same, and the exit code is 1.",
     OPTION_BIT(OPTION_DIR) | OPTION_BIT(OPTION_NODES) | OPTION_BIT(OPTION_HTTP_PORT) |
         OPTION_BIT(OPTION_REDIS_PORT) | OPTION_BIT(OPTION_PEER_PORT) | OPTION_BIT(OPTION_TOKEN) |
         OPTION_BIT(OPTION_TOKEN_FILE) | OPTION_BIT(OPTION_STRATEGY) |
         OPTION_BIT(OPTION_REPLICATION_FACTOR) | OPTION_BIT(OPTION_DURABILITY) |
         OPTION_BIT(OPTION_FOREGROUND),
     0, 0, false, cluster_start_command},
    {"cluster status", "--dir DIR", "show the processes of a cluster",
     "STATE is the process: running, frozen (it neither runs nor ends), leaving (it is being\n"
     "removed), stopped, or killed (it ended without being asked to stop). STATUS is what the\n"
     "cluster says of the node: alive, dead, absent (it is no member), or unknown when no node\n"
     "answers.",
     OPTION_BIT(OPTION_DIR), 0, 0, false, cluster_status_command},
    {"cluster add", "--dir DIR", "start one more node, which joins",
     "Returns when every node holds what it should.",
     OPTION_BIT(OPTION_DIR) | OPTION_BIT(OPTION_NEW_NODES), 0, 0, false, cluster_add_command},
    {"cluster remove", "--dir DIR NODE", "remove a node from the cluster",
     "The node serves until others hold what it holds; then its process ends, and its data\n"
     "directory goes. Its log stays.",
     OPTION_BIT(OPTION_DIR), 1, 1, false, cluster_remove_command},
    {"cluster stop", "--dir DIR", "stop every node",
     "SIGTERM first; SIGKILL for what still runs after 10 s.", OPTION_BIT(OPTION_DIR), 0, 0, false,
     cluster_stop_command},
    {"cluster kill", "--dir DIR NODE", "kill a node, as a crash would",
     "SIGKILL: the node has no time for anything.", OPTION_BIT(OPTION_DIR), 1, 1, false,
     cluster_kill_command},
    {"cluster restart", "--dir DIR [NODE]", "start a node again, or all",
     "Stops first what runs: without NODE, all at once. Returns when it serves, or waits for\n"
     "nodes that do not run: they can be started in any order.",
     OPTION_BIT(OPTION_DIR), 0, 1, false, cluster_restart_command},
    {"recover-voters", "--destroyed NODE,... DATA_DIRECTORY...",
     "go on when nodes are lost for ever, with most voters or the only copies of keys",
     "On the data directories of the stopped survivors: all of them, or what they know is lost.\n"
     "With --dir, those of a local cluster. Of nodes on several machines, copy each directory\n"
     "'voter' (it is small) to one machine, as COPIES/1/voter, COPIES/2/voter and so on, run this\n"
     "on COPIES/1 COPIES/2 ..., and copy them back. Prints what it finds and will do, asks, and\n"
     "writes a map of a new generation in which the survivors go on and the destroyed nodes are\n"
     "gone. These must never start on their old data again. Slots that only destroyed nodes had\n"
     "are an error unless they are given up with --accept-loss.",
     OPTION_BIT(OPTION_DIR) | OPTION_BIT(OPTION_DESTROYED) | OPTION_BIT(OPTION_ACCEPT_LOSS) |
         OPTION_BIT(OPTION_YES),
     0, CLUSTER_NODES_MAX, false, recover_voters_command},
    {"completion", "bash|zsh|fish", "print what lets a shell complete these commands",
     "For this shell alone: . <(brusio completion bash). The script says where it is kept.", 0, 1,
     OPTION_WORDS_MAX, false, completion_command},
    {"manual", "", "print all help as a manual page", "To read it: brusio manual | man -l -", 0, 0,
     0, false, manual_command},
};

// In the order in which the help shows them.
static const struct commands *const tables[] = {
    &(const struct commands){data_commands, sizeof data_commands / sizeof *data_commands},
    &annotate_commands,
    &(const struct commands){other_commands, sizeof other_commands / sizeof *other_commands},
};

static const struct command_list list = {tables, sizeof tables / sizeof *tables};

static const char environment_help[] =
    "Environment:\n"
    "  BRUSIO_ENDPOINT    as --endpoint; several are separated by commas\n"
    "  BRUSIO_TOKEN       as --token\n"
    "  BRUSIO_DIR         as --dir\n"
    "  BRUSIO_CA_FILE     who vouches for nodes with https://; else whom the system trusts\n"
    "  BRUSIO_AMULE_PASSWORD\n"
    "                     aMule's, for 'brusio amule sync'\n"
    "  BRUSIOD            the path of brusiod, for 'brusio cluster'; else it stands beside brusio\n"
    "  NO_COLOR           no colours\n"
    "\n"
    "Without any of these the endpoint is http://127.0.0.1:5000, with the token of this machine's\n"
    "own node (/etc/brusio/token), if it has one. Options go before the\n"
    "environment. When an endpoint does not answer within a second, or is cut off, the next is\n"
    "asked; a change that was sent and not refused is never sent again.\n";

static const char exit_code_help[] =
    "Exit codes:\n"
    "  0  success\n"
    "  1  the operation failed; standard error says why\n"
    "  2  the command line cannot be understood\n"
    "  3  get, delete: there is no such key; annotate show, edit, rm: no such annotation\n"
    "  4  the condition of --if-match or --if-absent does not hold\n"
    "  5  unavailable: no connection, no answer in time, no replica to answer, a node that is cut\n"
    "     off, or an unknown outcome (the change may or may not have taken effect)\n";

static void print_options(const struct session *session, uint64_t options)
{
    const struct option_spec *spec;
    for (unsigned id = 0; (spec = option_spec_of(&session->options, id)) != NULL; id++) {
        if ((options & OPTION_BIT(id)) != 0)
            option_spec_print(spec);
    }
}

static void print_summary(const struct command *command)
{
    int width = printf("  %s %s", command->name, command->operands);
    printf("%*s%s\n", width < OPTION_HELP_COLUMN ? OPTION_HELP_COLUMN - width : 1, "",
           command->summary);
}

static bool has_first_word(const struct command *command, const char *word)
{
    size_t length = strlen(word);
    return strncmp(command->name, word, length) == 0 &&
           (command->name[length] == ' ' || command->name[length] == '\0');
}

// A word with which a command begins.
static bool is_group(const char *word)
{
    const struct command *command;
    for (size_t i = 0; (command = command_at(&list, i)) != NULL; i++) {
        if (has_first_word(command, word))
            return true;
    }
    return false;
}

// The commands whose first word is `group`, or all for NULL.
static void print_summaries(const char *group)
{
    const struct command *command;
    printf("Commands:\n");
    for (size_t i = 0; (command = command_at(&list, i)) != NULL; i++) {
        if (group == NULL || has_first_word(command, group))
            print_summary(command);
    }
}

// The commands whose name begins with the whole of this one's.
static void print_related(const struct command *command)
{
    const char *before = "\nSee also:";
    size_t length = strlen(command->name);
    const struct command *other;
    for (size_t i = 0; (other = command_at(&list, i)) != NULL; i++) {
        if (strncmp(other->name, command->name, length) != 0 || other->name[length] != ' ')
            continue;
        printf("%s brusio %s", before, other->name);
        before = ",";
    }
    if (before[0] == ',')
        printf("\n");
}

static void print_command_help(const struct session *session, const struct command *command)
{
    printf("Usage: brusio %s%s%s [options]\n\n%c%s.\n", command->name,
           command->operands[0] != '\0' ? " " : "", command->operands,
           command->summary[0] - 'a' + 'A', command->summary + 1);
    if (command->detail != NULL)
        printf("%s\n", command->detail);
    printf("\nOptions:\n");
    print_options(session, (command->options & ~OPTIONS_OF_CLIENT) |
                               (command->connects ? 0 : command->options & OPTIONS_OF_CLIENT) |
                               BITS_COMMON);
    if (command->connects) {
        printf("\nWhich cluster:\n");
        print_options(session, command->options & OPTIONS_OF_CLIENT);
    }
    print_related(command);
    printf("\n%s", exit_code_help);
}

static void print_program_help(const struct session *session)
{
    printf("brusio: the command line of a brusio cluster, a replicated key-value store.\n\n"
           "Usage: brusio COMMAND [options]\n"
           "       brusio COMMAND --help\n\n");
    print_summaries(NULL);
    printf("\nWhich cluster, for the commands that talk to one:\n");
    print_options(session, OPTIONS_OF_CLIENT);
    printf("\nAll commands:\n");
    print_options(session, BITS_COMMON);
    printf("\n%s\n%s", environment_help, exit_code_help);
}

// Help for the words after `help`, or before --help.
static enum exit_code help(const struct session *session, const char *const *words, size_t count)
{
    size_t name_count;
    const struct command *command = command_find(&list, words, count, &name_count);
    if (count == 0)
        print_program_help(session);
    else if (command != NULL)
        print_command_help(session, command);
    else if (is_group(words[0]))
        print_summaries(words[0]);
    else
        return session_usage(session, "there is no command '%s': see 'brusio --help'", words[0]);
    return session_finish(session);
}

// The words and options fit the command; otherwise says what does not, and gives EXIT_CODE_USAGE.
static enum exit_code check_command(const struct session *session, const struct command *command)
{
    uint64_t extra = session->options.given & ~(command->options | BITS_COMMON);
    const struct option_spec *spec;
    for (unsigned id = 0; (spec = option_spec_of(&session->options, id)) != NULL; id++) {
        if ((extra & OPTION_BIT(id)) != 0)
            return session_usage(session, "'brusio %s' takes no --%s: see 'brusio %s --help'",
                                 command->name, spec->name, command->name);
    }
    if (session->word_count < command->words_min || session->word_count > command->words_max)
        return session_usage(session, "too %s words: brusio %s %s (see 'brusio %s --help')",
                             session->word_count < command->words_min ? "few" : "many",
                             command->name, command->operands, command->name);
    return EXIT_CODE_OK;
}

static enum exit_code completion_command(struct session *session)
{
    if (strcmp(session->words[0], "suggest") == 0)
        completion_suggest(&list, &session->options, BITS_COMMON, session->words + 1,
                           session->word_count - 1);
    else if (session->word_count > 1 || !completion_print_script(session->words[0]))
        return session_usage(session, "the shells are bash, zsh and fish");
    return session_finish(session);
}

static void print_manual_command(const struct command *command)
{
    char name[64];
    char text[2048];
    snprintf(name, sizeof name, "brusio %s", command->name);
    snprintf(text, sizeof text, "%c%s.%s%s", command->summary[0] - 'a' + 'A', command->summary + 1,
             command->detail != NULL ? "\n" : "", command->detail != NULL ? command->detail : "");
    manual_term(name, command->operands, text);
}

static enum exit_code manual_command(struct session *session)
{
    const struct command *command;
    const struct option_spec *spec;
    manual_begin("brusio(1)", BRUSIO_VERSION, "the command line of a brusio cluster");
    manual_heading("SYNOPSIS");
    manual_text("brusio COMMAND [options]");
    manual_heading("COMMANDS");
    manual_text("Which options a command takes is said by brusio COMMAND --help.");
    for (size_t i = 0; (command = command_at(&list, i)) != NULL; i++)
        print_manual_command(command);
    manual_heading("OPTIONS");
    for (unsigned id = 0; (spec = option_spec_of(&session->options, id)) != NULL; id++)
        manual_option(spec);
    manual_heading("NOTES");
    manual_lines(environment_help);
    manual_lines(exit_code_help);
    manual_heading("SEE ALSO");
    manual_text("brusiod(8)");
    return session_finish(session);
}

static enum exit_code run(struct session *session)
{
    const struct options *options = &session->options;
    const char *const *words = options->words;
    size_t count = options->word_count;
    if (count > 0 && strcmp(words[0], "help") == 0)
        return help(session, words + 1, count - 1);
    if (options_have(options, OPTION_HELP))
        return help(session, words, count);
    if (options_have(options, OPTION_VERSION) || (count == 1 && strcmp(words[0], "version") == 0)) {
        puts("brusio " BRUSIO_VERSION);
        return session_finish(session);
    }
    if (count == 0)
        return session_usage(session, "no command is given: see 'brusio --help'");
    size_t name_count;
    const struct command *command = command_find(&list, words, count, &name_count);
    if (command == NULL && is_group(words[0]))
        return session_usage(session, "'brusio %s' needs another word: see 'brusio %s --help'",
                             words[0], words[0]);
    if (command == NULL)
        return session_usage(session, "there is no command '%s': see 'brusio --help'", words[0]);
    session->words = words + name_count;
    session->word_count = count - name_count;
    enum exit_code code = check_command(session, command);
    if (code == EXIT_CODE_OK && command->connects)
        code = session_connect(session);
    return code == EXIT_CODE_OK ? command->run(session) : code;
}

int main(int argc, char **argv)
{
    struct session *session = memory_zeroed(1, sizeof *session);
    struct errmsg detail = {0};
    enum err e = options_parse(&session->options, &annotate_options, argc > 0 ? argc - 1 : 0,
                               argv + 1, &detail);
    output_init(&session->output, options_have(&session->options, OPTION_JSON));
    session->signed_family = &annotate_backup;
    enum exit_code code = e == ERR_OK ? run(session) : session_usage(session, "%s", detail.text);
    session_release(session);
    free(session);
    return (int)code;
}
