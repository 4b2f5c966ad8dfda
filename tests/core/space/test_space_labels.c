// The index of labels: here each letter of a value is one.

#include "base/random.h"
#include "space_bench.h"
#include "testing.h"

#include <stdio.h>
#include <string.h>

enum { A, B };

static void find_letters(struct slice key, struct slice value, struct space_labels *out)
{
    (void)key;
    for (out->count = 0; out->count < value.length && out->count < SPACE_LABELS_MAX; out->count++)
        out->items[out->count] = value.bytes[out->count];
}

// Other rules: the letter after it.
static void find_next_letters(struct slice key, struct slice value, struct space_labels *out)
{
    find_letters(key, value, out);
    for (uint32_t i = 0; i < out->count; i++)
        out->items[i]++;
}

static const struct space_labelling letters = {.rules = 1, .find = find_letters};
static const struct space_labelling next_letters = {.rules = 2, .find = find_next_letters};

static struct space_bench *begin(const struct space_labelling *labelling)
{
    struct space_setting setting = {.secret = 77, .labelling = labelling};
    return bench_new(2, &setting);
}

static void make_whole(struct space_bench *bench, unsigned replica)
{
    unsigned steps = 0;
    while (!space_label(bench_space(bench, replica), bench_effects(bench, replica), 3)) {
        bench_step(bench, replica);
        assert_true(++steps < 1000);
    }
    bench_step(bench, replica);
}

// The keys under a label, a page of two at a time, as text.
static const char *labelled(struct space_bench *bench, unsigned replica, char label)
{
    static char text[4096];
    struct list_cursor cursor = {0};
    uint8_t last[KEY_BYTES_MAX];
    struct buf page;
    size_t length = 0;
    text[0] = '\0';
    buf_init(&page, 1 << 20);
    while (cursor.slot < SLOTS) {
        struct list_entry entry;
        buf_clear(&page);
        assert_int_equal(space_list_labelled(bench_space(bench, replica), (uint64_t)label,
                                             slice_of(NULL, 0), &cursor, 2, &page),
                         ERR_OK);
        struct cursor in = cursor_of(buf_slice(&page));
        while (list_entry_next(&in, &entry))
            length += (size_t)snprintf(text + length, sizeof text - length, "%.*s ",
                                       (int)entry.key.length, (const char *)entry.key.bytes);
        if (cursor.key.length > 0)
            memcpy(last, cursor.key.bytes, cursor.key.length);
        cursor.key = slice_of(last, cursor.key.length);
    }
    buf_release(&page);
    return text;
}

TEST(test_space_labels__follow_what_lives)
{
    struct space_bench *bench = begin(&letters);
    make_whole(bench, A);
    make_whole(bench, B);
    bench_put(bench, A, "one", "ab");
    bench_put(bench, A, "two", "b");
    assert_string_equal(labelled(bench, A, 'a'), "one ");
    assert_int_equal(strlen(labelled(bench, A, 'b')), strlen("one two "));
    bench_put(bench, A, "one", "bc");
    assert_string_equal(labelled(bench, A, 'a'), "");
    assert_string_equal(labelled(bench, A, 'c'), "one ");
    // Two versions that did not know of each other: the key is found by both.
    bench_send(bench, A, B);
    bench_put(bench, A, "one", "cd");
    bench_put(bench, B, "one", "ce");
    bench_exchange(bench, A, B);
    for (unsigned i = A; i <= B; i++) {
        assert_string_equal(labelled(bench, i, 'c'), "one ");
        assert_string_equal(labelled(bench, i, 'd'), "one ");
        assert_string_equal(labelled(bench, i, 'e'), "one ");
        assert_string_equal(labelled(bench, i, 'b'), "two ");
    }
    bench_delete(bench, A, "one");
    bench_exchange(bench, A, B);
    for (unsigned i = A; i <= B; i++)
        assert_string_equal(labelled(bench, i, 'c'), "");
    bench_free(bench);
}

// What arrives at a new peer is found at once, however busy it is.
TEST(test_space_labels__of_an_empty_space_are_whole)
{
    struct space_bench *bench = begin(&letters);
    bench_put(bench, A, "one", "a");
    bench_put(bench, A, "two", "b");
    bench_send(bench, A, B);
    for (unsigned i = A; i <= B; i++)
        assert_string_equal(labelled(bench, i, 'a'), "one ");
    // Noted before the next start, or made anew after it.
    assert_true(space_label(bench_space(bench, A), bench_effects(bench, A), 3));
    bench_step(bench, A);
    bench_restart(bench, A);
    assert_string_equal(labelled(bench, A, 'a'), "one ");
    bench_restart(bench, B);
    make_whole(bench, B);
    assert_string_equal(labelled(bench, B, 'a'), "one ");
    bench_free(bench);
}

static void write_some(struct space_bench *bench, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        char key[16];
        snprintf(key, sizeof key, "k%u", i);
        bench_put(bench, A, key, i % 10 == 0 ? "a" : "b");
    }
}

// A store may have no index, or one that other rules made. The index is then rebuilt in steps,
// across restarts and during writes, and until then all keys are listed.
TEST(test_space_labels__are_made_anew_by_other_rules)
{
    struct space_bench *bench = begin(NULL);
    write_some(bench, 50);
    assert_int_equal(memory_disk_count(&bench->replicas[A].disk, STORE_LABELS), 0);
    for (int round = 0; round < 2; round++) {
        char label = round == 0 ? 'a' : 'b';
        bench->setting.labelling = round == 0 ? &letters : &next_letters;
        bench_restart(bench, A);
        for (unsigned steps = 0; steps < 12; steps++) {
            assert_true(strlen(labelled(bench, A, label)) > 100);
            assert_false(space_label(bench_space(bench, A), bench_effects(bench, A), 3));
            bench_step(bench, A);
            if (steps % 4 == 0)
                bench_restart(bench, A);
        }
        bench_put(bench, A, "k10", "x");
        bench_put(bench, A, "k11", "a");
        make_whole(bench, A);
        assert_int_equal(strlen(labelled(bench, A, label)), strlen("k0 k11 k20 k30 k40 "));
        assert_string_equal(labelled(bench, A, round == 0 ? 'x' : 'y'), "k10 ");
        assert_string_equal(labelled(bench, A, round == 0 ? 'y' : 'x'), "");
        bench_restart(bench, A);
        assert_true(space_label(bench_space(bench, A), bench_effects(bench, A), 3));
        // A row for each key, and how far it is.
        assert_int_equal(memory_disk_count(&bench->replicas[A].disk, STORE_LABELS), 51);
    }
    bench_free(bench);
}

TEST(test_space_labels__go_with_the_space)
{
    struct space_bench *bench = begin(&letters);
    make_whole(bench, A);
    write_some(bench, 20);
    while (!space_forget(bench_space(bench, A), bench_effects(bench, A), 7))
        bench_step(bench, A);
    bench_step(bench, A);
    bench_sync(bench, A);
    assert_int_equal(memory_disk_count(&bench->replicas[A].disk, STORE_LABELS), 0);
    make_whole(bench, A);
    bench_put(bench, A, "one", "a");
    assert_string_equal(labelled(bench, A, 'a'), "one ");
    bench_free(bench);
}

// What the index must say, from each key's versions.
static void expect_all(struct space_bench *bench, unsigned replica, unsigned keys)
{
    for (int label = 'a'; label <= 'f'; label++) {
        char found[4096];
        snprintf(found, sizeof found, " %s", labelled(bench, replica, (char)label));
        for (unsigned i = 0; i < keys; i++) {
            char key[16];
            char name[24];
            snprintf(key, sizeof key, "k%u", i);
            snprintf(name, sizeof name, " %s ", key);
            bool is_there = strchr(bench_read(bench, replica, key), label) != NULL;
            assert_int_equal(strstr(found, name) != NULL, is_there);
        }
    }
}

TEST(test_space_labels__are_those_of_all_live_versions)
{
    enum { KEYS = 12 };
    struct rng rng;
    rng_init(&rng, 5);
    struct space_bench *bench = begin(&letters);
    make_whole(bench, A);
    make_whole(bench, B);
    for (unsigned i = 0; i < 2000; i++) {
        unsigned replica = (unsigned)rng_below(&rng, 2);
        char key[16];
        char value[4] = {0};
        snprintf(key, sizeof key, "k%u", (unsigned)rng_below(&rng, KEYS));
        for (unsigned j = 0; j < 3; j++)
            value[j] = (char)('a' + rng_below(&rng, 6));
        switch (rng_below(&rng, 12)) {
        case 0:
            if (strcmp(bench_read(bench, replica, key), "-") != 0)
                bench_delete(bench, replica, key);
            break;
        case 1:
            bench_send(bench, replica, 1 - replica);
            break;
        case 2:
            bench_publish(bench, A, NULL);
            bench_tell(bench, A, B);
            break;
        case 3:
            space_sweep(bench_space(bench, replica), bench_effects(bench, replica), 100);
            bench_step(bench, replica);
            break;
        case 4:
            bench_restart(bench, replica);
            break;
        default:
            bench_put(bench, replica, key, value);
        }
        if (i % 50 == 0)
            expect_all(bench, replica, KEYS);
    }
    bench_exchange(bench, A, B);
    expect_all(bench, A, KEYS);
    expect_all(bench, B, KEYS);
    bench_free(bench);
}
