// The commands of brusio, with their help texts, in the order in which the help lists them.
#include "prog/brusio/command_table.h"

#include "app/annotations/cli/annotate_commands.h"
#include "cli/backup/backup_commands.h"
#include "cli/backup/dump_commands.h"
#include "cli/cluster/cluster_commands.h"
#include "cli/cluster/cluster_membership.h"
#include "cli/commands/call_command.h"
#include "cli/commands/compact_command.h"
#include "cli/commands/demo.h"
#include "cli/commands/keyspace_commands.h"
#include "cli/commands/kv_commands.h"
#include "cli/commands/lock_command.h"
#include "cli/commands/membership_commands.h"
#include "cli/commands/menu.h"
#include "cli/commands/node_commands.h"
#include "cli/commands/outcome_commands.h"
#include "cli/commands/space_commands.h"
#include "cli/commands/token_commands.h"
#include "cli/commands/txn_command.h"
#include "cli/commands/usage_command.h"
#include "cli/commands/verify_command.h"
#include "cli/session/completion.h"
#include "prog/brusio/help.h"
#include "prog/brusio/import_entry.h"
#include "prog/brusio/join_command.h"
#include "prog/brusio/recover_voters.h"

#define BITS_KEY OPTION_BIT(OPTION_KEYSPACE)
#define BITS_PLACEMENT                                                                             \
    (OPTION_BIT(OPTION_STRATEGY) | OPTION_BIT(OPTION_REPLICATION_FACTOR) |                         \
     OPTION_BIT(OPTION_MIN_IN_SYNC) | OPTION_BIT(OPTION_PRIMARIES))
#define BITS_STRONG                                                                                \
    (BITS_PLACEMENT | OPTION_BIT(OPTION_PREFERRED_NODE) | OPTION_BIT(OPTION_PREFERRED_ZONE) |      \
     OPTION_BIT(OPTION_PIPELINE_ORDER) | OPTION_BIT(OPTION_KEY_INDEX) | OPTION_BIT(OPTION_POPS) |  \
     OPTION_BIT(OPTION_SIZE_LIMIT) | OPTION_BIT(OPTION_EVICTION))
#define BITS_OPTIMISTIC                                                                            \
    (OPTION_BIT(OPTION_MODE) | OPTION_BIT(OPTION_FAMILY) | OPTION_BIT(OPTION_SIGNED) |             \
     OPTION_BIT(OPTION_FIRST_WINS) | OPTION_BIT(OPTION_RUMOR_K) | OPTION_BIT(OPTION_RUMOR) |       \
     OPTION_BIT(OPTION_ANTI_ENTROPY) | OPTION_BIT(OPTION_AUDIT) | OPTION_BIT(OPTION_RETENTION) |   \
     OPTION_BIT(OPTION_OUTCOME_RETENTION) | OPTION_BIT(OPTION_STABILITY))

static enum exit_code menu_command(struct session *session)
{
    return menu_run(session, annotate_choices, ANNOTATE_CHOICES);
}

static enum exit_code completion_command(struct session *session)
{
    if (strcmp(session->words[0], "suggest") == 0)
        completion_suggest(&command_table, &session->options, OPTIONS_COMMON, session->words + 1,
                           session->word_count - 1);
    else if (session->word_count > 1 || !completion_print_script(session->words[0]))
        return session_usage(session, "the shell must be bash, zsh or fish");
    return session_finish(session);
}

static enum exit_code manual_command(struct session *session)
{
    help_print_manual(&command_table, &session->options);
    return session_finish(session);
}

static const struct command keys[] = {
    {.name = "put",
     .operands = "KEY VALUE|-",
     .summary = "write a value",
     .detail = "If VALUE is '-', the value is read from standard input. --file reads the value\n"
               "from a file instead.\n"
               "With --ttl TIME, the key expires after TIME.",
     .examples = "brusio put greeting hello\n"
                 "brusio put session:42 alice --ttl 1h --if-absent",
     .options = OPTIONS_OF_CLIENT | BITS_KEY | OPTION_BIT(OPTION_FILE) |
                OPTION_BIT(OPTION_IF_MATCH) | OPTION_BIT(OPTION_IF_ABSENT) |
                OPTION_BIT(OPTION_TTL) | OPTION_BIT(OPTION_WAIT),
     .words_min = 1,
     .words_max = 2,
     .connects = true,
     .run = put_command},
    {.name = "get",
     .operands = "KEY",
     .summary = "print a value",
     .detail = "Prints the bytes of the value unchanged, and adds a newline on a terminal.\n"
               "With --json, a value that is not UTF-8 is returned as \"value_base64\".\n"
               "In an optimistic keyspace the node answers from its local replica. If the key\n"
               "has conflicting versions, a warning goes to standard error; --conflicts and\n"
               "--json show those versions.\n"
               "A list, set, sorted set, hash or stream is printed with one item per line, and\n"
               "with tabs between an item's parts.",
     .examples = "brusio get greeting\n"
                 "brusio get greeting --json",
     .options = OPTIONS_OF_CLIENT | BITS_KEY | OPTION_BIT(OPTION_LOCAL) |
                OPTION_BIT(OPTION_STABLE) | OPTION_BIT(OPTION_CONFLICTS),
     .words_min = 1,
     .words_max = 1,
     .connects = true,
     .run = get_command},
    {.name = "delete",
     .operands = "KEY",
     .summary = "delete a key",
     .detail = "With --prefix instead of KEY, deletes every key that has the prefix. On a\n"
               "terminal, the command first asks for confirmation. Elsewhere, an empty prefix\n"
               "needs --yes.",
     .examples = "brusio delete greeting\n"
                 "brusio delete --prefix session: --yes",
     .options = OPTIONS_OF_CLIENT | BITS_KEY | OPTION_BIT(OPTION_IF_MATCH) |
                OPTION_BIT(OPTION_PREFIX) | OPTION_BIT(OPTION_YES) | OPTION_BIT(OPTION_WAIT),
     .words_max = 1,
     .connects = true,
     .run = delete_command},
    {.name = "txn",
     .operands = "JSON|-",
     .summary = "check, read and write several keys atomically",
     .detail = "If all conditions in \"if\" hold, the operations in \"then\" run, and otherwise\n"
               "those in \"else\". A condition has a \"key\" and one of \"exists\", \"etag\" and\n"
               "\"value\". An operation has an \"op\" (get, put or delete) and a \"key\". A put\n"
               "also has a \"value\", and may have a \"ttl\" in seconds.\n"
               "Prints one line per operation. The exit code is 4 if a condition failed.\n"
               "In a first-wins keyspace, all writes share one etag and one outcome.\n"
               "'-' reads the transaction from standard input, and --file from a file.",
     .examples = "brusio txn '{\"then\": [{\"op\": \"get\", \"key\": \"greeting\"}]}'\n"
                 "brusio txn --file transfer.json",
     .options = OPTIONS_OF_CLIENT | BITS_KEY | OPTION_BIT(OPTION_FILE) | OPTION_BIT(OPTION_WAIT) |
                OPTION_BIT(OPTION_STABLE),
     .words_max = 1,
     .connects = true,
     .run = txn_command},
    {.name = "call",
     .operands = "COMMAND [ARGUMENT...]",
     .summary = "run a Redis command",
     .detail = "Needs no Redis port. Unless the output is a terminal, each element of the\n"
               "reply is printed unchanged on its own line. An error reply makes the command\n"
               "fail. Blocking commands such as BLPOP return at once. Put '--' before\n"
               "arguments that start with '--'.",
     .examples = "brusio call HSET user:1 name Ada\n"
                 "brusio call LRANGE jobs 0 -1 --json",
     .options = OPTIONS_OF_CLIENT | BITS_KEY,
     .words_min = 1,
     .words_max = OPTION_WORDS_MAX - 1,
     .connects = true,
     .run = call_command},
    {.name = "list",
     .operands = "",
     .summary = "list keys in sorted order",
     .detail = "Prints a table on a terminal, and otherwise one key per line. In the line\n"
               "format, \\xXX stands for a byte that is not printable, and \\\\ for a\n"
               "backslash. A tab separates a key from its value. With --json, \"complete\"\n"
               "is false if an error cut the listing short. An optimistic keyspace\n"
               "supports only --prefix and --limit, and is sorted only on a terminal.",
     .examples = "brusio list --prefix session: --limit 20\n"
                 "brusio list --prefix config/ --delimiter / --values\n"
                 "brusio list --start log:2026-01 --end log:2026-02",
     .options = OPTIONS_OF_CLIENT | BITS_KEY | OPTION_BIT(OPTION_PREFIX) |
                OPTION_BIT(OPTION_START) | OPTION_BIT(OPTION_END) | OPTION_BIT(OPTION_DELIMITER) |
                OPTION_BIT(OPTION_VALUES) | OPTION_BIT(OPTION_LIMIT),
     .connects = true,
     .run = list_command},
    {.name = "usage",
     .operands = "",
     .summary = "show which keys take the most space",
     .detail = "Sums the keys and their sizes by prefix and type, counts those without a TTL,\n"
               "and lists the largest. A prefix ends at the first : or / after --prefix.\n"
               "--limit sets the number of prefixes shown (20 by default). The command pauses\n"
               "after every 1,000 keys, so that other clients keep their speed. After Ctrl-C,\n"
               "it prints what it has measured as a sample, and the exit code is 1. With\n"
               "--json, \"complete\" is false for a sample.",
     .examples = "brusio usage\n"
                 "brusio usage --prefix bull: --json\n"
                 "brusio usage --sample 100000",
     .options = OPTIONS_OF_CLIENT | BITS_KEY | OPTION_BIT(OPTION_PREFIX) |
                OPTION_BIT(OPTION_LIMIT) | OPTION_BIT(OPTION_SAMPLE),
     .connects = true,
     .run = usage_command},
    {.name = "watch",
     .operands = "",
     .summary = "print changes to keys until Ctrl-C",
     .detail = "Prints one line per change: the event (put, delete or expired), the key and\n"
               "its version. The line 'reset' means that changes may have been missed. The\n"
               "watch then prints every existing key as a 'put' event, followed by the line\n"
               "'current'. If the node fails or loses its quorum, the watch continues at\n"
               "another endpoint.\n"
               "In an optimistic keyspace, a 'put' line also has the value's state and marks a\n"
               "conflict. A first-wins keyspace adds the events 'final' and 'rejected'.",
     .examples = "brusio watch --prefix config/",
     .options = OPTIONS_OF_CLIENT | BITS_KEY | OPTION_BIT(OPTION_PREFIX),
     .connects = true,
     .run = watch_command},
    {.name = "lock",
     .operands = "NAME COMMAND...",
     .summary = "run a command while holding a lock",
     .detail = "Waits for the lock, runs COMMAND, releases the lock and returns the exit code\n"
               "of COMMAND. With --no-wait, exits with code 4 if the lock is taken. Put '--'\n"
               "before a COMMAND that has options.\n"
               "The lock is stored as the key NAME. The key expires after --ttl (default 15s)\n"
               "and is renewed while the command runs. If renewals keep failing, or brusio is\n"
               "killed, the command and all its descendants get SIGTERM, and then SIGKILL\n"
               "before the lock can expire.\n"
               "brusio forwards SIGTERM to the command and its descendants; a second SIGTERM\n"
               "kills them.\n"
               "Background processes that outlive the command are stopped before the lock is\n"
               "released, unless they have started their own session, as daemons do.\n"
               "The variable BRUSIO_FENCE holds a fencing number that grows with each holder.\n"
               "The protected resource can reject requests that carry a lower number.",
     .examples = "brusio lock nightly-report -- sh report.sh\n"
                 "brusio lock migration --ttl 1m --no-wait -- ./migrate --all",
     .options = OPTIONS_OF_CLIENT | BITS_KEY | OPTION_BIT(OPTION_TTL) | OPTION_BIT(OPTION_NO_WAIT),
     .words_min = 2,
     .words_max = OPTION_WORDS_MAX - 1,
     .connects = true,
     .run = lock_command},
};

static const struct command files[] = {
    {.name = "export",
     .operands = "FILE|URL|-",
     .summary = "export keys to a file or a Redis server",
     .detail = "Writes one JSON object per line, such as {\"key\":\"a\",\"value\":\"1\"}, in\n"
               "no particular order. If FILE ends in .csv or .tsv, writes a table instead. If\n"
               "FILE ends in .resp, writes commands for 'redis-cli --pipe'. Every format holds\n"
               "keys of all types with their expiry times.\n"
               "With an admin token, the export of a strong keyspace shows one moment.\n"
               "If FILE ends in .rdb, writes a snapshot of all databases and the function\n"
               "libraries that Redis and Valkey load. That needs an admin token.\n"
               "With the URL redis://[[USER]:PASSWORD@]HOST[:PORT][/DATABASE], it writes all\n"
               "databases, or that one, and the function libraries to a Redis server. --replace\n"
               "first empties that server or database. It exits with 4 if it omits anything.",
     .examples = "brusio export keys.jsonl\n"
                 "brusio export dump.rdb\n"
                 "brusio export redis://localhost:6379 --replace\n"
                 "brusio export users.csv --prefix user:",
     .options = OPTIONS_OF_CLIENT | OPTION_BIT(OPTION_FUNCTIONS_ONLY) | BITS_KEY |
                OPTION_BIT(OPTION_PREFIX) | OPTION_BIT(OPTION_REPLACE) | OPTION_BIT(OPTION_YES) |
                OPTION_BIT(OPTION_RDB) | OPTION_BIT(OPTION_COMPLETE),
     .words_min = 1,
     .words_max = 1,
     .connects = true,
     .run = export_command},
    {.name = "import",
     .operands = "FILE|URL|-",
     .summary = "import keys from a file or a Redis server",
     .detail = "Reads JSON objects or a CSV or TSV table with the fields 'key' and 'value',\n"
               "Redis SET commands, or the output of 'brusio export', 'consul kv export' or\n"
               "'etcdctl get -w json'. An optional field 'expires' (a time) or 'ttl' (seconds)\n"
               "sets the key's expiry. The whole file is checked first, so a file with an\n"
               "error changes nothing. If a key, field or expiry would be dropped or changed,\n"
               "nothing is imported and the exit code is 4, unless --ignore accepts that loss.\n"
               "With --if-absent, existing keys are not overwritten. An interrupted import is\n"
               "safe to repeat.\n"
               "It also reads a Redis snapshot: an RDB file, or the running server at the URL\n"
               "redis://[[USER]:PASSWORD@]HOST[:PORT][/DATABASE]. Each database keeps its\n"
               "number. With --keyspace, only the first database is imported.\n"
               "An append-only file, or its directory, is replayed into empty keyspaces.\n"
               "--replace first empties each keyspace that receives a database. --follow then\n"
               "applies the server's writes and shows the lag. After Enter or SIGUSR1, it\n"
               "finishes as soon as the writes have stopped. Name all nodes as endpoints, so\n"
               "that it survives the failure of one. --compare reports the keys and functions\n"
               "that differ. Both exit with 4 if anything is skipped, left over or different,\n"
               "unless --ignore accepts it.\n"
               "The users of a server, or of a file named *.acl or *.conf, become password\n"
               "tokens. --replace also updates the tokens of an earlier import.",
     .examples = "brusio import dump.rdb\n"
                 "brusio import users.acl\n"
                 "brusio import appendonlydir\n"
                 "brusio import redis://localhost:6379 --follow --replace\n"
                 "brusio import keys.csv --charset windows-1252 --dry-run\n"
                 "brusio import keys.jsonl --if-absent\n"
                 "consul kv export app/ | brusio import -",
     .options = OPTIONS_OF_CLIENT | BITS_KEY | OPTION_BIT(OPTION_IF_ABSENT) |
                OPTION_BIT(OPTION_DRY_RUN) | OPTION_BIT(OPTION_REPLACE) | OPTION_BIT(OPTION_YES) |
                OPTION_BIT(OPTION_FOLLOW) | OPTION_BIT(OPTION_COMPARE) | OPTION_BIT(OPTION_IGNORE) |
                OPTION_BIT(OPTION_CHARSET) | OPTION_BIT(OPTION_USERS),
     .words_min = 1,
     .words_max = 1,
     .connects = true,
     .run = import_entry_command},
    {.name = "backup",
     .operands = "FILE|-",
     .summary = "write a point-in-time backup",
     .detail = "Saves the keys, values and settings of all keyspaces, or only of --keyspace,\n"
               "while writes continue. The backup of strong keyspaces is a consistent\n"
               "snapshot. Optimistic keyspaces are saved from the local copy of the node that\n"
               "handles the request.\n"
               "A backup of all keyspaces also contains the token hashes, the lease length,\n"
               "the time limit, and the people with their private keys.\n"
               "An existing FILE is replaced only once the backup is complete. Only the owner\n"
               "of the file can read it.",
     .examples = "brusio backup monday.backup",
     .options = OPTIONS_OF_CLIENT | BITS_KEY,
     .words_min = 1,
     .words_max = 1,
     .connects = true,
     .run = backup_command},
    {.name = "inspect-backup",
     .operands = "FILE|-",
     .summary = "verify a backup and describe it",
     .detail = "Reads the whole file, and prints its time, cluster, release and keyspaces.\n"
               "It needs no cluster.",
     .examples = "brusio inspect-backup monday.backup",
     .options = OPTION_BIT(OPTION_HEADER),
     .words_min = 1,
     .words_max = 1,
     .run = inspect_backup_command},
    {.name = "record-backup",
     .operands = "EVENT",
     .summary = "update the backup metrics from a script",
     .detail = "EVENT is stored, rehearsal-started or rehearsal-passed. A backup to a file\n"
               "records 'stored' itself. After a backup to a pipe, record it once both ends\n"
               "have succeeded.",
     .examples = "brusio record-backup stored",
     .options = OPTIONS_OF_CLIENT,
     .words_min = 1,
     .words_max = 1,
     .connects = true,
     .run = record_backup_command},
    {.name = "restore",
     .operands = "FILE|-",
     .summary = "restore a backup",
     .detail = "Restores into keyspaces that are empty or do not exist; --replace also\n"
               "overwrites keyspaces that have keys, and asks first on a terminal. With\n"
               "--keyspace, restores only that keyspace, which --as can give a new name.\n"
               "A damaged or truncated file is rejected before anything is written.\n"
               "Tokens, people, the lease length and the time limit are restored only\n"
               "into a new cluster. Roaming peers then join that cluster and send it what the\n"
               "backup lacks, unless you pass --rehearsal. Anything that is not restored is\n"
               "listed on standard error.\n"
               "--match takes a pattern like that of KEYS. It overwrites the matching keys in\n"
               "existing keyspaces, and leaves all other keys and all settings alone. With\n"
               "--replace, it also deletes the matching keys that the backup lacks.\n"
               "--if-absent writes only the keys that are missing from existing keyspaces.\n"
               "Both refuse to make a cache evict other keys, unless you pass --evict.\n"
               "--dry-run counts the keys that would be created, changed and deleted. Keys\n"
               "that already have their saved values are never written.",
     .examples = "brusio restore monday.backup\n"
                 "brusio restore monday.backup --match 'cart:*' --if-absent --dry-run\n"
                 "brusio restore monday.backup --keyspace orders --as orders-monday\n"
                 "brusio restore monday.backup --keyspace orders --replace",
     .options = OPTIONS_OF_CLIENT | BITS_KEY | OPTION_BIT(OPTION_REPLACE) |
                OPTION_BIT(OPTION_REHEARSAL) | OPTION_BIT(OPTION_MATCH) | OPTION_BIT(OPTION_AS) |
                OPTION_BIT(OPTION_EXCLUDE) | OPTION_BIT(OPTION_IF_ABSENT) |
                OPTION_BIT(OPTION_EVICT) | OPTION_BIT(OPTION_DRY_RUN) | OPTION_BIT(OPTION_YES),
     .words_min = 1,
     .words_max = 1,
     .connects = true,
     .run = restore_command},
    {.name = "digest",
     .operands = "",
     .summary = "print a checksum of each keyspace",
     .detail = "Covers all keyspaces, or only --keyspace. Keyspaces with the same keys and\n"
               "values have the same digest, in any cluster.",
     .examples = "brusio digest --keyspace orders",
     .options = OPTIONS_OF_CLIENT | BITS_KEY,
     .connects = true,
     .run = digest_command},
};

static const struct command keyspaces[] = {
    {.name = "keyspaces",
     .alias = "keyspaces list",
     .operands = "",
     .summary = "list keyspaces",
     .examples = "brusio keyspaces",
     .options = OPTIONS_OF_CLIENT,
     .connects = true,
     .run = keyspaces_command},
    {.name = "keyspaces create",
     .operands = "NAME",
     .summary = "create a keyspace",
     .detail = "A strong keyspace takes the options from --strategy to --eviction.\n"
               "An optimistic keyspace takes the other options, which cannot be\n"
               "changed later. A family, such as 'lists', is a namespace of channels, such as\n"
               "'lists/home'. A channel is created on first use.\n"
               "The command prints the database number that Redis clients select.",
     .examples = "brusio keyspaces create orders --strategy consistent\n"
                 "brusio keyspaces create carts --mode optimistic --retention 30d",
     .options = OPTIONS_OF_CLIENT | OPTION_BIT(OPTION_DATABASE) | BITS_STRONG | BITS_OPTIMISTIC,
     .words_min = 1,
     .words_max = 1,
     .connects = true,
     .run = keyspaces_create_command},
    {.name = "keyspaces change",
     .operands = "NAME",
     .summary = "change a keyspace's settings",
     .detail = "An optimistic keyspace can change only its database number. That option cannot\n"
               "be combined with others, and also affects the clients that are connected.\n"
               "Before it gives a keyspace several primaries, it asks for confirmation if\n"
               "commands of the last day had keys in several slots.",
     .examples = "brusio keyspaces change orders --min-in-sync 3\n"
                 "brusio keyspaces change cache --size-limit 2GiB --eviction allkeys-lru",
     .options =
         OPTIONS_OF_CLIENT | OPTION_BIT(OPTION_DATABASE) | BITS_STRONG | OPTION_BIT(OPTION_YES),
     .words_min = 1,
     .words_max = 1,
     .connects = true,
     .run = keyspaces_change_command},
    {.name = "keyspaces regroup",
     .operands = "NAME",
     .summary = "merge a keyspace's many small shards",
     .detail = "Gives a sharded keyspace about one shard per node, which makes writes cheaper.\n"
               "Use it if a keyspace has far more shards than nodes. The command first prints how\n"
               "much data will be copied. Reads and writes continue meanwhile.",
     .examples = "brusio keyspaces regroup default --dry-run",
     .options = OPTIONS_OF_CLIENT | OPTION_BIT(OPTION_YES) | OPTION_BIT(OPTION_DRY_RUN),
     .words_min = 1,
     .words_max = 1,
     .connects = true,
     .run = keyspaces_regroup_command},
    {.name = "keyspaces resume",
     .operands = "NAME [KEY...]",
     .summary = "restart first-wins decisions, or accept lost keys",
     .detail = "A first-wins keyspace decides nothing after a restore, or after most voters were\n"
               "lost, because a roaming peer may hold the only copy of a decision. Synchronize\n"
               "every peer with the cluster first, over the network or with a bundle.\n"
               "Invited devices upload lists of the decisions that a restore has lost. This\n"
               "command shows them, and restores them if you confirm it or pass --yes.\n"
               "On a single node, devices offer their copies of damaged first-wins keys in the\n"
               "same way. An outdated roaming peer can have values that a damaged node has either\n"
               "lost or deleted. The command shows these values in doubt, and restores only those\n"
               "of the KEYs or of --prefix. It gives up all other damaged keys.",
     .examples = "brusio keyspaces resume seats --dry-run\n"
                 "brusio keyspaces resume seats\n"
                 "brusio keyspaces resume notes shopping",
     .options = OPTIONS_OF_CLIENT | OPTION_BIT(OPTION_YES) | OPTION_BIT(OPTION_DRY_RUN) |
                OPTION_BIT(OPTION_DISCARD_LOST) | OPTION_BIT(OPTION_PREFIX),
     .words_min = 1,
     .words_max = OPTION_WORDS_MAX - 1,
     .connects = true,
     .run = keyspaces_resume_command},
    {.name = "keyspaces handover",
     .operands = "NAME [NODE]",
     .summary = "move a keyspace's primary",
     .detail = "Makes NODE the primary, or the next node that is in sync. No request fails, and\n"
               "no data is copied. If the keyspace has several primaries, set --preferred-node\n"
               "or --preferred-zone with 'brusio keyspaces change' instead.",
     .examples = "brusio keyspaces handover default 2",
     .options = OPTIONS_OF_CLIENT,
     .words_min = 1,
     .words_max = 2,
     .connects = true,
     .run = keyspaces_handover_command},
    {.name = "keyspaces delete",
     .operands = "NAME",
     .summary = "delete a keyspace and all its keys",
     .detail = "On a terminal, shows the number of keys and asks for confirmation. Scripts\n"
               "must pass --yes. A node that is down deletes its copy when it returns. A new\n"
               "keyspace can reuse the name, and starts empty.",
     .examples = "brusio keyspaces delete orders --yes",
     .options = OPTIONS_OF_CLIENT | OPTION_BIT(OPTION_YES),
     .words_min = 1,
     .words_max = 1,
     .connects = true,
     .run = keyspaces_delete_command},
    {.name = "strategy",
     .operands = "full|consistent",
     .summary = "set the replication strategy",
     .detail = "Applies to the keyspace 'default'. For other keyspaces, use 'brusio keyspaces\n"
               "change'. Waits a few seconds for the data to move, and reports if the move is\n"
               "still running.",
     .examples = "brusio strategy full\n"
                 "brusio strategy consistent --replication-factor 2",
     .options = OPTIONS_OF_CLIENT | OPTION_BIT(OPTION_REPLICATION_FACTOR),
     .words_min = 1,
     .words_max = 1,
     .connects = true,
     .run = strategy_command},
    {.name = "nodes-for",
     .operands = "KEY",
     .summary = "show which nodes store a key",
     .examples = "brusio nodes-for greeting",
     .options = OPTIONS_OF_CLIENT | BITS_KEY,
     .words_min = 1,
     .words_max = 1,
     .connects = true,
     .run = nodes_for_command},
};

static const struct command node_commands[] = {
    {.name = "nodes",
     .alias = "nodes list",
     .operands = "",
     .summary = "list the nodes of the cluster",
     .detail = "The columns count hash slots, summed over all keyspaces. IN SYNC counts the\n"
               "slots that the node has up to date, JOINING those that it is copying, and\n"
               "TARGET those that it should store. PROGRESS is the share of the TARGET slots\n"
               "that are in sync.",
     .examples = "brusio nodes\n"
                 "brusio nodes --json",
     .options = OPTIONS_OF_CLIENT,
     .connects = true,
     .run = nodes_command},
    {.name = "nodes add",
     .operands = "HOST:PORT",
     .summary = "add a node to the cluster",
     .detail = "HOST:PORT is the address at which the new node will listen for other nodes.\n"
               "Prints the command to run on that machine. Then waits until the node has\n"
               "joined and copied its data.",
     .examples = "brusio nodes add db4.example.com:5100",
     .options = OPTIONS_OF_CLIENT | OPTION_BIT(OPTION_NO_WAIT),
     .words_min = 1,
     .words_max = 1,
     .connects = true,
     .run = nodes_add_command},
    {.name = "nodes remove",
     .operands = "NODE",
     .summary = "remove a node from the cluster",
     .detail = "The node keeps serving until other nodes have copied its data, and then its\n"
               "process exits. The command waits until the node is removed. A dead node can be\n"
               "removed too. On a terminal, asks for confirmation.",
     .examples = "brusio nodes remove 4",
     .options = OPTIONS_OF_CLIENT | OPTION_BIT(OPTION_YES) | OPTION_BIT(OPTION_NO_WAIT),
     .words_min = 1,
     .words_max = 1,
     .connects = true,
     .run = nodes_remove_command},
    {.name = "fail",
     .operands = "NODE",
     .summary = "take a node's replicas offline (a drill)",
     .detail = "Simulates a failure: the node's replicas stop serving until you run 'brusio\n"
               "recover'. The node's process keeps running, forwards requests and still votes,\n"
               "so a drill does not test the loss of quorum. To simulate a crash, use 'brusio\n"
               "cluster kill'.",
     .examples = "brusio fail 2",
     .options = OPTIONS_OF_CLIENT,
     .words_min = 1,
     .words_max = 1,
     .connects = true,
     .run = fail_command},
    {.name = "recover",
     .operands = "NODE|--all",
     .summary = "bring a node back online after 'brusio fail'",
     .detail = "Returns when the node's replicas serve requests again.",
     .examples = "brusio recover 2\n"
                 "brusio recover --all",
     .options = OPTIONS_OF_CLIENT | OPTION_BIT(OPTION_ALL),
     .words_max = 1,
     .connects = true,
     .run = recover_command},
    {.name = "lease",
     .operands = "[TIME]",
     .summary = "show or set the failure-detection timeout",
     .detail = "A node that does not respond for TIME is considered down. The range is 200ms\n"
               "to 60s, and the default is 1s. A number without a unit means milliseconds.\n"
               "Choose more than twice the longest round trip between nodes.",
     .examples = "brusio lease\n"
                 "brusio lease 3s",
     .options = OPTIONS_OF_CLIENT,
     .words_max = 1,
     .connects = true,
     .run = lease_command},
    {.name = "time-limit",
     .operands = "[TIME]",
     .summary = "show or set how long a command or script may run",
     .detail = "A Redis command, transaction or script that runs for longer than TIME is stopped\n"
               "and has no effect. Other clients wait while it runs. The range is 200ms to 10m,\n"
               "and the default is 10s. A number without a unit means milliseconds.",
     .examples = "brusio time-limit\n"
                 "brusio time-limit 30s",
     .options = OPTIONS_OF_CLIENT,
     .words_max = 1,
     .connects = true,
     .run = time_limit_command},
    {.name = "compact",
     .operands = "[NODE]",
     .summary = "return unused disk space to the file system",
     .detail = "Rewrites the store of each node, one node at a time, while the nodes keep\n"
               "serving. With NODE, compacts only that node. A node needs enough free disk\n"
               "space for a copy of its data. If you interrupt the command, the current node\n"
               "finishes its compaction.",
     .examples = "brusio compact\n"
                 "brusio compact 2",
     .options = OPTIONS_OF_CLIENT,
     .words_max = 1,
     .connects = true,
     .run = compact_command},
    {.name = "verify",
     .operands = "[NODE]",
     .summary = "check the stores for damage, and repair it",
     .detail = "Reads the whole store of each node, one node at a time, compares the replicas,\n"
               "and repairs damage from an intact copy. The nodes keep serving. With NODE,\n"
               "checks only that node. The exit code is 1 if damage could not be repaired, and\n"
               "5 if a node could not be checked.",
     .examples = "brusio verify\n"
                 "brusio verify 2\n"
                 "brusio verify --save-copies recovered",
     .options = OPTIONS_OF_CLIENT | OPTION_BIT(OPTION_SAVE_COPIES),
     .words_max = 1,
     .connects = true,
     .run = verify_command},
    {.name = "recover-voters",
     .operands = "--destroyed NODE,... DATA_DIRECTORY...",
     .summary = "recover from a permanent loss of quorum",
     .detail = "Use this command when a majority of the voters, or the only copies of some\n"
               "keys, are permanently lost, or when the nodes wait after a power loss for one\n"
               "that will never return. Stop all surviving nodes and pass the data\n"
               "directories of all of them: the state of an omitted survivor is lost. For a\n"
               "local cluster, use --dir.\n"
               "If the survivors are on several machines, copy the small 'voter' directory of\n"
               "each to one machine, as COPIES/1/voter, COPIES/2/voter and so on. Run the\n"
               "command on COPIES/1 COPIES/2 ..., and then copy the directories back.\n"
               "The command prints its plan, asks for confirmation, and writes a new cluster\n"
               "map without the destroyed nodes. Never start those nodes on their old data\n"
               "again. If some slots were stored only on the destroyed nodes, the command\n"
               "fails unless you pass --accept-loss. Those slots then continue from the newest\n"
               "complete copy, and a node whose copy is replaced saves its stores first.",
     .examples = "brusio recover-voters --dir run --destroyed 2,3",
     .options = OPTION_BIT(OPTION_DIR) | OPTION_BIT(OPTION_DESTROYED) |
                OPTION_BIT(OPTION_ACCEPT_LOSS) | OPTION_BIT(OPTION_ACCEPT_INCOMPLETE) |
                OPTION_BIT(OPTION_YES),
     .words_max = CLUSTER_NODES_MAX,
     .run = recover_voters_command},
    {.name = "resolve-rollback",
     .operands = "NODE",
     .summary = "continue a halted cluster from one node's data",
     .detail = "A cluster halts if some nodes have continued from older copies of their data\n"
               "directories, and another node returns that has seen later writes. This command\n"
               "keeps the data of NODE. The other nodes discard whatever differs, so first copy\n"
               "any data directory that you may still need. 'brusio nodes' names both sides.",
     .examples = "brusio resolve-rollback 3",
     .options = OPTIONS_OF_CLIENT,
     .words_min = 1,
     .words_max = 1,
     .connects = true,
     .run = resolve_rollback_command},
};

static const struct command tokens[] = {
    {.name = "tokens list",
     .operands = "",
     .summary = "list the named tokens",
     .detail = "The tokens themselves cannot be shown, because nodes store only their hashes.",
     .examples = "brusio tokens list",
     .options = OPTIONS_OF_CLIENT,
     .connects = true,
     .run = tokens_list_command},
    {.name = "tokens create",
     .operands = "NAME",
     .summary = "create a token for a program or person",
     .detail = "Prints the token once; it cannot be shown again. --role sets its permissions.\n"
               "--keyspace (a comma-separated list) and --prefix restrict the token to the\n"
               "matching keys. Most Redis job queues and lock libraries need --scripts.\n"
               "A restricted token needs --pubsub for channels outside its prefix.\n"
               "The root token remains valid and has full access. Redis clients authenticate\n"
               "with the token alone, or with NAME and the token. With --password-file, they\n"
               "need NAME and the password, or only the password if NAME is 'default'.",
     .examples = "brusio tokens create shop --role write --keyspace orders\n"
                 "brusio tokens create billing --role write --password-file billing.txt",
     .options = OPTIONS_OF_CLIENT | BITS_KEY | OPTION_BIT(OPTION_PREFIX) | OPTION_BIT(OPTION_ROLE) |
                OPTION_BIT(OPTION_SCRIPTS) | OPTION_BIT(OPTION_PUBSUB) |
                OPTION_BIT(OPTION_NO_FLUSH) | OPTION_BIT(OPTION_PASSWORD_FILE),
     .words_min = 1,
     .words_max = 1,
     .connects = true,
     .run = tokens_create_command},
    {.name = "tokens revoke",
     .operands = "NAME",
     .summary = "revoke a token",
     .detail = "Every node rejects the token from now on, and disconnects clients that use it.",
     .examples = "brusio tokens revoke shop",
     .options = OPTIONS_OF_CLIENT,
     .words_min = 1,
     .words_max = 1,
     .connects = true,
     .run = tokens_revoke_command},
};

static const struct command optimistic[] = {
    {.name = "peers",
     .alias = "peers list",
     .operands = "",
     .summary = "list the peers that a node syncs with",
     .detail = "Lists the peers known to the first endpoint that answers. HEARD is the time\n"
               "since the last contact with the peer. KEYSPACES counts the keyspaces and\n"
               "channels that the peer stores.",
     .examples = "brusio peers",
     .options = OPTIONS_OF_CLIENT,
     .connects = true,
     .run = peers_command},
    {.name = "stability",
     .operands = "NAME",
     .summary = "count an optimistic keyspace's confirmed writes",
     .detail = "Shows the counts of the first endpoint that answers. An operation (a write) is\n"
               "'tentative' until the keyspace's primary confirms it, and is then 'stable'.\n"
               "After the retention period, a stable operation is 'below the horizon': if it\n"
               "is a delete, its tombstone can be removed.",
     .examples = "brusio stability carts",
     .options = OPTIONS_OF_CLIENT,
     .words_min = 1,
     .words_max = 1,
     .connects = true,
     .run = stability_command},
    {.name = "conflicts",
     .operands = "",
     .summary = "list conflicts and rejected writes",
     .detail = "Lists the keys of an optimistic keyspace that have conflicting versions, and the\n"
               "rejected writes that were not dismissed. 'brusio get --conflicts' and\n"
               "'brusio outcome' show their values.",
     .examples = "brusio conflicts --keyspace carts",
     .options = OPTIONS_OF_CLIENT | BITS_KEY | OPTION_BIT(OPTION_PREFIX),
     .connects = true,
     .run = conflicts_command},
    {.name = "outcome",
     .operands = "KEY ETAG",
     .summary = "show whether a write is final or rejected",
     .detail = "ETAG is the one that a put or delete in a first-wins keyspace has printed. The\n"
               "exit status is 0 if the write is final, 4 if it is rejected, 6 if it is still\n"
               "tentative, and 3 if it is unknown or its outcome was forgotten. The value of\n"
               "a rejected write is printed too.",
     .examples = "brusio outcome --keyspace seats 12A 5-9c41d07be2a6f318 --wait 1m",
     .options = OPTIONS_OF_CLIENT | BITS_KEY | OPTION_BIT(OPTION_WAIT),
     .words_min = 2,
     .words_max = 2,
     .connects = true,
     .run = outcome_command},
    {.name = "dismiss",
     .operands = "KEY ETAG",
     .summary = "delete the value of a rejected write",
     .detail = "The write leaves the list of 'brusio conflicts' on every peer. Its outcome\n"
               "remains 'rejected'.",
     .examples = "brusio dismiss --keyspace seats 12A 5-9c41d07be2a6f318",
     .options = OPTIONS_OF_CLIENT | BITS_KEY,
     .words_min = 2,
     .words_max = 2,
     .connects = true,
     .run = dismiss_command},
    {.name = "subscribe",
     .operands = "NAME",
     .summary = "replicate a keyspace or channel to a node",
     .detail = "Applies to the node that this command connects to. Cluster members already\n"
               "store every optimistic keyspace, and every channel that they learn of.",
     .examples = "brusio subscribe carts",
     .options = OPTIONS_OF_CLIENT,
     .words_min = 1,
     .words_max = 1,
     .connects = true,
     .run = subscribe_command},
    {.name = "unsubscribe",
     .operands = "NAME",
     .summary = "stop replicating a keyspace or channel",
     .detail = "Applies to a roaming peer (a node that is not a cluster member). Fails while\n"
               "that peer has local writes that no other peer has received.\n"
               "On an invited device, it removes the copy of a deleted keyspace.",
     .examples = "brusio unsubscribe carts",
     .options = OPTIONS_OF_CLIENT,
     .words_min = 1,
     .words_max = 1,
     .connects = true,
     .run = unsubscribe_command},
    {.name = "exchange",
     .operands = "NAME [PEER]",
     .summary = "sync a keyspace with a peer now",
     .detail = "PEER is an id from 'brusio peers'. Without PEER, the node chooses a peer.\n"
               "Returns as soon as the exchange has started.",
     .examples = "brusio exchange carts",
     .options = OPTIONS_OF_CLIENT,
     .words_min = 1,
     .words_max = 2,
     .connects = true,
     .run = exchange_command},
    {.name = "bundle export",
     .operands = "FILE",
     .summary = "export writes to a file for offline sync",
     .detail = "Exports the keyspace or channel named by --keyspace, which can be omitted if\n"
               "there is only one optimistic keyspace. If FILE is '-', writes to standard\n"
               "output. With --since and an id from 'brusio peers', the file (a bundle) holds\n"
               "only the writes that this peer lacks, so other peers may need more than it\n"
               "holds.",
     .examples = "brusio bundle export carts.bundle --keyspace carts",
     .options = OPTIONS_OF_CLIENT | BITS_KEY | OPTION_BIT(OPTION_SINCE),
     .words_min = 1,
     .words_max = 1,
     .connects = true,
     .run = bundle_export_command},
    {.name = "bundle import",
     .operands = "FILE",
     .summary = "apply the writes from 'brusio bundle export'",
     .detail = "If FILE is '-', reads standard input. A bundle is verified in sections of 32 MiB,\n"
               "and the import stops before the first damaged section.\n"
               "Importing the same bundle again changes nothing.",
     .examples = "brusio bundle import carts.bundle --keyspace carts",
     .options = OPTIONS_OF_CLIENT | BITS_KEY,
     .words_min = 1,
     .words_max = 1,
     .connects = true,
     .run = bundle_import_command},
};

static const struct command local_cluster[] = {
    {.name = "cluster start",
     .operands = "--dir DIR",
     .summary = "start a cluster on this machine",
     .detail = "Creates a cluster in DIR. If DIR already holds one, starts its stopped nodes\n"
               "with their original settings; --durability can change only while all nodes are\n"
               "stopped. Returns when every node serves requests. If a node cannot serve,\n"
               "prints the reason and a remedy, leaves the other nodes running, and exits with\n"
               "code 1.",
     .examples = "brusio cluster start --dir run --nodes 3 --redis-port 6379",
     .options = OPTION_BIT(OPTION_DIR) | OPTION_BIT(OPTION_NODES) | OPTION_BIT(OPTION_HTTP_PORT) |
                OPTION_BIT(OPTION_REDIS_PORT) | OPTION_BIT(OPTION_SENTINEL_PORT) |
                OPTION_BIT(OPTION_PEER_PORT) | OPTION_BIT(OPTION_TOKEN) |
                OPTION_BIT(OPTION_TOKEN_FILE) | OPTION_BIT(OPTION_STRATEGY) |
                OPTION_BIT(OPTION_REPLICATION_FACTOR) | OPTION_BIT(OPTION_DURABILITY) |
                OPTION_BIT(OPTION_FOREGROUND) | OPTION_BIT(OPTION_HOST),
     .run = cluster_start_command},
    {.name = "cluster status",
     .alias = "cluster list",
     .operands = "--dir DIR",
     .summary = "list the node processes and their ports",
     .detail = "STATE describes the process: running, frozen (suspended), leaving (being\n"
               "removed), stopped, or killed (it exited unexpectedly). STATUS is the cluster's\n"
               "view of the node: alive, dead, absent (not a member), or unknown if no node\n"
               "answers.",
     .examples = "brusio cluster status --dir run",
     .options = OPTION_BIT(OPTION_DIR),
     .run = cluster_status_command},
    {.name = "cluster add",
     .operands = "--dir DIR",
     .summary = "start a new node and add it to the cluster",
     .detail = "Returns when the data has been rebalanced.",
     .examples = "brusio cluster add --dir run --count 2",
     .options = OPTION_BIT(OPTION_DIR) | OPTION_BIT(OPTION_NEW_NODES),
     .run = cluster_add_command},
    {.name = "cluster remove",
     .operands = "--dir DIR NODE",
     .summary = "remove a node and delete its data",
     .detail = "The node keeps serving until other nodes have copied its data. Then its\n"
               "process exits and its data directory is deleted. Its log is kept.",
     .examples = "brusio cluster remove --dir run 4",
     .options = OPTION_BIT(OPTION_DIR),
     .words_min = 1,
     .words_max = 1,
     .run = cluster_remove_command},
    {.name = "cluster stop",
     .operands = "--dir DIR",
     .summary = "stop every node",
     .detail = "Sends SIGTERM, and then SIGKILL to nodes that are still running after 10 s.",
     .examples = "brusio cluster stop --dir run",
     .options = OPTION_BIT(OPTION_DIR),
     .run = cluster_stop_command},
    {.name = "cluster kill",
     .operands = "--dir DIR NODE",
     .summary = "kill a node to simulate a crash",
     .detail = "Sends SIGKILL, so the node cannot shut down cleanly.",
     .examples = "brusio cluster kill --dir run 2",
     .options = OPTION_BIT(OPTION_DIR),
     .words_min = 1,
     .words_max = 1,
     .run = cluster_kill_command},
    {.name = "cluster restart",
     .operands = "--dir DIR [NODE]",
     .summary = "restart one node or all nodes",
     .detail = "Without NODE, stops all nodes at once and then starts them. Returns when the\n"
               "restarted node serves requests, or when it cannot serve until other stopped\n"
               "nodes are started. Nodes can be started in any order.",
     .examples = "brusio cluster restart --dir run 2\n"
                 "brusio cluster restart --dir run --host 192.168.1.20",
     .options = OPTION_BIT(OPTION_DIR) | OPTION_BIT(OPTION_HOST),
     .words_max = 1,
     .run = cluster_restart_command},
};

static const struct command guest_commands[] = {
    {.name = "join",
     .operands = "[LINK]",
     .summary = "accept an invitation and start a guest peer",
     .detail = "Sets up a peer that stores the invitation's channels and works offline, starts\n"
               "it in the background, and prints the address of its web page. Put LINK in\n"
               "quotes, or use - to read it from standard input. The default directory is in\n"
               "~/.local/share/brusio. A further invitation to the same cluster adds its\n"
               "channels to the peer. Without LINK, starts the only peer there, or the one in\n"
               "--dir, and reports any channel to which it has lost access.",
     .examples = "brusio join 'https://example.org/#invite=...' --name Anna\n"
                 "brusio join --autostart on",
     .options = OPTION_BIT(OPTION_DIR) | OPTION_BIT(OPTION_NAME) | OPTION_BIT(OPTION_HTTP_PORT) |
                OPTION_BIT(OPTION_AUTOSTART),
     .words_max = 1,
     .run = join_command},
};

static const struct command others[] = {
    {.name = "menu",
     .operands = "",
     .summary = "use an interactive menu",
     .examples = "brusio menu --dir run",
     .options = OPTIONS_OF_CLIENT | BITS_KEY,
     .connects = true,
     .run = menu_command},
    {.name = "demo",
     .operands = "",
     .summary = "show that data survives a node failure",
     .detail = "Creates a temporary keyspace and writes a few keys. For each replication\n"
               "strategy, simulates the failure and recovery of one node, and prints the\n"
               "result of each check. The simulated failure takes that node's replicas offline\n"
               "in all keyspaces, so on a terminal the demo asks for confirmation. At the end\n"
               "it recovers the node and deletes the keyspace. Exits with code 1 if a check\n"
               "fails.",
     .examples = "brusio demo --dir run",
     .options = OPTIONS_OF_CLIENT | OPTION_BIT(OPTION_YES),
     .connects = true,
     .run = demo_command},
    {.name = "completion",
     .operands = "bash|zsh|fish",
     .summary = "print a shell completion script",
     .detail = "The first lines of the script say where to install it.",
     .examples = "source <(brusio completion bash)",
     .words_min = 1,
     .words_max = OPTION_WORDS_MAX,
     .run = completion_command},
    {.name = "manual",
     .operands = "",
     .summary = "print the manual page",
     .examples = "brusio manual | man -l -",
     .run = manual_command},
};

static const struct commands *const groups[] = {
    &(const struct commands)COMMANDS_OF("keys", "Keys", keys),
    &(const struct commands)COMMANDS_OF("backups", "Export and backup", files),
    &(const struct commands)COMMANDS_OF("keyspaces", "Keyspaces", keyspaces),
    &(const struct commands)COMMANDS_OF("nodes", "Nodes and drills", node_commands),
    &(const struct commands)COMMANDS_OF("tokens", "Access tokens", tokens),
    &(const struct commands)COMMANDS_OF("offline", "Optimistic replication", optimistic),
    &annotate_commands,
    &sharing_commands,
    &(const struct commands)COMMANDS_OF("guests", "Guest peer", guest_commands),
    &(const struct commands)COMMANDS_OF("cluster", "Local cluster", local_cluster),
    &(const struct commands)COMMANDS_OF("other", "Other commands", others),
};

const struct command_list command_table = {groups, sizeof groups / sizeof(const struct commands *)};
