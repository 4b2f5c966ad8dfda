#include "store/wal/log_record.h"
#include "store/wal/log_replay.h"
#include "base/buf.h"
#include "base/hash.h"
#include "testing.h"

enum { SEED = 77, RECORDS_MAX = 16 };

struct visits {
    uint64_t sequences[RECORDS_MAX];
    size_t count;
    enum err answer;
};

static struct buf logs[LOG_FILES];

static int set_up(void **state)
{
    (void)state;
    for (int i = 0; i < LOG_FILES; i++)
        buf_init(&logs[i], 1 << 20);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    for (int i = 0; i < LOG_FILES; i++)
        buf_release(&logs[i]);
    return 0;
}

static const struct log_key key = {.form = LOG_FORM, .seed = SEED};

static void append_after(int log, uint64_t sequence, uint64_t synced, const char *ops)
{
    static const uint8_t zeros[LOG_RECORD_STEP];
    struct log_head head = log_head_of(SEED, sequence, synced, rope_view_of(slice_of_text(ops)));
    buf_append(&logs[log], zeros, log_record_align(logs[log].length) - logs[log].length);
    buf_append(&logs[log], &head, sizeof head);
    buf_append_slice(&logs[log], slice_of_text(ops));
}

static void append(int log, uint64_t sequence, const char *ops)
{
    append_after(log, sequence, 0, ops);
}

// As a304410 wrote them.
static void append_first_form(int log, uint64_t sequence, const char *ops)
{
    uint64_t head[] = {hash64(slice_of_text(ops), SEED ^ sequence), sequence, strlen(ops)};
    buf_append(&logs[log], head, sizeof head);
    buf_append_slice(&logs[log], slice_of_text(ops));
}

static enum err remember(void *context, const struct log_record *record)
{
    struct visits *visits = context;
    assert_true(visits->count < RECORDS_MAX);
    visits->sequences[visits->count++] = record->sequence;
    return visits->answer;
}

static struct log_end replay(struct log_key by, uint64_t first, struct visits *visits)
{
    struct log_end end = {0};
    struct slice slices[LOG_FILES] = {buf_slice(&logs[0]), buf_slice(&logs[1])};
    assert_int_equal(log_replay(slices, by, first, remember, visits, &end), visits->answer);
    return end;
}

// Replays from `first` on and expects the numbers from `first` to `last`.
static void check_run(uint64_t first, uint64_t last, bool gap)
{
    struct visits visits = {0};
    assert_int_equal(replay(key, first, &visits).gap, gap);
    assert_int_equal(visits.count, last + 1 - first);
    for (size_t i = 0; i < visits.count; i++)
        assert_int_equal(visits.sequences[i], first + i);
}

TEST_WITH(test_log_record__no_changed_byte_passes, set_up, tear_down)
{
    append(0, 1, "some operations");
    for (size_t i = 0; i < logs[0].length; i++) {
        size_t position = 0;
        struct log_record record;
        logs[0].bytes[i] ^= 0x10;
        assert_false(log_record_find(buf_slice(&logs[0]), key, 1, &position, &record));
        logs[0].bytes[i] ^= 0x10;
        position = 0;
        assert_true(log_record_find(buf_slice(&logs[0]), key, 1, &position, &record));
        assert_true(slice_equal(record.ops, slice_of_text("some operations")));
        assert_int_equal(position, log_record_align(logs[0].length));
    }
}

TEST_WITH(test_log_record__another_seed_finds_nothing, set_up, tear_down)
{
    append(0, 1, "some operations");
    size_t position = 0;
    struct log_record record;
    struct log_key other = {.form = LOG_FORM, .seed = SEED + 1};
    assert_false(log_record_find(buf_slice(&logs[0]), other, 1, &position, &record));
}

TEST_WITH(test_log_replay__takes_the_files_in_order, set_up, tear_down)
{
    append(1, 1, "a");
    append(1, 2, "");
    append(0, 3, "c");
    check_run(1, 3, false);
    check_run(2, 3, false);
    check_run(3, 3, false);
    check_run(4, 3, false);
}

TEST_WITH(test_log_replay__passes_over_a_torn_end, set_up, tear_down)
{
    append(0, 1, "a");
    size_t whole = logs[0].length;
    append(0, 2, "torn operations");
    while (--logs[0].length >= whole)
        check_run(1, 1, false);
    check_run(1, 0, false);
}

TEST_WITH(test_log_replay__tells_a_gap_within_a_file, set_up, tear_down)
{
    append(0, 1, "a");
    size_t second = log_record_align(logs[0].length);
    append(0, 2, "b");
    append(0, 3, "c");
    logs[0].bytes[second] ^= 1;
    check_run(1, 1, true);
    check_run(3, 3, false); // what the store beneath has may be damaged
}

TEST_WITH(test_log_replay__tells_a_gap_between_files, set_up, tear_down)
{
    append(0, 1, "a");
    append(0, 2, "b");
    logs[0].length--;
    append(1, 3, "c");
    check_run(1, 1, true);
    check_run(2, 1, true);
}

// What a former round left behind the last record.
TEST_WITH(test_log_replay__passes_over_older_records, set_up, tear_down)
{
    append(0, 5, "e");
    append(0, 6, "f");
    append(0, 2, "b");
    append(0, 3, "c");
    append(1, 4, "d");
    append(1, 1, "a");
    check_run(4, 6, false);
    check_run(5, 6, false);
}

TEST_WITH(test_log_replay__tells_whether_what_is_missing_was_synced, set_up, tear_down)
{
    append_after(0, 1, 0, "a");
    size_t second = log_record_align(logs[0].length);
    append_after(0, 2, 1, "b");
    append_after(0, 3, 1, "c");
    append_after(1, 4, 1, "d");
    logs[0].bytes[second] ^= 1;
    struct visits visits = {0};
    struct log_end end = replay(key, 1, &visits);
    assert_true(end.gap && !end.lost_synced);
    append_after(1, 5, 2, "e");
    visits.count = 0;
    end = replay(key, 1, &visits);
    assert_true(end.gap && end.lost_synced);
}

TEST_WITH(test_log_replay__reads_the_first_form, set_up, tear_down)
{
    struct log_key first = {.form = 1, .seed = SEED};
    append_first_form(0, 1, "a");
    append_first_form(0, 2, "some operations");
    append_first_form(1, 3, "");
    struct visits visits = {0};
    struct log_end end = replay(first, 1, &visits);
    assert_true(!end.gap && !end.lost_synced);
    assert_int_equal(visits.count, 3);
    visits.count = 0;
    (void)replay(key, 1, &visits);
    assert_int_equal(visits.count, 0);
}

TEST_WITH(test_log_replay__ends_when_a_visit_fails, set_up, tear_down)
{
    append(0, 1, "a");
    append(0, 2, "b");
    struct visits visits = {.answer = ERR_FULL};
    (void)replay(key, 1, &visits);
    assert_int_equal(visits.count, 1);
}
