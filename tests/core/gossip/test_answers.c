// Pages of keys with all their versions, and what users keep for themselves.

#include "gossip_bench.h"
#include "testing.h"

#include <stdio.h>
#include <stdlib.h>

enum { A, B, KEYS = 60, LARGE = 1 << 20, NAME_BYTES = 32 };

// What a whole listing gave, page by page.
struct scanned {
    char keys[KEYS][NAME_BYTES];
    unsigned count;
    unsigned pages;
    size_t page_bytes_max;
    char versions[KEYS][NAME_BYTES]; // "winner|next", cut
};

static void take_versions(struct slice versions, char *out)
{
    struct cursor in = cursor_of(versions);
    struct version_entry entry;
    size_t length = 0;
    while (version_entry_next(&in, &entry)) {
        int more = snprintf(out + length, NAME_BYTES - length, "%s%.*s", length > 0 ? "|" : "",
                            (int)(entry.value.length < 8 ? entry.value.length : 8),
                            (const char *)entry.value.bytes);
        length += (size_t)more < NAME_BYTES - length ? (size_t)more : 0;
    }
    assert_false(in.failed);
}

static void take_page(struct scanned *scanned, const struct gossip_bench_reply *reply)
{
    struct cursor in = cursor_of(buf_slice(&reply->entries));
    struct scan_entry entry;
    while (scan_entry_next(&in, &entry)) {
        assert_in_range(scanned->count, 0, KEYS - 1);
        snprintf(scanned->keys[scanned->count], NAME_BYTES, "%.*s", (int)entry.key.length,
                 (const char *)entry.key.bytes);
        take_versions(entry.versions, scanned->versions[scanned->count]);
        for (unsigned i = 0; i < scanned->count; i++)
            assert_string_not_equal(scanned->keys[i], scanned->keys[scanned->count]);
        scanned->count++;
    }
    assert_false(in.failed);
    scanned->pages++;
    if (reply->entries.length > scanned->page_bytes_max)
        scanned->page_bytes_max = reply->entries.length;
}

// All of it, as somebody does who follows the cursor.
static void list_all(struct gossip_bench *bench, const struct request *first,
                     struct scanned *scanned)
{
    struct request request = *first;
    memset(scanned, 0, sizeof *scanned);
    while (request.list.cursor.slot < SLOTS) {
        size_t handle = gossip_bench_ask(bench, A, &request);
        const struct gossip_bench_reply *reply = &bench->replies[handle];
        assert_int_equal(reply->error, ERR_OK);
        take_page(scanned, reply);
        request.list.cursor.slot = reply->slot;
        request.list.cursor.key = buf_slice(&reply->key);
        assert_in_range(scanned->pages, 1, 2 * KEYS);
    }
}

static int compare(const void *a, const void *b)
{
    return strcmp(a, b);
}

static void name_key(char key[NAME_BYTES], const char *prefix, unsigned i)
{
    snprintf(key, NAME_BYTES, "%s%03u", prefix, i);
}

// Whether they are key 0 to key count - 1, each once.
static void expect_keys(struct scanned *scanned, const char *prefix, unsigned count)
{
    char key[NAME_BYTES];
    assert_int_equal(scanned->count, count);
    qsort(scanned->keys, count, NAME_BYTES, compare);
    for (unsigned i = 0; i < count; i++) {
        name_key(key, prefix, i);
        assert_string_equal(scanned->keys[i], key);
    }
}

static void put_keys(struct gossip_bench *bench, const char *prefix, unsigned count, size_t bytes)
{
    char key[NAME_BYTES];
    for (unsigned i = 0; i < count; i++) {
        name_key(key, prefix, i);
        gossip_bench_put_bytes(bench, A, key, bytes);
        gossip_bench_run(bench, 10 * MS);
    }
}

// --- scans

TEST(test_answers__give_every_key_once_page_by_page)
{
    struct gossip_bench *bench = gossip_bench_new(1);
    struct scanned scanned;
    put_keys(bench, "k", KEYS, 10);
    for (uint32_t limit = 1; limit <= KEYS + 1; limit += 6) {
        const struct request request = {.kind = REQUEST_SCAN, .list.limit = limit};
        list_all(bench, &request, &scanned);
        expect_keys(&scanned, "k", KEYS);
        assert_in_range(scanned.pages, KEYS / limit, KEYS / limit + 1);
    }
    gossip_bench_free(bench);
}

TEST(test_answers__end_a_page_that_is_large_enough)
{
    struct gossip_bench *bench = gossip_bench_new(1);
    struct scanned scanned;
    const struct request request = {.kind = REQUEST_SCAN, .list.limit = LIST_LIMIT_MAX};
    put_keys(bench, "large", 20, LARGE);
    list_all(bench, &request, &scanned);
    expect_keys(&scanned, "large", 20);
    assert_int_equal(scanned.pages, 5);
    assert_in_range(scanned.page_bytes_max, 4 * LARGE, 5 * LARGE);
    gossip_bench_free(bench);
}

TEST(test_answers__pass_over_deleted_keys_and_other_prefixes)
{
    struct gossip_bench *bench = gossip_bench_new(1);
    struct scanned scanned;
    const struct request request = {
        .kind = REQUEST_SCAN, .list.limit = 3, .list.prefix = slice_of_text("a/")};
    put_keys(bench, "a/", 20, 1);
    put_keys(bench, "b/", 20, 1);
    gossip_bench_put(bench, A, "a/zzz", "v");
    gossip_bench_delete(bench, A, "a/zzz");
    list_all(bench, &request, &scanned);
    expect_keys(&scanned, "a/", 20);
    gossip_bench_free(bench);
}

TEST(test_answers__show_all_versions_greatest_first)
{
    struct gossip_bench *bench = gossip_bench_new(2);
    struct scanned scanned;
    struct request request = {.kind = REQUEST_SCAN, .list.limit = 10};
    gossip_bench_put(bench, A, "k", "a");
    gossip_bench_put(bench, B, "x", "b");
    gossip_bench_put(bench, B, "k", "b"); // later by its clock
    gossip_bench_meet_all(bench);
    gossip_bench_run(bench, 10 * SECOND);
    list_all(bench, &request, &scanned);
    assert_int_equal(scanned.count, 2);
    unsigned k = scanned.keys[0][0] == 'k' ? 0 : 1;
    assert_string_equal(scanned.versions[k], "b|a");
    assert_string_equal(gossip_bench_read(bench, A, "k"), "b|a");
    // Of what is stable there is nothing yet.
    request.only_stable = true;
    list_all(bench, &request, &scanned);
    assert_int_equal(scanned.count, 0);
    gossip_bench_primary(bench, A);
    gossip_bench_run(bench, 10 * SECOND);
    list_all(bench, &request, &scanned);
    assert_int_equal(scanned.count, 2);
    assert_string_equal(scanned.versions[scanned.keys[0][0] == 'k' ? 0 : 1], "b");
    gossip_bench_free(bench);
}

static void deliver_version(struct gossip_bench *bench, uint64_t origin, struct slice value)
{
    struct operation operation = {.space = GOSSIP_BENCH_SPACE,
                                  .dot = {.origin = origin, .sequence = 1},
                                  .counter = origin,
                                  .key = slice_of_text("k")};
    struct buf bytes;
    operation_set_value(&operation, value);
    buf_init(&bytes, MESSAGE_BYTES_MAX);
    operation_encode(&bytes, &operation, OPERATION_PUT);
    const struct message message = {
        .kind = MESSAGE_RUMOR_OPERATIONS,
        .rumor_operations = {.space = GOSSIP_BENCH_SPACE, .operations = buf_slice(&bytes)}};
    gossip_bench_deliver(bench, B, A, &message);
    gossip_bench_run(bench, 10 * MS);
    buf_release(&bytes);
}

TEST(test_answers__show_so_many_versions_at_most)
{
    struct gossip_bench *bench = gossip_bench_new(2);
    uint8_t *value = calloc(1, LARGE);
    for (unsigned i = 1; i <= VERSIONS_LIVE_MAX + 4; i++) {
        value[0] = (uint8_t)i;
        deliver_version(bench, i, slice_of(value, LARGE));
    }
    const struct request scan = {.kind = REQUEST_SCAN, .list.limit = 10};
    const struct request read = {.kind = REQUEST_READ, .key = slice_of_text("k")};
    size_t scanned = gossip_bench_ask(bench, A, &scan);
    size_t seen = gossip_bench_ask(bench, A, &read);
    assert_in_range(bench->replies[scanned].entries.length, VERSIONS_LIVE_MAX * LARGE,
                    VERSIONS_LIVE_MAX * (LARGE + 64));
    assert_in_range(bench->replies[seen].versions.length, (VERSIONS_LIVE_MAX - 1) * LARGE,
                    (VERSIONS_LIVE_MAX - 1) * (LARGE + 64));
    assert_int_equal(bench->replies[seen].stamp.counter, VERSIONS_LIVE_MAX + 4);
    assert_int_equal(bench->replies[seen].conflicts, VERSIONS_LIVE_MAX + 3);
    free(value);
    gossip_bench_free(bench);
}

// The counters of the conflicts that a read tells.
static unsigned conflicts_of(const struct gossip_bench_reply *reply,
                             uint64_t counters[VERSIONS_LIVE_MAX])
{
    struct cursor in = cursor_of(buf_slice(&reply->versions));
    struct version_entry entry;
    unsigned count = 0;
    while (version_entry_next(&in, &entry))
        counters[count++] = entry.stamp.counter;
    return count;
}

TEST(test_answers__tell_the_other_conflicts_when_asked)
{
    enum { COUNT = 40 };
    struct gossip_bench *bench = gossip_bench_new(2);
    uint64_t counters[VERSIONS_LIVE_MAX];
    uint64_t next = COUNT - 1;
    for (uint64_t i = 1; i <= COUNT; i++)
        deliver_version(bench, i, slice_of(&i, 1));
    struct request read = {.kind = REQUEST_READ, .key = slice_of_text("k")};
    while (next > 0) {
        size_t handle = gossip_bench_ask(bench, A, &read);
        const struct gossip_bench_reply *reply = &bench->replies[handle];
        unsigned count = conflicts_of(reply, counters);
        assert_int_equal(reply->stamp.counter, COUNT);
        assert_int_equal(reply->conflicts, COUNT - 1);
        assert_in_range(count, 1, VERSIONS_LIVE_MAX - 1);
        for (unsigned i = 0; i < count; i++)
            assert_int_equal(counters[i], next--);
        read.item.expected = (struct stamp){.counter = next + 1, .id = next + 1};
    }
    gossip_bench_free(bench);
}

TEST(test_answers__versions_that_say_the_same_are_no_conflict)
{
    static const char *const values[] = {"b", "a", "b", "a", "a"};
    struct gossip_bench *bench = gossip_bench_new(2);
    uint64_t counters[VERSIONS_LIVE_MAX];
    for (uint64_t i = 0; i < 5; i++)
        deliver_version(bench, i + 1, slice_of_text(values[i]));
    const struct request read = {.kind = REQUEST_READ, .key = slice_of_text("k")};
    size_t handle = gossip_bench_ask(bench, A, &read);
    const struct gossip_bench_reply *reply = &bench->replies[handle];
    assert_int_equal(reply->conflicts, 1);
    assert_int_equal(conflicts_of(reply, counters), 1);
    assert_int_equal(counters[0], 3);
    gossip_bench_free(bench);
}

TEST(test_answers__refuse_what_is_no_list)
{
    struct gossip_bench *bench = gossip_bench_new(1);
    struct request request = {.kind = REQUEST_SCAN};
    assert_int_equal(gossip_bench_error(bench, gossip_bench_ask(bench, A, &request)), ERR_INVALID);
    request.list.limit = 1;
    request.list.cursor.slot = SLOTS;
    assert_int_equal(gossip_bench_error(bench, gossip_bench_ask(bench, A, &request)), ERR_INVALID);
    gossip_bench_free(bench);
}

// --- what users keep for themselves

static size_t keep_bytes(struct gossip_bench *bench, const char *key, size_t bytes)
{
    uint8_t *value = malloc(bytes + 1);
    memset(value, 'v', bytes);
    const struct request request = {
        .kind = REQUEST_KEEP, .key = slice_of_text(key), .value = slice_of(value, bytes)};
    size_t handle = gossip_bench_ask(bench, A, &request);
    free(value);
    return handle;
}

static void keep(struct gossip_bench *bench, const char *key, const char *value)
{
    const struct request request = {
        .kind = REQUEST_KEEP, .key = slice_of_text(key), .value = slice_of_text(value)};
    size_t handle = gossip_bench_ask(bench, A, &request);
    assert_int_equal(gossip_bench_error(bench, handle), ERR_COUNT);
    gossip_bench_run(bench, 10 * MS);
    assert_int_equal(gossip_bench_error(bench, handle), ERR_OK);
}

static void keep_keys(struct gossip_bench *bench, const char *prefix, unsigned count)
{
    char key[NAME_BYTES];
    for (unsigned i = 0; i < count; i++) {
        name_key(key, prefix, i);
        keep(bench, key, "v");
    }
}

TEST(test_answers__keep_for_users_across_restarts)
{
    struct gossip_bench *bench = gossip_bench_new(2);
    struct scanned scanned;
    const struct request request = {.kind = REQUEST_KEPT, .list.limit = 10};
    gossip_bench_meet_all(bench);
    keep(bench, "mute/a", "old");
    keep(bench, "mute/a", "new");
    keep(bench, "mute/b", "v");
    keep(bench, "mute/b", "");
    keep(bench, "mute/c", "");
    for (unsigned run = 0; run < 2; run++) {
        list_all(bench, &request, &scanned);
        assert_int_equal(scanned.count, 1);
        assert_string_equal(scanned.keys[0], "mute/a");
        assert_string_equal(scanned.versions[0], "new");
        gossip_bench_crash(bench, A, 0);
        gossip_bench_start(bench, A);
    }
    // Nobody else hears of it, and no keyspace shows it.
    gossip_bench_run(bench, 20 * SECOND);
    assert_string_equal(gossip_bench_read(bench, A, "mute/a"), "-");
    assert_int_equal(memory_disk_count(&bench->peers[B].disk, STORE_META), 0);
    gossip_bench_free(bench);
}

TEST(test_answers__list_what_is_kept_page_by_page)
{
    struct gossip_bench *bench = gossip_bench_new(1);
    struct scanned scanned;
    keep_keys(bench, "a/", 20);
    keep_keys(bench, "b/", 20);
    keep_keys(bench, "c/", 20);
    for (uint32_t limit = 1; limit <= 21; limit++) {
        const struct request request = {
            .kind = REQUEST_KEPT, .list.limit = limit, .list.prefix = slice_of_text("b/")};
        list_all(bench, &request, &scanned);
        expect_keys(&scanned, "b/", 20);
        assert_in_range(scanned.pages, 20 / limit, 20 / limit + 1);
    }
    const struct request all = {.kind = REQUEST_KEPT, .list.limit = 7};
    list_all(bench, &all, &scanned);
    assert_int_equal(scanned.count, 60);
    gossip_bench_free(bench);
}

TEST(test_answers__end_a_page_of_what_is_kept_too)
{
    struct gossip_bench *bench = gossip_bench_new(1);
    struct scanned scanned;
    const struct request request = {.kind = REQUEST_KEPT, .list.limit = LIST_LIMIT_MAX};
    char key[NAME_BYTES];
    for (unsigned i = 0; i < 20; i++) {
        name_key(key, "large", i);
        keep_bytes(bench, key, LARGE);
        gossip_bench_run(bench, 10 * MS);
    }
    list_all(bench, &request, &scanned);
    expect_keys(&scanned, "large", 20);
    assert_in_range(scanned.pages, 5, 6);
    assert_in_range(scanned.page_bytes_max, 4 * LARGE, 5 * LARGE);
    gossip_bench_free(bench);
}

TEST(test_answers__keep_within_bounds)
{
    struct gossip_bench *bench = gossip_bench_new(1);
    char key[KEY_BYTES_MAX + 2];
    assert_int_equal(gossip_bench_error(bench, keep_bytes(bench, "k", VALUE_BYTES_MAX + 1)),
                     ERR_TOO_LARGE);
    assert_int_equal(gossip_bench_error(bench, keep_bytes(bench, "", 1)), ERR_INVALID);
    memset(key, 'k', sizeof key);
    key[KEY_BYTES_MAX + 1] = '\0';
    assert_int_equal(gossip_bench_error(bench, keep_bytes(bench, key, 1)), ERR_INVALID);
    key[KEY_BYTES_MAX] = '\0';
    assert_int_equal(gossip_bench_error(bench, keep_bytes(bench, key, 1)), ERR_COUNT);
    const struct request request = {.kind = REQUEST_KEPT,
                                    .list.limit = 1,
                                    .list.cursor = {.key = slice_of(key, KEY_BYTES_MAX)}};
    size_t last = gossip_bench_ask(bench, A, &request);
    assert_int_equal(bench->replies[last].slot, SLOTS);
    // Nothing is added without room; to keep no more is always possible.
    gossip_bench_core(bench, A)->room_low = true;
    assert_int_equal(gossip_bench_error(bench, keep_bytes(bench, "k", 1)), ERR_FULL);
    assert_int_equal(gossip_bench_error(bench, keep_bytes(bench, key, 0)), ERR_COUNT);
    gossip_bench_free(bench);
}
