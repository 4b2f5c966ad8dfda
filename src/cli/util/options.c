#include "cli/util/options.h"

#include "model/keyspace.h"

#include <string.h>

#define DURATION(option, sentence)                                                                 \
    {                                                                                              \
        .name = (option), .kind = OPTION_KIND_DURATION, .value_name = "TIME", .help = (sentence),  \
        .least = PACE_MS_MIN, .most = PACE_MS_MAX                                                  \
    }

// Those of an optimistic keyspace: 20 ms to 10 years.
#define PACE_MS_MIN 20u
#define PACE_MS_MAX (UINT64_C(10) * 366 * 24 * 3600 * 1000)
// Of what expires: 10 years.
#define TTL_S_MAX (10u * 366 * 24 * 3600)

static const struct option_spec specs[OPTION_COUNT] = {
    [OPTION_ENDPOINT] = SPEC_TEXT("endpoint", "URL", "a node's address; repeat for more nodes"),
    [OPTION_TOKEN] = SPEC_TEXT("token", "TOKEN", "the access token"),
    [OPTION_TOKEN_FILE] = SPEC_TEXT("token-file", "FILE", "read the token from FILE"),
    [OPTION_DIR] = SPEC_TEXT("dir", "DIR", "the directory of a local cluster or guest peer"),
    [OPTION_TIMEOUT] =
        SPEC_SECONDS("timeout", 1, 3600,
                     "request timeout (default 30s); a number\nwithout a unit means seconds"),
    [OPTION_JSON] = SPEC_FLAG("json", "print results and errors as JSON"),
    [OPTION_HELP] = SPEC_FLAG("help", "show help"),
    [OPTION_VERSION] = SPEC_FLAG("version", "show the version"),
    [OPTION_KEYSPACE] = SPEC_TEXT("keyspace", "NAME", "the keyspace to use"),
    [OPTION_FILE] = SPEC_TEXT("file", "FILE", "the file to read or write"),
    [OPTION_LOCAL] =
        SPEC_FLAG("local", "read the node's own copy, which may be\nstale; works without a quorum"),
    [OPTION_IF_MATCH] = SPEC_TEXT("if-match", "ETAG",
                                  "change the key only if its ETag (version)\n"
                                  "is still ETAG"),
    [OPTION_IF_ABSENT] = SPEC_FLAG("if-absent", "write only if the key does not exist"),
    [OPTION_TTL] =
        SPEC_SECONDS("ttl", 1, TTL_S_MAX,
                     "time to live, such as 90s or 1h; a number\nwithout a unit means seconds"),
    [OPTION_PREFIX] = SPEC_TEXT("prefix", "PREFIX", "apply only to keys that start with PREFIX"),
    [OPTION_START] = SPEC_TEXT("start", "KEY", "list only keys from KEY on"),
    [OPTION_END] = SPEC_TEXT("end", "KEY", "list only keys before KEY"),
    [OPTION_DELIMITER] = SPEC_TEXT("delimiter", "TEXT",
                                   "group keys like files in directories, with\n"
                                   "TEXT as the separator"),
    [OPTION_VALUES] = SPEC_FLAG("values", "also print the values of strings"),
    [OPTION_LIMIT] = SPEC_NUMBER("limit", "COUNT", 1, UINT32_MAX, "return at most COUNT results"),
    [OPTION_SAMPLE] = SPEC_NUMBER("sample", "COUNT", 1, UINT32_MAX, "stop after about COUNT keys"),
    [OPTION_ALL] = SPEC_FLAG("all", "recover all nodes that 'brusio fail' has\n"
                                    "taken offline"),
    [OPTION_DATABASE] = SPEC_NUMBER("database", "N", 1, DATABASE_NUMBER_MAX,
                                    "the number that Redis clients select\n"
                                    "(default: N for dbN, or else 1024 or more)"),
    [OPTION_STRATEGY] = SPEC_CHOICE("strategy", "full|consistent",
                                    "full: every node stores every key;\n"
                                    "consistent: R nodes store each key"),
    [OPTION_REPLICATION_FACTOR] = SPEC_NUMBER("replication-factor", "R", 1, 255,
                                              "number of copies of each key with the\n"
                                              "strategy 'consistent' (default 3, or the\n"
                                              "current number of copies if that is higher)"),
    [OPTION_MIN_IN_SYNC] = SPEC_NUMBER("min-in-sync", "COUNT|auto", 1, MIN_IN_SYNC_AUTO - 1,
                                       "reject writes while fewer than COUNT\n"
                                       "replicas are in sync (default auto: 2 if\n"
                                       "keys are meant to have several copies)"),
    [OPTION_PRIMARIES] = SPEC_CHOICE("primaries", "one|spread",
                                     "one (default): a single node orders all\n"
                                     "writes, so a transaction can use any keys;\n"
                                     "spread: each node orders the writes to a\n"
                                     "share of the keys (strategy 'full' only)"),
    [OPTION_PREFERRED_NODE] = SPEC_NUMBER("preferred-node", "NODE", 0, CLUSTER_NODES_MAX,
                                          "run the primaries on NODE when possible;\n"
                                          "0 removes the preference"),
    [OPTION_PREFERRED_ZONE] = SPEC_TEXT("preferred-zone", "ZONE",
                                        "run the primaries in ZONE when possible;\n"
                                        "'' removes the preference"),
    [OPTION_PIPELINE_ORDER] = SPEC_CHOICE("pipeline-order", "connection|slot",
                                          "connection (default): a Redis pipeline runs\n"
                                          "in order; slot: only the commands for one\n"
                                          "slot do, and shards work in parallel"),
    [OPTION_KEY_INDEX] = SPEC_CHOICE("key-index", "on|off",
                                     "on (default): keys can be listed in order;\n"
                                     "off: new keys cause fewer disk writes"),
    [OPTION_POPS] = SPEC_CHOICE("pops", "once|redeliver",
                                "redeliver (default): a popped element is put\n"
                                "back if the reply does not reach the Redis\n"
                                "client; once: it is gone"),
    [OPTION_SIZE_LIMIT] = SPEC_BYTES("size-limit", 0, SIZE_LIMIT_BYTES_MAX,
                                     "limit the size of one copy of the keyspace,\n"
                                     "such as 512MiB; 0 removes the limit"),
    [OPTION_EVICTION] = SPEC_CHOICE("eviction",
                                    "noeviction|allkeys-lru|volatile-lru|allkeys-lfu|volatile-lfu|"
                                    "allkeys-random|volatile-random|volatile-ttl",
                                    "at the size limit, reject writes (default),\n"
                                    "or delete keys as that Redis policy does;\n"
                                    "volatile-* spares the keys without a TTL"),
    [OPTION_NODES] =
        SPEC_NUMBER("nodes", "COUNT", 1, CLUSTER_NODES_MAX, "number of nodes (default 3)"),
    [OPTION_HTTP_PORT] = SPEC_NUMBER("http-port", "PORT", 0, 65535,
                                     "HTTP port of node 1 (default 5000); other\n"
                                     "nodes use the next ports; 0 picks free ports"),
    [OPTION_REDIS_PORT] = SPEC_NUMBER("redis-port", "PORT", 1, 65535,
                                      "serve Redis clients on free ports starting\n"
                                      "at PORT, and Redis Cluster clients on free\n"
                                      "ports starting at PORT + 1000"),
    [OPTION_SENTINEL_PORT] = SPEC_NUMBER("sentinel-port", "PORT", 1, 65535,
                                         "with --redis-port: serve Redis Sentinel on\n"
                                         "free ports starting at PORT"),
    [OPTION_PEER_PORT] =
        SPEC_NUMBER("peer-port", "PORT", 1, 65535,
                    "port of node 1 for traffic between nodes\n(default: HTTP port + 1000)"),
    [OPTION_DURABILITY] = SPEC_CHOICE("durability", "commit|interval|quorum",
                                      "commit: fsync before each reply (default);\n"
                                      "interval: fsync once per second;\n"
                                      "quorum: wait for the fsyncs of a majority"),
    [OPTION_FOREGROUND] = SPEC_FLAG("foreground", "keep running; Ctrl-C stops all nodes"),
    [OPTION_YES] = SPEC_FLAG("yes", "do not ask for confirmation"),
    [OPTION_NO_WAIT] = SPEC_FLAG("no-wait", "return instead of waiting"),
    [OPTION_DRY_RUN] = SPEC_FLAG("dry-run", "report what would be done, and change nothing"),
    [OPTION_DISCARD_LOST] =
        SPEC_FLAG("discard-lost", "restore no decisions of devices, and no values\n"
                                  "in doubt"),
    [OPTION_NAME] = SPEC_TEXT("name", "NAME", "the person's display name"),
    [OPTION_HOST] = SPEC_TEXT("host", "ADDRESS",
                              "also serve friends' browsers and guest peers,\n"
                              "who reach this machine at ADDRESS; the setting\n"
                              "is saved, and 127.0.0.1 ends it"),
    [OPTION_AUTOSTART] =
        SPEC_CHOICE("autostart", "on|off", "start the peer at login, with systemd"),
    [OPTION_NEW_NODES] =
        SPEC_NUMBER("count", "COUNT", 1, CLUSTER_NODES_MAX, "number of nodes to add (default 1)"),
    [OPTION_DESTROYED] = SPEC_TEXT("destroyed", "NODE,...", "nodes whose data is permanently lost"),
    [OPTION_SAVE_COPIES] =
        SPEC_TEXT("save-copies", "DIR", "save the older copies of lost keys in DIR"),
    [OPTION_ACCEPT_LOSS] = SPEC_FLAG("accept-loss", "give up writes that were stored only on the\n"
                                                    "nodes listed in --destroyed"),
    [OPTION_ACCEPT_INCOMPLETE] =
        SPEC_FLAG("accept-incomplete", "with --accept-loss: if no complete copy is\n"
                                       "left, use one that was catching up"),
    [OPTION_MODE] = SPEC_CHOICE("mode", "strong|optimistic",
                                "strong: linearizable (default);\n"
                                "optimistic: every peer reads and writes\n"
                                "locally, even while offline"),
    [OPTION_FAMILY] = SPEC_FLAG("family", "create a family: a namespace of keyspaces\n"
                                          "(channels) that are named FAMILY/CHANNEL"),
    [OPTION_SIGNED] = SPEC_FLAG("signed", "accept a write only if the author who owns\n"
                                          "the key has signed it"),
    [OPTION_FIRST_WINS] = SPEC_FLAG("first-wins", "let the primary make each write final or\n"
                                                  "reject it, as bookings require"),
    [OPTION_WAIT] = SPEC_SECONDS("wait", 1, TTL_S_MAX,
                                 "in a first-wins keyspace, wait this long\n"
                                 "for the write to be final or rejected"),
    [OPTION_RUMOR_K] = SPEC_NUMBER("rumor-k", "COUNT", 1, 64,
                                   "stop gossiping a write after COUNT rounds\n"
                                   "in which it was new to no peer (default 4)"),
    [OPTION_RUMOR] = DURATION("rumor", "interval between the rounds that gossip\n"
                                       "new writes to peers (default 1s)"),
    [OPTION_ANTI_ENTROPY] = DURATION("anti-entropy", "interval between exchanges of missing\n"
                                                     "writes with a peer (default 10s)"),
    [OPTION_AUDIT] = DURATION("audit", "interval between full repairs, which compare\n"
                                       "all data with a peer (default 1d)"),
    [OPTION_RETENTION] = DURATION("retention", "how long tombstones are kept (default 7d);\n"
                                               "a peer offline for longer does a full repair"),
    [OPTION_OUTCOME_RETENTION] =
        DURATION("outcome-retention", "how long a first-wins keyspace keeps the\n"
                                      "outcomes of writes (default: forever)"),
    [OPTION_STABILITY] = DURATION("stability", "how often the keyspace's primary tells\n"
                                               "peers which writes it has stored, which\n"
                                               "makes those writes stable (default 1s)"),
    [OPTION_STABLE] = SPEC_FLAG("stable", "return only stable writes: those that the\n"
                                          "keyspace's primary has confirmed storing"),
    [OPTION_CONFLICTS] = SPEC_FLAG("conflicts", "show all conflicting versions, starting\n"
                                                "with the one that reads return"),
    [OPTION_ROLE] = SPEC_CHOICE("role", "read|write|drill|admin",
                                "read: may read keys (default);\n"
                                "write: may also write keys;\n"
                                "drill: may also run 'brusio fail' and\n"
                                "'brusio recover'; admin: has full access"),
    [OPTION_PASSWORD_FILE] = SPEC_TEXT("password-file", "FILE",
                                       "use the password in FILE instead of a random\n"
                                       "token; it is valid only on the Redis ports"),
    [OPTION_SCRIPTS] = SPEC_FLAG("scripts", "allow the token to run Lua scripts"),
    [OPTION_NO_FLUSH] = SPEC_FLAG("no-flush", "deny the token FLUSHDB and FLUSHALL"),
    [OPTION_PUBSUB] = SPEC_TEXT("pubsub", "LIST", "allow these Redis channels, such as 'a,b:*'"),
    [OPTION_REPLACE] = SPEC_FLAG("replace", "overwrite a destination that is not empty"),
    [OPTION_MATCH] = SPEC_TEXT("match", "PATTERN", "restore only the keys that match this pattern"),
    [OPTION_AS] = SPEC_TEXT("as", "NAME", "restore the --keyspace under this name"),
    [OPTION_EXCLUDE] = SPEC_TEXT("exclude", "NAME,...", "do not restore these keyspaces"),
    [OPTION_EVICT] = SPEC_FLAG("evict", "let restored keys evict others from a cache"),
    [OPTION_HEADER] = SPEC_FLAG("header", "read only the time, cluster and release"),
    [OPTION_REHEARSAL] = SPEC_FLAG("rehearsal", "restore a copy that roaming peers do not join"),
    [OPTION_CHARSET] = SPEC_TEXT("charset", "NAME",
                                 "the character set of a text file without a\n"
                                 "byte-order mark, such as windows-1252"),
    [OPTION_FOLLOW] = SPEC_FLAG("follow", "keep copying the writes of the Redis server"),
    [OPTION_COMPARE] = SPEC_FLAG("compare", "report the differences, and change nothing"),
    [OPTION_USERS] = SPEC_FLAG("users", "import only the users of a Redis server, an\n"
                                        "ACL file or a redis.conf"),
    [OPTION_IGNORE] = SPEC_TEXT("ignore", "CODE,...",
                                "accept the losses or differences that have\n"
                                "these codes"),
    [OPTION_FUNCTIONS_ONLY] =
        SPEC_FLAG("functions-only", "write an RDB file with only the function libraries"),
    [OPTION_RDB] = SPEC_TEXT("rdb", "SERVER",
                             "write an RDB file, whatever its name, for\n"
                             "redis, valkey or a release such as redis-6.2\n"
                             "(default for *.rdb: redis)"),
    [OPTION_COMPLETE] = SPEC_FLAG("complete", "write no RDB file if it would omit anything"),
    [OPTION_SINCE] = SPEC_TEXT("since", "PEER|all",
                               "export only the writes that PEER lacks;\n"
                               "'all' (default) exports every write"),
};

const struct option_spec *option_spec_of(const struct options *options, unsigned id)
{
    if (id < OPTION_COUNT)
        return &specs[id];
    bool is_there = options->added != NULL && id - OPTION_COUNT < options->added->count;
    return is_there ? &options->added->items[id - OPTION_COUNT] : NULL;
}

const struct option_spec *options_find(const struct options *options, const char *word,
                                       size_t length, unsigned *id)
{
    const struct option_spec *spec;
    for (*id = 0; (spec = option_spec_of(options, *id)) != NULL; ++*id) {
        if (strlen(spec->name) == length && memcmp(spec->name, word, length) == 0)
            break;
    }
    return spec;
}

static enum err take_value(struct options *options, unsigned id, const char *value,
                           struct errmsg *detail)
{
    const struct option_spec *spec = option_spec_of(options, id);
    if (id == OPTION_ENDPOINT) {
        if (options->endpoint_count == OPTION_ENDPOINTS_MAX)
            return errmsg_set(detail, ERR_INVALID, "too many endpoints: the limit is %d",
                              OPTION_ENDPOINTS_MAX);
        options->endpoints[options->endpoint_count++] = value;
    } else if (options_have(options, id)) {
        return errmsg_set(detail, ERR_INVALID, "--%s is given twice", spec->name);
    }
    // The paths in the directory would otherwise start at the root of the file system.
    if (id == OPTION_DIR && value[0] == '\0')
        return errmsg_set(detail, ERR_INVALID, "--dir must not be empty");
    enum err error = ERR_OK;
    if (id == OPTION_MIN_IN_SYNC && strcmp(value, "auto") == 0)
        options->number[id] = MIN_IN_SYNC_AUTO;
    else
        error = option_spec_take(spec, value, &options->number[id], detail);
    if (error != ERR_OK)
        return error;
    options->text[id] = value;
    options->given |= OPTION_BIT(id);
    return ERR_OK;
}

// Takes the option at `arguments[*at]`, and its value, which may be the next argument.
static enum err take_option(struct options *options, int count, char *const *arguments, int *at,
                            struct errmsg *detail)
{
    const char *word = arguments[*at];
    const char *name = strcmp(word, "-h") == 0 ? "help" : word + 2;
    if (word[1] != '-' && name == word + 2)
        return errmsg_set(detail, ERR_INVALID,
                          "unknown option '%s' (put '--' before arguments that start with '-')",
                          word);
    const char *equals = strchr(name, '=');
    unsigned id;
    const struct option_spec *spec =
        options_find(options, name, equals != NULL ? (size_t)(equals - name) : strlen(name), &id);
    if (spec == NULL)
        return errmsg_set(detail, ERR_INVALID, "unknown option '%s'", word);
    if (spec->kind == OPTION_KIND_FLAG) {
        if (equals != NULL)
            return errmsg_set(detail, ERR_INVALID, "--%s takes no value", spec->name);
        options->given |= OPTION_BIT(id);
        return ERR_OK;
    }
    if (equals == NULL && *at + 1 == count)
        return errmsg_set(detail, ERR_INVALID, "--%s needs a value: %s", spec->name,
                          spec->value_name);
    return take_value(options, id, equals != NULL ? equals + 1 : arguments[++*at], detail);
}

// The arguments of a Redis command often start with one dash, as -1 and -inf do.
static bool is_option(const struct options *options, const char *word)
{
    bool is_of_redis = options->word_count > 1 && strcmp(options->words[0], "call") == 0;
    return word[0] == '-' && (is_of_redis ? word[1] == '-' : word[1] != '\0');
}

enum err options_parse(struct options *options, const struct option_specs *added, int count,
                       char *const *arguments, struct errmsg *detail)
{
    *options = (struct options){.added = added};
    bool options_over = false;
    for (int at = 0; at < count; at++) {
        const char *word = arguments[at];
        if (!options_over && strcmp(word, "--") == 0) {
            options_over = true;
        } else if (!options_over && is_option(options, word)) {
            enum err e = take_option(options, count, arguments, &at, detail);
            if (e != ERR_OK)
                return e;
        } else if (options->word_count == OPTION_WORDS_MAX) {
            return errmsg_set(detail, ERR_INVALID, "too many arguments at '%s': the limit is %d",
                              word, OPTION_WORDS_MAX);
        } else {
            options->words[options->word_count++] = word;
        }
    }
    return ERR_OK;
}
