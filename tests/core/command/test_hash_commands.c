// tests/process/test_redis_differential.py compares the replies with Redis'. These tests cover what
// it cannot: order, randomness, cursors and limits.
#include "command_test.h"

#include <stdlib.h>

enum { FIELDS = 500 };

static void fill_hash(void)
{
    for (int i = 0; i < FIELDS; i++)
        assert_string_equal(run_line("hset h f%d v%d", i, i), ":1");
}

// Counts each "fN, vN" in a reply, and returns the number of pairs.
static int count_pairs(const char *reply, int seen[FIELDS])
{
    int pairs = 0;
    for (const char *at = strchr(reply, 'f'); at != NULL; at = strchr(at + 1, 'f'), pairs++) {
        long field = strtol(at + 1, NULL, 10);
        assert_in_range(field, 0, FIELDS - 1);
        assert_int_equal(strtol(strchr(at, 'v') + 1, NULL, 10), field);
        seen[field]++;
    }
    return pairs;
}

COMMAND_TEST(test_hash_commands__a_small_hash_keeps_its_insertion_order)
{
    EXPECT("hset h z 1 a 2 m 3", ":3");
    EXPECT("hset h a 4 b 5", ":1");
    EXPECT("hdel h z", ":1");
    EXPECT("hgetall h", "[a, 4, m, 3, b, 5]");
    EXPECT("hscan h 0 count 1", "[0, [a, 4, m, 3, b, 5]]");
}

COMMAND_TEST(test_hash_commands__hscan_visits_every_field_while_the_hash_grows)
{
    int seen[FIELDS] = {0};
    unsigned long long cursor = 0;
    int steps = 0;
    fill_hash();
    do {
        const char *reply = run_line("hscan h %llu match f* count 20", cursor);
        cursor = strtoull(reply + 1, NULL, 10);
        count_pairs(reply, seen);
        for (int i = 0; i < 5; i++)
            run_line("hset h new%d.%d x", steps, i);
        steps++;
    } while (cursor != 0);
    assert_true(steps > 5);
    for (int i = 0; i < FIELDS; i++)
        assert_true(seen[i] >= 1);
}

COMMAND_TEST(test_hash_commands__hrandfield_repeats_fields_only_for_a_negative_count)
{
    static const int counts[] = {1, FIELDS / 4, FIELDS - 1, FIELDS};
    fill_hash();
    for (size_t k = 0; k < sizeof counts / sizeof *counts; k++) {
        int seen[FIELDS] = {0};
        const char *reply = run_line("hrandfield h %d withvalues", counts[k]);
        assert_int_equal(count_pairs(reply, seen), counts[k]);
        for (int i = 0; i < FIELDS; i++)
            assert_true(seen[i] <= 1);
    }
    int seen[FIELDS] = {0};
    assert_int_equal(count_pairs(run_line("hrandfield h -15000 withvalues"), seen), 15000);
    for (int i = 0; i < FIELDS; i++)
        assert_in_range(seen[i], 5, 70);
}

COMMAND_TEST(test_hash_commands__an_endless_sample_is_refused)
{
    EXPECT("hset h a 1", ":1");
    EXPECT("hrandfield h -9223372036854775807", "-ERR the command exceeds a size limit...");
}

COMMAND_TEST(test_hash_commands__a_write_over_the_limit_changes_nothing)
{
    enum { PAIRS = 5 };
    static const char names[PAIRS + 1] = "abcde";
    char *large = calloc(1, VALUE_BYTES_MAX + 1);
    struct slice words[2 + 2 * PAIRS] = {slice_of_text("hset"), slice_of_text("h")};
    for (size_t i = 0; i < PAIRS; i++) {
        words[2 + 2 * i] = slice_of(&names[i], 1);
        words[3 + 2 * i] = slice_of(large, VALUE_BYTES_MAX - 1024);
    }
    words[1 + 2 * PAIRS].length = VALUE_BYTES_MAX + 1;
    EXPECT("hset h a 1", ":1");
    assert_non_null(strstr(run_arguments((struct arguments){words, 2 + 2 * PAIRS}), "size limit"));
    EXPECT("hgetall h", "[a, 1]");
    free(large);
}

COMMAND_TEST(test_hash_commands__hscan_can_omit_the_values)
{
    EXPECT("hset h a 1 b 2", ":2");
    EXPECT("hscan h 0 novalues count 5", "[0, [a, b]]");
    EXPECT("hscan h 0 noscores", "-ERR NOSCORES option can only be used in ZSCAN");
}

COMMAND_TEST(test_hash_commands__the_last_value_of_a_repeated_field_wins)
{
    struct buf line;
    buf_init(&line, SIZE_MAX);
    for (int i = 0; i < 900; i++)
        buf_append_format(&line, " f%d %d", i % 300, i);
    assert_string_equal(run_line("hset h%.*s", (int)line.length, line.bytes), ":300");
    EXPECT("hmget h f0 f150 f299", "[600, 750, 899]");
    buf_release(&line);
}
