// The words of a command line, sorted into options and operands.
//
// Promise: any argument vector gives either valid options or ERR_INVALID with a sentence that names
// the word at fault. Options may stand before, between and after operands, as `--name value` or
// `--name=value`; `--` ends them. `-` alone is an operand.
//
// Invariants
//  1. The value of a number or duration option is in the range of its specification, of a choice
//     one of its choices.
//  2. An option is given at most once, --endpoint at most OPTION_ENDPOINTS_MAX times.
//
// All strings are borrowed from the argument vector. It does not know which command takes which
// option.
#ifndef BRUSIO_CLI_UTIL_OPTIONS_H
#define BRUSIO_CLI_UTIL_OPTIONS_H

#include "base/option_spec.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// A command takes one word for each node at most, beside its name.
enum {
    OPTION_ENDPOINTS_MAX = 64,
    CLUSTER_NODES_MAX = 64,
    OPTION_WORDS_MAX = CLUSTER_NODES_MAX + 2
};

enum option_id {
    OPTION_ENDPOINT,
    OPTION_TOKEN,
    OPTION_TOKEN_FILE,
    OPTION_DIR,
    OPTION_TIMEOUT,
    OPTION_JSON,
    OPTION_HELP,
    OPTION_VERSION,
    OPTION_KEYSPACE,
    OPTION_FILE,
    OPTION_LOCAL,
    OPTION_IF_MATCH,
    OPTION_IF_ABSENT,
    OPTION_PREFIX,
    OPTION_START,
    OPTION_END,
    OPTION_DELIMITER,
    OPTION_VALUES,
    OPTION_LIMIT,
    OPTION_SAMPLE,
    OPTION_ALL,
    OPTION_DATABASE,
    OPTION_STRATEGY,
    OPTION_REPLICATION_FACTOR,
    OPTION_MIN_IN_SYNC,
    OPTION_PRIMARIES,
    OPTION_PREFERRED_NODE,
    OPTION_PREFERRED_ZONE,
    OPTION_PIPELINE_ORDER,
    OPTION_KEY_INDEX,
    OPTION_POPS,
    OPTION_SIZE_LIMIT,
    OPTION_EVICTION,
    OPTION_NODES,
    OPTION_HTTP_PORT,
    OPTION_REDIS_PORT,
    OPTION_SENTINEL_PORT,
    OPTION_PEER_PORT,
    OPTION_DURABILITY,
    OPTION_FOREGROUND,
    OPTION_YES,
    OPTION_NO_WAIT,
    OPTION_NEW_NODES,
    OPTION_DESTROYED,
    OPTION_SAVE_COPIES,
    OPTION_ACCEPT_LOSS,
    OPTION_ACCEPT_INCOMPLETE,
    OPTION_MODE,
    OPTION_FAMILY,
    OPTION_SIGNED,
    OPTION_FIRST_WINS,
    OPTION_RUMOR_K,
    OPTION_RUMOR,
    OPTION_ANTI_ENTROPY,
    OPTION_AUDIT,
    OPTION_RETENTION,
    OPTION_OUTCOME_RETENTION,
    OPTION_STABILITY,
    OPTION_STABLE,
    OPTION_CONFLICTS,
    OPTION_SINCE,
    OPTION_TTL,
    OPTION_WAIT,
    OPTION_ROLE,
    OPTION_PASSWORD_FILE,
    OPTION_SCRIPTS,
    OPTION_NO_FLUSH,
    OPTION_PUBSUB,
    OPTION_REPLACE,
    OPTION_REHEARSAL,
    OPTION_MATCH,
    OPTION_AS,
    OPTION_EXCLUDE,
    OPTION_EVICT,
    OPTION_HEADER,
    OPTION_CHARSET,
    OPTION_FOLLOW,
    OPTION_COMPARE,
    OPTION_USERS,
    OPTION_IGNORE,
    OPTION_FUNCTIONS_ONLY,
    OPTION_RDB,
    OPTION_COMPLETE,
    OPTION_DRY_RUN,
    OPTION_DISCARD_LOST,
    OPTION_NAME,
    OPTION_HOST,
    OPTION_AUTOSTART,
    OPTION_COUNT
};

// Each option has a bit. Those of applications follow the ones above.
#define OPTIONS_MAX 128
__extension__ typedef unsigned __int128 option_set;
#define OPTION_BIT(id) ((option_set)1 << (id))

// The options of an application; the first has the id OPTION_COUNT.
struct option_specs {
    const struct option_spec *items;
    size_t count; // at most OPTIONS_MAX - OPTION_COUNT
};

struct options {
    const struct option_specs *added; // borrowed, or NULL
    option_set given;                 // OPTION_BIT of each
    const char *text[OPTIONS_MAX];    // as written, NULL for flags
    uint64_t number[OPTIONS_MAX];
    const char *endpoints[OPTION_ENDPOINTS_MAX];
    size_t endpoint_count;
    const char *words[OPTION_WORDS_MAX]; // the command's name and its operands
    size_t word_count;
};

// NULL past the last option.
const struct option_spec *option_spec_of(const struct options *options, unsigned id);

// The option that `word` names up to `length`, without its dashes; NULL when there is none.
const struct option_spec *options_find(const struct options *options, const char *word,
                                       size_t length, unsigned *id);

// `arguments` without the program's name; `added` may be NULL.
WARN_UNUSED enum err options_parse(struct options *options, const struct option_specs *added,
                                   int count, char *const *arguments, struct errmsg *detail);

static inline bool options_have(const struct options *options, unsigned id)
{
    return (options->given & OPTION_BIT(id)) != 0;
}

#endif
