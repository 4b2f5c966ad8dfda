#include "cli/util/options.h"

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
    [OPTION_ENDPOINT] =
        SPEC_TEXT("endpoint", "URL", "a node's address; repeat it to name more nodes"),
    [OPTION_TOKEN] = SPEC_TEXT("token", "TOKEN", "the cluster's bearer token"),
    [OPTION_TOKEN_FILE] = SPEC_TEXT("token-file", "FILE", "read the token from FILE"),
    [OPTION_DIR] = SPEC_TEXT("dir", "DIR", "the directory of a local cluster"),
    [OPTION_TIMEOUT] =
        SPEC_NUMBER("timeout", "SECONDS", 1, 3600, "how long to wait for an answer (30)"),
    [OPTION_JSON] = SPEC_FLAG("json", "answer, and report errors, in JSON"),
    [OPTION_HELP] = SPEC_FLAG("help", "show help"),
    [OPTION_VERSION] = SPEC_FLAG("version", "show the version"),
    [OPTION_KEYSPACE] = SPEC_TEXT("keyspace", "NAME", "the keyspace (default)"),
    [OPTION_FILE] = SPEC_TEXT("file", "FILE", "the value is what FILE holds"),
    [OPTION_LOCAL] = SPEC_FLAG(
        "local", "whatever the node has, which may be old;\nanswers even without a majority"),
    [OPTION_IF_MATCH] = SPEC_TEXT("if-match", "ETAG", "only if the key still has this ETag"),
    [OPTION_IF_ABSENT] = SPEC_FLAG("if-absent", "only if there is no such key"),
    [OPTION_TTL] = SPEC_NUMBER("ttl", "SECONDS", 1, TTL_S_MAX,
                               "readers see it for SECONDS, and then it is gone"),
    [OPTION_PREFIX] = SPEC_TEXT("prefix", "PREFIX", "only keys that begin with PREFIX"),
    [OPTION_LIMIT] = SPEC_NUMBER("limit", "COUNT", 1, UINT32_MAX, "at most COUNT of them"),
    [OPTION_ALL] = SPEC_FLAG("all", "every node that was failed"),
    [OPTION_STRATEGY] = SPEC_CHOICE("strategy", "full|consistent",
                                    "full: every node holds every key;\n"
                                    "consistent: each key is on R nodes"),
    [OPTION_REPLICATION_FACTOR] = SPEC_NUMBER("replication-factor", "R", 1, 255,
                                              "copies of each key, with strategy consistent\n"
                                              "(3, or as many as there are if these are more)"),
    [OPTION_MIN_IN_SYNC] =
        SPEC_NUMBER("min-in-sync", "COUNT", 1, 255, "refuse writes with fewer live replicas"),
    [OPTION_PRIMARIES] = SPEC_CHOICE("primaries", "one|spread",
                                     "one: a node orders all writes, so that transactions take\n"
                                     "any keys; spread: each orders its share. Of strategy full"),
    [OPTION_NODES] = SPEC_NUMBER("nodes", "COUNT", 1, CLUSTER_NODES_MAX, "how many nodes (3)"),
    [OPTION_HTTP_PORT] =
        SPEC_NUMBER("http-port", "PORT", 0, 65535,
                    "HTTP port of node 1, the others follow (5000);\n0: free ones"),
    [OPTION_REDIS_PORT] = SPEC_NUMBER("redis-port", "PORT", 1, 65535,
                                      "serve Redis clients too, each node at the next free\n"
                                      "port from PORT on; from PORT + 1000 on, those that\n"
                                      "speak to a Redis Cluster"),
    [OPTION_PEER_PORT] = SPEC_NUMBER("peer-port", "PORT", 1, 65535,
                                     "port of node 1 for other nodes (HTTP port + 1000)"),
    [OPTION_DURABILITY] = SPEC_CHOICE("durability", "commit|interval",
                                      "commit: synced before each answer (default);\n"
                                      "interval: synced every second"),
    [OPTION_FOREGROUND] = SPEC_FLAG("foreground", "stay; Ctrl-C stops all nodes"),
    [OPTION_YES] = SPEC_FLAG("yes", "do not ask first"),
    [OPTION_NO_WAIT] = SPEC_FLAG("no-wait", "do not wait for what follows"),
    [OPTION_NEW_NODES] = SPEC_NUMBER("count", "COUNT", 1, CLUSTER_NODES_MAX, "how many nodes (1)"),
    [OPTION_DESTROYED] =
        SPEC_TEXT("destroyed", "NODE,...", "nodes that are lost for ever, with their data"),
    [OPTION_ACCEPT_LOSS] = SPEC_FLAG("accept-loss", "give up what only destroyed nodes had"),
    [OPTION_MODE] = SPEC_CHOICE("mode", "strong|optimistic",
                                "strong: reads see the latest write (default);\n"
                                "optimistic: every peer reads and writes at once"),
    [OPTION_FAMILY] = SPEC_FLAG("family", "it holds channels, as FAMILY/CHANNEL, and no keys"),
    [OPTION_SIGNED] = SPEC_FLAG("signed", "only what its authors signed counts"),
    [OPTION_RUMOR_K] =
        SPEC_NUMBER("rumor-k", "COUNT", 1, 64, "rounds in vain after which a rumor ends (4)"),
    [OPTION_RUMOR] = DURATION("rumor", "between two rounds of rumors (1s)"),
    [OPTION_ANTI_ENTROPY] = DURATION("anti-entropy", "between two exchanges with a peer (10s)"),
    [OPTION_AUDIT] = DURATION("audit", "between two exchanges that compare all (1d)"),
    [OPTION_RETENTION] = DURATION("retention", "how long what deletes leave behind is kept (7d);\n"
                                               "a peer that is away for longer compares all"),
    [OPTION_STABILITY] = DURATION("stability", "how often is said what is stable (1s)"),
    [OPTION_STABLE] = SPEC_FLAG("stable", "only what the primary has made stable"),
    [OPTION_CONFLICTS] = SPEC_FLAG("conflicts", "every version, the winner first"),
    [OPTION_ROLE] = SPEC_CHOICE("role", "read|write|drill|admin",
                                "what a token is for (read): write also writes keys,\n"
                                "drill also fails and recovers nodes, admin may do all"),
    [OPTION_REPLACE] = SPEC_FLAG("replace", "also where there is something: that goes"),
    [OPTION_SINCE] = SPEC_TEXT("since", "PEER|all", "leave out what PEER has; all: nothing (all)"),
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
            return errmsg_set(detail, ERR_INVALID, "more than %d endpoints", OPTION_ENDPOINTS_MAX);
        options->endpoints[options->endpoint_count++] = value;
    } else if (options_have(options, id)) {
        return errmsg_set(detail, ERR_INVALID, "--%s is given twice", spec->name);
    }
    enum err error = option_spec_take(spec, value, &options->number[id], detail);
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
                          "unknown option '%s' (a word that begins with '-' can follow '--')",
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

enum err options_parse(struct options *options, const struct option_specs *added, int count,
                       char *const *arguments, struct errmsg *detail)
{
    *options = (struct options){.added = added};
    bool options_over = false;
    for (int at = 0; at < count; at++) {
        const char *word = arguments[at];
        if (!options_over && strcmp(word, "--") == 0) {
            options_over = true;
        } else if (!options_over && word[0] == '-' && word[1] != '\0') {
            enum err e = take_option(options, count, arguments, &at, detail);
            if (e != ERR_OK)
                return e;
        } else if (options->word_count == OPTION_WORDS_MAX) {
            return errmsg_set(detail, ERR_INVALID, "too many words: '%s' is not expected", word);
        } else {
            options->words[options->word_count++] = word;
        }
    }
    return ERR_OK;
}
