// Every command, with a lost key in each of its key positions.

#include "command_test.h"
#include "core/command/families.h"
#include "model/value_type.h"

#include <stdio.h>

enum { WORDS_MAX = 16, LINE_BYTES = 128 };

#define DAMAGED "-ERR the value of the key 'lost' is damaged"

// The commands that need other arguments than "1". The key `absent` does not exist.
static const char *const samples[] = {"bitop and absent lost",
                                      "bitop and lost absent",
                                      "blmove lost absent left left 1",
                                      "blmove list lost left left 1",
                                      "blmpop 1 1 lost left",
                                      "brpoplpush lost absent 1",
                                      "brpoplpush list lost 1",
                                      "bzmpop 1 1 lost min",
                                      "copy lost absent",
                                      "copy list lost",
                                      "copy list lost replace",
                                      "georadius lost 1 1 1 m",
                                      "georadius_ro lost 1 1 1 m",
                                      "georadiusbymember lost a 1 m",
                                      "georadiusbymember_ro lost a 1 m",
                                      "geosearch lost frommember a byradius 1 m",
                                      "geosearchstore absent lost frommember a byradius 1 m",
                                      "geosearchstore lost absent fromlonlat 1 1 byradius 1 m",
                                      "hexpire lost 1 fields 1 a",
                                      "hexpireat lost 1 fields 1 a",
                                      "hexpiretime lost fields 1 a",
                                      "hgetdel lost fields 1 a",
                                      "hgetex lost fields 1 a",
                                      "hpersist lost fields 1 a",
                                      "hpexpire lost 1 fields 1 a",
                                      "hpexpireat lost 1 fields 1 a",
                                      "hpexpiretime lost fields 1 a",
                                      "hpttl lost fields 1 a",
                                      "hsetex lost fields 1 a 1",
                                      "httl lost fields 1 a",
                                      "linsert lost before a b",
                                      "lmove lost absent left left",
                                      "lmove list lost left left",
                                      "lmpop 1 lost left",
                                      "rename lost absent",
                                      "rename list lost",
                                      "rpoplpush lost absent",
                                      "rpoplpush list lost",
                                      "set lost 1",
                                      "set lost 1 nx",
                                      "set lost 1 get",
                                      "smove lost absent a",
                                      "smove set lost a",
                                      "sort lost",
                                      "sort list by l*",
                                      "sort list alpha get l*",
                                      "sort list alpha store lost",
                                      "xread streams lost 0",
                                      "xreadgroup group g c streams lost >",
                                      "xtrim lost maxlen 1",
                                      "zlexcount lost - +",
                                      "zmpop 1 lost min",
                                      "zrangebylex lost - +",
                                      "zremrangebylex lost - +",
                                      "zrevrangebylex lost + -"};

static struct slice lost_name(struct store_key *room)
{
    store_key_of_key(room, 0, slice_of_text("lost"));
    return store_key_slice(room);
}

static void prepare(void)
{
    struct store_key name;
    (void)run_line("del lost list set absent 1");
    EXPECT("rpush list ost", ":1");
    EXPECT("sadd set a", ":1");
    struct txn *txn = memory_source_begin(&fixture.source);
    txn_put(txn, lost_name(&name), &(struct record){.type = VALUE_LOST});
    assert_int_equal(txn_commit(txn), ERR_OK);
}

// Returns whether the command has reported the damage, or has replaced or deleted the key.
static bool handles_loss(const char *line)
{
    struct store_key name;
    struct record record;
    prepare();
    const char *reply = run_line("%s", line);
    bool is_lost = txn_stat(memory_source_begin(&fixture.source), lost_name(&name), &record) &&
                   record.type == VALUE_LOST;
    bool is_right = is_lost ? strstr(reply, DAMAGED) == reply : reply[0] != '-';
    if (!is_right)
        print_error("%s: %s\n", line, reply);
    return is_right;
}

static bool has_sample(const char *name)
{
    for (size_t i = 0; i < sizeof samples / sizeof *samples; i++)
        if (slice_equal(slice_of(samples[i], strcspn(samples[i], " ")), slice_of_text(name)))
            return true;
    return false;
}

// Tries the shortest form of a command, with "1" for all other arguments.
static unsigned count_failures(const struct command *command)
{
    static const char ones[WORDS_MAX + 1] = "1111111111111111";
    struct slice words[WORDS_MAX];
    size_t count = (size_t)(command->arity < 0 ? -command->arity : command->arity);
    size_t name_bytes = strcspn(command->name, "|");
    bool is_subcommand = command->name[name_bytes] == '|';
    unsigned failures = 0;
    if (command->run == NULL || (command->flags & SCRIPTED) != 0 || has_sample(command->name))
        return 0;
    for (size_t i = 0; i < WORDS_MAX; i++)
        words[i] = slice_of(&ones[i], 1);
    struct key_iterator keys = command_keys(command, (struct arguments){words, count});
    unsigned key_count = 0;
    for (struct slice key; key_iterator_next(&keys, &key); key_count++) {
        char line[LINE_BYTES];
        size_t length = (size_t)snprintf(line, sizeof line, "%s", command->name);
        line[name_bytes] = ' ';
        for (size_t i = is_subcommand ? 2 : 1; i < count; i++)
            length += (size_t)snprintf(line + length, sizeof line - length, " %s",
                                       words[i].bytes == key.bytes ? "lost" : "1");
        failures += !handles_loss(line);
    }
    if (key_count == 0 && command->more_keys != NULL)
        fail_msg("%s needs a sample", command->name);
    return failures;
}

COMMAND_TEST(test_lost_keys__every_command_reports_the_damage_or_replaces_the_key)
{
    unsigned failures = 0;
    for (size_t i = 0; i < sizeof samples / sizeof *samples; i++)
        failures += !handles_loss(samples[i]);
    for (const struct command_family *family = command_families; family->group != NULL; family++)
        for (const struct command *command = family->commands; command->name != NULL; command++) {
            failures += count_failures(command);
            for (const struct command *sub = command->subcommands; sub != NULL && sub->name != NULL;
                 sub++)
                failures += count_failures(sub);
        }
    assert_int_equal(failures, 0);
}

COMMAND_TEST(test_lost_keys__only_unconditional_writes_replace_the_key)
{
    static const char *const lines[] = {"set lost 1",           "setex lost 9 1",
                                        "mset lost 1",          "del lost",
                                        "rename list lost",     "copy list lost replace",
                                        "sunionstore lost set", "bitop or lost absent"};
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        prepare();
        assert_int_not_equal(run_line("%s", lines[i])[0], '-');
    }
    prepare();
    EXPECT("set lost 1 keepttl", DAMAGED "...");
    EXPECT("set lost 1 xx", DAMAGED "...");
    EXPECT("incr lost", DAMAGED "...");
    EXPECT("rpush lost a", DAMAGED "...");
}

static bool always(void *source, struct slice name)
{
    (void)source;
    (void)name;
    return true;
}

COMMAND_TEST(test_lost_keys__a_flush_hides_no_key_that_awaits_repair)
{
    EXPECT("flushdb", "+OK");
    fixture.source.txn.setting.awaits_copy = always;
    struct stamp next = fixture.source.txn.setting.stamp;
    struct store_key name;
    fixture.source.txn.setting.stamp = (struct stamp){.counter = 0};
    struct txn *txn = memory_source_begin(&fixture.source);
    txn_put(txn, lost_name(&name), &(struct record){.type = VALUE_LOST});
    assert_int_equal(txn_commit(txn), ERR_OK);
    fixture.source.txn.setting.stamp = next;
    EXPECT("strlen lost", DAMAGED "...");
    EXPECT("setnx lost 1", DAMAGED "...");
    EXPECT("rpush lost a", DAMAGED "...");
    fixture.source.txn.setting.awaits_copy = NULL;
    EXPECT("exists lost", ":0");
}
