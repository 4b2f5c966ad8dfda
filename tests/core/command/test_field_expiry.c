#include "command_test.h"

#include "core/command/dump.h"
#include "core/txn/field_timer.h"
#include "core/txn/import_state.h"
#include "sim/tree/verify.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

static struct txn_setting *const setting = &fixture.source.txn.setting;

static void verify(void)
{
    const char *violation = verify_collections(memory_source_begin(&fixture.source));
    if (violation != NULL)
        fail_msg("%s", violation);
}

static void run_tasks(void)
{
    memory_source_run_due(&fixture.source, &fixture.executor);
    verify();
}

static void add_expiring(unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        assert_string_equal(run_line("hsetex h px 100 fields 1 f%u 7", i), ":1");
}

static size_t head_bytes(void)
{
    struct key key;
    assert_true(key_stat(memory_source_begin(&fixture.source), slice_of_text("h"), &key));
    return key.value.length;
}

COMMAND_TEST(test_field_expiry__a_hash_without_ttls_stores_nothing_for_them)
{
    EXPECT("hset h a 1", ":1");
    size_t plain = head_bytes();
    EXPECT("hexpire h 10 fields 1 a", "[:1]");
    EXPECT("object encoding h", "listpackex");
    EXPECT("hpersist h fields 1 a", "[:1]");
    assert_int_equal(head_bytes(), plain);
    assert_int_equal(fixture.source.records.count, 1);
}

COMMAND_TEST(test_field_expiry__only_the_primary_deletes_a_field)
{
    EXPECT("hset h kept 1", ":1");
    add_expiring(1);
    setting->may_write = false;
    setting->now_ms += 99;
    EXPECT("httl h fields 1 f0", "[:1]");
    setting->now_ms++;
    EXPECT("hget h f0", err_name(ERR_RETRY));
    setting->may_write = true;
    EXPECT("hget h f0", "nil");
}

COMMAND_TEST(test_field_expiry__many_fields_vanish_at_once_and_for_good)
{
    EXPECT("hset h kept 1", ":1");
    EXPECT("rpush names h", ":1");
    add_expiring(3000);
    setting->now_ms += 100;
    size_t writes = fixture.source.writes;
    EXPECT("hlen h", ":1");
    assert_in_range(fixture.source.writes - writes, 1, 50);
    setting->now_ms -= 50;
    setting->may_write = false;
    EXPECT("hgetall h", "[kept, 1]");
    EXPECT("hscan h 0 count 10000", "[0, [kept, 1]]");
    EXPECT("hrandfield h", "kept");
    EXPECT("hrandfield h 5", "[kept]");
    EXPECT("hrandfield h -10000", "[kept, kept, ...");
    EXPECT("sort_ro names by nosort get *->f999", "[nil]");
    setting->may_write = true;
    setting->now_ms += 50;
    run_tasks();
    assert_int_equal(fixture.source.records.count, 2);
}

COMMAND_TEST(test_field_expiry__the_key_and_its_ttl_go_with_the_last_field)
{
    add_expiring(500);
    EXPECT("expire h 1000", ":1");
    setting->now_ms += 100;
    EXPECT("hincrby h f1 1", ":1");
    EXPECT("ttl h", ":-1");
    run_tasks();
    assert_int_equal(fixture.source.records.count, 1);
}

COMMAND_TEST(test_field_expiry__the_timer_follows_the_key)
{
    static const char *const removals[] = {"del h", "flushdb", "pexpire h 1", "set h v px 1"};
    for (size_t i = 0; i < sizeof removals / sizeof *removals; i++) {
        add_expiring(200);
        run_line("%s", removals[i]);
        setting->now_ms++;
        run_tasks();
        assert_int_equal(fixture.source.records.count, 0);
    }
    add_expiring(200);
    EXPECT("copy h ''", ":1");
    EXPECT("rename h other", "+OK");
    verify();
    setting->now_ms += 100;
    run_tasks();
    assert_int_equal(fixture.source.counts[RECORD_KEY], 0);
}

static void lose_timer(const char *key)
{
    struct store_key head;
    struct store_key timer;
    store_key_of_key(&head, 0, slice_of_text(key));
    field_timer_name(&timer, store_key_slice(&head));
    struct txn *txn = memory_source_begin(&fixture.source);
    txn_put(txn, store_key_slice(&timer), &(struct record){.type = VALUE_LOST, .expiry_ms = 1});
    assert_int_equal(txn_commit(txn), ERR_OK);
}

COMMAND_TEST(test_field_expiry__a_lost_timer_is_rebuilt)
{
    enum { NEIGHBORS = 1200 }; // the search takes several steps
    for (unsigned i = 0; i < NEIGHBORS; i++)
        run_line("set a{h}%u 1", i);
    add_expiring(3);
    lose_timer("h");
    lose_timer("deleted{h}");
    run_tasks();
    EXPECT("hlen h", ":3");
    setting->now_ms += 100;
    run_tasks();
    assert_int_equal(fixture.source.records.count, NEIGHBORS);
}

COMMAND_TEST(test_field_expiry__restore_keeps_the_times)
{
    struct key key;
    struct buf payload;
    EXPECT("hset h a 1 b 2", ":2");
    EXPECT("hpexpire h 5000 fields 1 b", "[:1]");
    add_expiring(1);
    struct txn *txn = memory_source_begin(&fixture.source);
    buf_init(&payload, VALUE_BYTES_MAX);
    assert_true(key_open(txn, slice_of_text("h"), &key));
    dump_write(txn, &key, &payload);
    const struct slice words[] = {slice_of_text("restore"), slice_of_text("copy"),
                                  slice_of_text("0"), buf_slice(&payload)};
    assert_string_equal(run_arguments((struct arguments){words, 4}), "+OK");
    EXPECT("hpttl copy fields 3 a b f0", "[:-1, :5000, :100]");
    verify();
    buf_release(&payload);
}

COMMAND_TEST(test_field_expiry__nothing_expires_while_an_import_follows_its_source)
{
    add_expiring(2);
    EXPECT("set k v px 100", "+OK");
    import_state_write(memory_source_begin(&fixture.source), (struct import_state){.id = 1});
    assert_int_equal(txn_commit(&fixture.source.txn), ERR_OK);
    setting->now_ms += 200;
    run_tasks();
    EXPECT("exists k", ":1");
    EXPECT("hpexpireat h 5 fields 1 f0", "[:1]");
    EXPECT("hpttl h fields 2 f0 f1", "[:0, :0]");
    for (unsigned i = 0; i < 2; i++) {
        setting->now_ms += IMPORT_PATIENCE_MS;
        run_tasks();
    }
    assert_int_equal(fixture.source.records.count, 0);
}

// --- random commands, compared with an array of expiry times

enum { MODEL_FIELDS = 40 };
#define NEVER UINT64_MAX

// Returns the first integer in a reply.
static int64_t number_in(const char *reply)
{
    const char *colon = strchr(reply, ':');
    assert_non_null(colon);
    return strtoll(colon + 1, NULL, 10);
}

// Returns the new expiry time of the field.
static uint64_t change_field(struct rng *rng, const char *field, uint64_t at_ms)
{
    bool exists = at_ms > setting->now_ms;
    uint64_t ttl_ms = rng_below(rng, 30);
    int64_t left_ms = !exists ? -2 : at_ms == NEVER ? -1 : (int64_t)(at_ms - setting->now_ms);
    switch (rng_below(rng, 10)) {
    case 0:
        assert_int_equal(number_in(run_line("hset h %s 1", field)), !exists);
        return NEVER;
    case 1:
        assert_int_equal(number_in(run_line("hincrby h %s 1", field)) > 1, exists);
        return exists ? at_ms : NEVER;
    case 2:
        assert_int_equal(number_in(run_line("hdel h %s", field)), exists);
        return 0;
    case 3:
        run_line("hpersist h fields 1 %s", field);
        return exists ? NEVER : 0;
    case 4:
        run_line("hpexpire h %" PRIu64 " fields 1 %s", ttl_ms, field);
        return exists ? setting->now_ms + ttl_ms : 0;
    case 5:
        assert_int_equal(number_in(run_line("hpttl h fields 1 %s", field)), left_ms);
        return at_ms;
    default:
        run_line("hsetex h px %" PRIu64 " fields 1 %s 1", ttl_ms, field);
        return setting->now_ms + ttl_ms;
    }
}

static void run_model(struct rng *rng, unsigned fields)
{
    uint64_t expiries[MODEL_FIELDS] = {0};
    char name[256];
    for (unsigned step = 0; step < 1500; step++) {
        unsigned field = (unsigned)rng_below(rng, fields);
        int64_t count = 0;
        snprintf(name, sizeof name, "%0*u", field % 4 == 0 ? 200 : 1, field);
        expiries[field] = change_field(rng, name, expiries[field]);
        for (unsigned i = 0; i < fields; i++)
            count += expiries[i] > setting->now_ms;
        assert_int_equal(number_in(run_line("exists h")), count > 0);
        assert_int_equal(number_in(run_line("hlen h")), count);
        verify();
        setting->now_ms += rng_one_in(rng, 10) ? rng_below(rng, 30) : 0;
        if (rng_one_in(rng, 50))
            run_tasks();
    }
    run_line("del h");
    run_tasks();
    assert_int_equal(fixture.source.records.count, 0);
}

COMMAND_TEST(test_field_expiry__random_commands_match_a_model)
{
    struct rng rng;
    rng_init(&rng, 1);
    fixture.source.txn.page_entries_max = 3;
    run_model(&rng, 5);
    run_model(&rng, MODEL_FIELDS);
}
