#include "front/resp/admin/command_metadata.h"

#include <stdio.h>

enum { WORD_BYTES_MAX = 48, LABELS_MAX = 16, KEY_SPECS_MAX = 3 };

// The lists of commands and of flags in this file are separated by spaces.
static bool is_among(const struct command *command, const char *names)
{
    size_t length = strlen(command->name);
    for (const char *at = names; (at = strstr(at, command->name)) != NULL; at += length)
        if ((at == names || at[-1] == ' ') && (at[length] == ' ' || at[length] == '\0'))
            return true;
    return false;
}

// --- flags and tips

#define SHARD_CHANNEL_COMMANDS "spublish ssubscribe sunsubscribe"
#define FUNCTION_WRITES "function|delete function|flush function|load function|restore"

// A flag or a tip. A command has it if it is listed, or if it has one of the `flags`.
struct label {
    const char *text;
    const char *commands;
    unsigned flags;
};

static const struct label flags[] = {
    {"write", FUNCTION_WRITES, WRITES},
    {"readonly", "", READS},
    {"denyoom", "function|load function|restore", GROWS},
    {"blocking", "wait waitaof", BLOCKS},
    {"no_auth", "", NO_AUTH},
    {"no_mandatory_keys", .commands = "eval eval_ro evalsha evalsha_ro fcall fcall_ro"},
    {"pubsub", .commands = "psubscribe publish pubsub|channels pubsub|numpat pubsub|numsub "
                           "pubsub|shardchannels pubsub|shardnumsub punsubscribe subscribe "
                           "unsubscribe " SHARD_CHANNEL_COMMANDS},
    {0},
};

static const struct label tips[] = {
    {"nondeterministic_output",
     .commands = "client|info client|list cluster|getkeysinslot cluster|info cluster|nodes "
                 "cluster|replicas cluster|shards cluster|slaves cluster|slots dump "
                 "function|stats hrandfield hscan info lastsave latency|history latency|latest "
                 "memory|stats object|encoding object|freq object|idletime object|refcount pttl "
                 "randomkey scan slowlog|get slowlog|len spop srandmember sscan time ttl xadd "
                 "xautoclaim xclaim xinfo|consumers xpending xtrim zrandmember zscan"},
    {"nondeterministic_output_order",
     .commands = "command command|docs command|info command|list function|list hgetall hkeys "
                 "hvals keys module|list sdiff sinter smembers sunion"},
    {"request_policy:all_nodes",
     .commands = "client|setinfo client|setname config|resetstat config|set latency|history "
                 "latency|latest latency|reset script|flush script|load slowlog|get slowlog|len "
                 "slowlog|reset"},
    {"request_policy:all_shards",
     .commands = "dbsize flushall flushdb function|kill function|stats info keys memory|stats "
                 "ping randomkey script|exists script|kill wait waitaof " FUNCTION_WRITES},
    {"request_policy:multi_shard", .commands = "del exists mget mset msetex touch unlink"},
    {"request_policy:special", .commands = "scan"},
    {"response_policy:agg_logical_and", .commands = "script|exists"},
    {"response_policy:agg_min", .commands = "wait waitaof"},
    {"response_policy:agg_sum",
     .commands = "dbsize del exists latency|reset slowlog|len touch unlink"},
    {"response_policy:all_succeeded",
     .commands = "client|setinfo client|setname config|resetstat config|set flushall flushdb "
                 "mset msetex ping script|flush script|load slowlog|reset " FUNCTION_WRITES},
    {"response_policy:one_succeeded", .commands = "function|kill script|kill"},
    {"response_policy:special",
     .commands = "function|stats info latency|history latency|latest memory|stats randomkey scan"},
    {0},
};

static size_t find_labels(const struct label *labels, const struct command *command,
                          const char *found[LABELS_MAX])
{
    unsigned own = command->subcommands != NULL     ? 0
                   : (command->flags & WRITES) != 0 ? command->flags & ~(unsigned)READS
                                                    : command->flags;
    size_t count = 0;
    for (; labels->text != NULL; labels++)
        if ((own & labels->flags) != 0 || is_among(command, labels->commands))
            found[count++] = labels->text;
    return count;
}

void command_metadata_write_flags(struct writer *out, const struct command *command)
{
    const char *found[LABELS_MAX];
    size_t count = find_labels(flags, command, found);
    if (command->more_keys != NULL || is_among(command, "sort_ro"))
        found[count++] = "movablekeys";
    writer_set(out, count);
    for (size_t i = 0; i < count; i++)
        writer_status(out, found[i]);
}

void command_metadata_write_tips(struct writer *out, const struct command *command)
{
    const char *found[LABELS_MAX];
    size_t count = find_labels(tips, command, found);
    writer_set(out, count);
    for (size_t i = 0; i < count; i++)
        writer_text(out, found[i]);
}

// --- key specifications

struct key_spec {
    const char *flags;
    int index;           // of the first key or of the key count; 0 if the position is unknown
    const char *keyword; // if set, the keys follow it, and `index` is where the search starts
    int last;            // relative to the first key, or to the end if it is negative
    int step;
    int limit; // if not 0, the keys are this fraction of the remaining arguments
    bool is_counted;
};

// How commands use their keys. A command that is not listed has "RW update" if it writes, and
// otherwise "RO access".
static const struct key_use {
    const char *flags;
    const char *other_flags; // of the keys after the first, if they differ
    const char *commands;
} key_uses[] = {
    {"not_key", NULL, SHARD_CHANNEL_COMMANDS},
    {"OW insert", NULL, "msetnx setnx"},
    {"OW update", NULL, "mset psetex restore setex"},
    {"OW update", "RO access",
     "bitop geosearchstore sdiffstore sinterstore sunionstore zdiffstore zinterstore zrangestore "
     "zunionstore"},
    {"RM delete", NULL, "del delifeq unlink"},
    {"RO", NULL,
     "exists hexists hlen hstrlen llen memory|usage object|encoding object|freq object|idletime "
     "object|refcount scard sismember strlen touch type watch xlen zcard"},
    {"RO access", "OW update", "copy"},
    {"RW access", NULL, "hgetex pfcount"},
    {"RW access delete", NULL,
     "blmpop blpop brpop bzmpop bzpopmax bzpopmin getdel hgetdel lmpop lpop rpop spop zmpop "
     "zpopmax zpopmin"},
    {"RW access delete", "OW insert", "renamenx"},
    {"RW access delete", "OW update", "rename"},
    {"RW access delete", "RW insert", "blmove brpoplpush lmove rpoplpush smove"},
    {"RW access insert", "RO access", "pfmerge"},
    {"RW access update", NULL,
     "decr decrby eval evalsha fcall getex getset hincrby hincrbyfloat incr incrby incrbyfloat "
     "setbit zincrby"},
    {"RW access update variable_flags", NULL, "bitfield set"},
    {"RW delete", NULL,
     "delex hdel lrem ltrim srem xackdel xautoclaim xdel xdelex xgroup|delconsumer xgroup|destroy "
     "xtrim zrem zremrangebylex zremrangebyrank zremrangebyscore"},
    {"RW insert", NULL,
     "append hsetex hsetnx linsert lpush lpushx pfadd rpush rpushx sadd xgroup|create "
     "xgroup|createconsumer"},
};

// The commands whose specifications do not follow from `keys` and `more_keys`.
static const struct {
    const char *command;
    struct key_spec specs[KEY_SPECS_MAX];
} irregular[] = {
    {"georadius",
     {{"RO access", 1, .step = 1},
      {"OW update", 6, "STORE", .step = 1},
      {"OW update", 6, "STOREDIST", .step = 1}}},
    {"georadiusbymember",
     {{"RO access", 1, .step = 1},
      {"OW update", 5, "STORE", .step = 1},
      {"OW update", 5, "STOREDIST", .step = 1}}},
    {"msetex", {{"OW update", 1, .step = 2, .is_counted = true}}},
    {"sort", {{"RO access", 1, .step = 1}, {.flags = "RO access"}, {.flags = "OW update"}}},
    {"sort_ro", {{"RO access", 1, .step = 1}, {.flags = "RO access"}}},
    {"xread", {{"RO access", 1, "STREAMS", .last = -1, .step = 1, .limit = 2}}},
    {"xreadgroup", {{"RO access", 4, "STREAMS", .last = -1, .step = 1, .limit = 2}}},
};

struct key_range command_metadata_keys(const struct command *command)
{
    if (is_among(command, SHARD_CHANNEL_COMMANDS))
        return (struct key_range){1, command->arity < 0 ? -1 : 1, 1};
    return command->subcommands != NULL ? (struct key_range){0} : command->keys;
}

static struct key_use find_key_use(const struct command *command)
{
    for (size_t i = 0; i < sizeof key_uses / sizeof *key_uses; i++)
        if (is_among(command, key_uses[i].commands))
            return key_uses[i];
    return (struct key_use){.flags = (command->flags & WRITES) != 0 ? "RW update" : "RO access"};
}

// Leaves the unused specifications as they are.
static void find_key_specs(const struct command *command, struct key_spec specs[KEY_SPECS_MAX])
{
    for (size_t i = 0; i < sizeof irregular / sizeof *irregular; i++) {
        if (strcmp(command->name, irregular[i].command) == 0) {
            memcpy(specs, irregular[i].specs, sizeof irregular[i].specs);
            return;
        }
    }
    struct key_range keys = command_metadata_keys(command);
    struct key_use use = find_key_use(command);
    if (use.other_flags != NULL) {
        *specs++ = (struct key_spec){use.flags, keys.first++, .step = 1};
        use.flags = use.other_flags;
    }
    if (command->more_keys != NULL)
        *specs = (struct key_spec){use.flags, command->more_keys == keys_counted_at_1 ? 1 : 2,
                                   .step = 1, .is_counted = true};
    else if (keys.first > 0)
        *specs = (struct key_spec){use.flags, keys.first, .step = keys.step,
                                   .last = keys.last < 0 ? keys.last : keys.last - keys.first};
}

static void write_key_flags(struct writer *out, const char *words)
{
    size_t count = 1;
    for (const char *at = words; *at != '\0'; at++)
        count += *at == ' ';
    writer_text(out, "flags");
    writer_set(out, count);
    for (; count > 0; count--) {
        char word[WORD_BYTES_MAX];
        size_t length = strcspn(words, " ");
        snprintf(word, sizeof word, "%.*s", (int)length, words);
        writer_status(out, word);
        words += length + 1;
    }
}

// The caller writes the fields.
static void write_type(struct writer *out, const char *type, size_t field_count)
{
    writer_map(out, 2);
    writer_text(out, "type");
    writer_text(out, type);
    writer_text(out, "spec");
    writer_map(out, field_count);
}

static void write_field(struct writer *out, const char *name, int value)
{
    writer_text(out, name);
    writer_integer(out, value);
}

static void write_begin_search(struct writer *out, const struct key_spec *spec)
{
    writer_text(out, "begin_search");
    if (spec->index == 0) {
        write_type(out, "unknown", 0);
    } else if (spec->keyword == NULL) {
        write_type(out, "index", 1);
        write_field(out, "index", spec->index);
    } else {
        write_type(out, "keyword", 2);
        writer_text(out, "keyword");
        writer_text(out, spec->keyword);
        write_field(out, "startfrom", spec->index);
    }
}

static void write_find_keys(struct writer *out, const struct key_spec *spec)
{
    writer_text(out, "find_keys");
    if (spec->index == 0) {
        write_type(out, "unknown", 0);
    } else if (spec->is_counted) {
        write_type(out, "keynum", 3);
        write_field(out, "keynumidx", 0);
        write_field(out, "firstkey", 1);
        write_field(out, "keystep", spec->step);
    } else {
        write_type(out, "range", 3);
        write_field(out, "lastkey", spec->last);
        write_field(out, "keystep", spec->step);
        write_field(out, "limit", spec->limit);
    }
}

void command_metadata_write_key_specs(struct writer *out, const struct command *command)
{
    struct key_spec specs[KEY_SPECS_MAX] = {0};
    size_t count = 0;
    find_key_specs(command, specs);
    while (count < KEY_SPECS_MAX && specs[count].flags != NULL)
        count++;
    writer_set(out, count);
    for (size_t i = 0; i < count; i++) {
        writer_map(out, 3);
        write_key_flags(out, specs[i].flags);
        write_begin_search(out, &specs[i]);
        write_find_keys(out, &specs[i]);
    }
}
