// Damages the LMDB file of a store, and checks what reads, writes and compactions make of it.

#include "base/check.h"
#include "base/random.h"
#include "scratch_store.h"
#include "store/lmdb/store_env.h"
#include "store/lmdb/store_header.h"
#include "testing.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

// At first, the store has the even keys. Long keys give the tree three levels.
enum { KEYS = 1200, KEY_BYTES = 160, DIGITS_END = 9, VALUE_BYTES_MAX = 9000, VICTIM = 246 };
enum { STORE_BYTES = 16 << 20, FILE_BYTES_MAX = 4 << 20, NAMES_MAX = 64, DEFAULT_ROUNDS = 100 };

static uint8_t versions[KEYS]; // 0 if the key is absent
static uint8_t image[FILE_BYTES_MAX];
static size_t image_bytes;

static struct findings {
    unsigned intact;
    unsigned damaged;
    unsigned skipped;
    uint8_t bytes[NAMES_MAX][STORE_KEY_BYTES_MAX];
    struct slice names[NAMES_MAX];
} findings;

static struct slice key_of(unsigned number)
{
    static char key[KEY_BYTES + 1];
    snprintf(key, sizeof key, "key:%05u%*s", number % KEYS, KEY_BYTES - DIGITS_END, "");
    return slice_of(key, KEY_BYTES);
}

static struct slice value_of(unsigned number)
{
    static char value[VALUE_BYTES_MAX];
    size_t length = number % 200 == 50 ? sizeof value : number % 200 == 80 ? 3000 : 20 + number % 7;
    memset(value, versions[number], length);
    snprintf(value, length, "value:%05u", number);
    return slice_of(value, length);
}

static void set(unsigned number, uint8_t version)
{
    versions[number] = version;
    if (version > 0)
        fixture.port.ops->put(fixture.port.self, STORE_RECORDS, key_of(number), value_of(number));
    else
        fixture.port.ops->remove(fixture.port.self, STORE_RECORDS, key_of(number));
}

static enum err commit(void)
{
    return store_fixture_wait(&fixture, store_fixture_commit(&fixture));
}

static enum err open_store(enum store_kind kind)
{
    return store_fixture_open(&fixture, kind, scratch.path, STORE_BYTES, &detail);
}

static void flush(void)
{
    assert_int_equal(commit(), ERR_OK);
    store_logged_flush(fixture.logged);
    while (store_logged_backlog_bytes(fixture.logged) > 0) {
        CHECK(sem_wait(&fixture.notified) == 0);
        store_fixture_poll(&fixture);
        assert_int_not_equal(fixture.port.ops->room(fixture.port.self), STORE_ROOM_NONE);
    }
}

static void compact(void)
{
    struct compactor compactor = store_logged_compactor(fixture.logged);
    compactor.start(compactor.self);
    while (compactor.status(compactor.self).state == COMPACTION_RUNNING) {
        CHECK(sem_wait(&fixture.notified) == 0);
        store_fixture_poll(&fixture);
    }
    assert_int_equal(compactor.status(compactor.self).state, COMPACTION_DONE);
}

static bool has_failed(void)
{
    return fixture.port.ops->room(fixture.port.self) == STORE_ROOM_NONE;
}

// --- the file

static int open_file(int flags)
{
    char path[SCRATCH_PATH_BYTES_MAX];
    scratch_directory_path(&scratch, STORE_DATA_FILE, path);
    int fd = open(path, flags);
    CHECK(fd >= 0);
    return fd;
}

static void overwrite(size_t offset, const void *bytes, size_t length)
{
    int fd = open_file(O_WRONLY);
    CHECK(pwrite(fd, bytes, length, (off_t)offset) == (ssize_t)length);
    close(fd);
}

static void flip(size_t offset, unsigned mask)
{
    overwrite(offset, &(uint8_t){(uint8_t)(image[offset] ^ mask)}, 1);
}

static int make_image(void **state)
{
    make_scratch(state);
    // Without the right to mount, only STORE_BYTES limits what a faulty store can take.
    (void)mount("none", scratch.path, "tmpfs", 0, "size=200m");
    CHECK(open_store(KIND_LMDB_COMMIT) == ERR_OK);
    for (unsigned number = 0; number < KEYS; number += 2)
        set(number, 1);
    CHECK(commit() == ERR_OK);
    // The older header has the same records, because damage can make LMDB choose it.
    store_fixture_put(&fixture, STORE_META, "name", "value");
    CHECK(commit() == ERR_OK);
    store_fixture_close(&fixture);
    int fd = open_file(O_RDONLY);
    ssize_t length = read(fd, image, sizeof image);
    CHECK(length > 0 && (size_t)length < sizeof image);
    image_bytes = (size_t)length;
    close(fd);
    return 0;
}

static int remove_image(void **state)
{
    (void)umount2(scratch.path, MNT_DETACH);
    return remove_scratch(state);
}

static void restore_image(void)
{
    overwrite(0, image, image_bytes);
    for (unsigned number = 0; number < KEYS; number++)
        versions[number] = number % 2 == 0;
}

// Returns the offset of the key of a short value.
static size_t offset_of(unsigned number)
{
    struct slice value = value_of(number);
    const uint8_t *found = memmem(image, image_bytes, value.bytes, value.length);
    CHECK(found != NULL);
    return (size_t)(found - image) - KEY_BYTES;
}

static size_t page_bytes(void)
{
    struct store_header header;
    memcpy(&header, image, sizeof header);
    return header.free_list.page_bytes;
}

// --- reading

// Fails the test if the result is wrong. Only ERR_CORRUPT is always allowed.
static enum err get(unsigned number)
{
    struct slice found;
    enum err error = fixture.port.ops->get(fixture.port.self, STORE_RECORDS, key_of(number), &found,
                                           STORE_PLAIN);
    if (error != ERR_CORRUPT)
        assert_int_equal(error, versions[number] > 0 ? ERR_OK : ERR_NOT_FOUND);
    assert_true(error != ERR_OK || slice_equal(found, value_of(number)));
    return error;
}

static unsigned count_unreadable(void)
{
    unsigned count = 0;
    for (unsigned number = 0; number < KEYS; number++)
        count += get(number) == ERR_CORRUPT;
    return count;
}

static bool on_pair(void *context, struct slice key, struct slice value)
{
    unsigned *next = context;
    unsigned number = (unsigned)strtoul((const char *)value.bytes + strlen("value:"), NULL, 10);
    assert_true(number >= *next && slice_equal(key, key_of(number)));
    assert_true(slice_equal(value, value_of(number)));
    *next = number + 1;
    findings.intact++;
    return true;
}

static bool on_damaged(void *context, struct slice key)
{
    (void)context;
    assert_true(findings.damaged < NAMES_MAX);
    uint8_t *at = findings.bytes[findings.damaged];
    findings.names[findings.damaged++] = slice_copy_to(&at, key);
    return true;
}

static enum err scan_skipping(unsigned first, store_visit_skipped *skipped)
{
    uint8_t bytes[KEY_BYTES];
    uint8_t *at = bytes;
    findings.intact = findings.damaged = findings.skipped = 0;
    const struct store_mode mode = {.damaged = on_damaged, .skipped = skipped};
    return fixture.port.ops->scan(fixture.port.self, STORE_RECORDS,
                                  slice_copy_to(&at, key_of(first)), slice_of(NULL, 0), on_pair,
                                  &first, &mode);
}

static enum err scan_from(unsigned first)
{
    return scan_skipping(first, NULL);
}

static unsigned count_present(unsigned first)
{
    unsigned count = 0;
    for (unsigned number = first; number < KEYS; number++)
        count += versions[number] > 0;
    return count;
}

static void check_scan(unsigned first, unsigned damaged)
{
    assert_int_equal(scan_from(first), ERR_OK);
    assert_int_equal(findings.damaged, damaged);
    assert_int_equal(findings.intact + damaged, count_present(first));
}

static void remove_reported(void)
{
    for (unsigned i = 0; i < findings.damaged; i++)
        fixture.port.ops->remove(fixture.port.self, STORE_RECORDS, findings.names[i]);
}

// --- damaged pairs

static const struct damage {
    size_t offset; // from the start of the key
    unsigned mask;
    unsigned unreadable; // 3 if the absent keys on both sides may be the damaged one
} damages[] = {
    {0, 0x40, 1},              // too small
    {0, 0x80, 1},              // too large
    {DIGITS_END - 1, 0x01, 1}, // an absent key
    {DIGITS_END - 1, 0x02, 1}, // a present key
    {0, 0x60, 3},
    {0, 0x90, 3},
    {DIGITS_END, 0x03, 3}, // still in order
    {KEY_BYTES, 0x01, 1},  // the value
    {KEY_BYTES, 0xff, 3},
};

enum { DAMAGES = sizeof damages / sizeof *damages };

static void open_damaged(const struct damage *damage)
{
    restore_image();
    flip(offset_of(VICTIM) + damage->offset, damage->mask);
    assert_int_equal(open_store(KIND_LOGGED), ERR_OK);
}

static void check_damaged(const struct damage *damage)
{
    assert_int_equal(get(VICTIM), ERR_CORRUPT);
    assert_int_equal(count_unreadable(), damage->unreadable);
    check_scan(VICTIM + 2, 0);
    for (unsigned first = VICTIM - 8; first <= VICTIM; first++)
        check_scan(first, 1);
    assert_false(has_failed());
}

static void check_repaired_and_close(void)
{
    flush();
    check_scan(0, 0);
    assert_int_equal(count_unreadable(), 0);
    store_fixture_close(&fixture);
}

TEST_WITH(test_damage__a_pair_stays_damaged_until_it_is_removed, make_image, remove_image)
{
    for (size_t i = 0; i < (size_t)DAMAGES * 2; i++) {
        const struct damage *damage = &damages[i / 2];
        open_damaged(damage);
        check_damaged(damage);
        if (i % 2 == 1)
            compact();
        for (unsigned distance = 2; distance < 30; distance++) {
            set(VICTIM - distance, 2);
            set(VICTIM + distance, 2);
        }
        flush();
        check_damaged(damage);
        remove_reported();
        versions[VICTIM] = 0;
        assert_int_equal(commit(), ERR_OK);
        check_scan(0, 0);
        check_repaired_and_close();
    }
}

TEST_WITH(test_damage__a_write_of_the_original_key_repairs_a_pair, make_image, remove_image)
{
    for (size_t i = 0; i < (size_t)DAMAGES * 2; i++) {
        open_damaged(&damages[i / 2]);
        set(VICTIM, i % 2 == 0 ? 0 : 2);
        check_repaired_and_close();
    }
}

static bool skip_ten(void *context, struct slice key)
{
    (void)context;
    assert_true(slice_equal(key, key_of(findings.skipped)));
    return ++findings.skipped < 10;
}

TEST_WITH(test_damage__a_scan_can_stop_among_removed_keys, make_image, remove_image)
{
    assert_int_equal(open_store(KIND_LOGGED), ERR_OK);
    for (unsigned number = 0; number < 20; number++)
        set(number, 0);
    assert_int_equal(commit(), ERR_OK);
    assert_int_equal(scan_skipping(0, skip_ten), ERR_OK);
    assert_int_equal(findings.skipped, 10);
    assert_int_equal(findings.intact, 0);
    store_fixture_close(&fixture);
}

// --- structural damage

TEST_WITH(test_damage__a_page_with_too_low_a_count_fails_the_store, make_image, remove_image)
{
    struct store_page_header header;
    restore_image();
    size_t page = offset_of(VICTIM) / page_bytes() * page_bytes();
    memcpy(&header, image + page, sizeof header);
    header.free_start = (uint16_t)(header.free_start - sizeof(uint16_t));
    overwrite(page, &header, sizeof header);
    assert_int_equal(open_store(KIND_LOGGED), ERR_OK);
    assert_true(count_unreadable() > 0);
    assert_true(has_failed());
    assert_int_equal(scan_from(0), ERR_CORRUPT);
    assert_int_equal(commit(), ERR_CORRUPT);
    store_fixture_close(&fixture);
}

TEST_WITH(test_damage__no_size_in_the_header_is_trusted, make_image, remove_image)
{
    for (size_t i = 0; i < STORE_HEADER_PAGES * sizeof(struct store_header); i++) {
        struct stat file;
        restore_image();
        flip(i % STORE_HEADER_PAGES * page_bytes() + i / STORE_HEADER_PAGES, 0x10);
        enum err error = open_store(KIND_LMDB_COMMIT);
        assert_true(error == ERR_OK || error == ERR_CORRUPT);
        if (error == ERR_OK) {
            assert_true(store_lmdb_budget(fixture.lmdb).used_bytes <= image_bytes);
            check_scan(0, 0);
        }
        store_fixture_close(&fixture);
        int fd = open_file(O_RDONLY);
        CHECK(fstat(fd, &file) == 0);
        close(fd);
        assert_int_equal(file.st_size, image_bytes);
    }
}

// --- random damage

static void damage_randomly(struct rng *rng)
{
    size_t size = page_bytes();
    size_t page = (size_t)rng_below(rng, image_bytes / size) * size;
    size_t other = (size_t)rng_below(rng, image_bytes / size) * size;
    unsigned mask = 1u << rng_below(rng, 8);
    uint16_t node;
    memcpy(&node, image + page + sizeof(struct store_page_header) + 2 * rng_below(rng, 8), 2);
    switch (rng_below(rng, 5)) {
    case 0: // a lost write, which leaves what the page was used for before
        overwrite(page + sizeof(size_t), image + other + sizeof(size_t), size - sizeof(size_t));
        break;
    case 1: // the page's header and offsets
        flip(page + (size_t)rng_below(rng, 48), mask);
        break;
    case 2:
        flip(page + (size_t)rng_below(rng, size), mask);
        break;
    default: // a node's header and the start of its key
        flip(page + (node + (size_t)rng_below(rng, STORE_NODE_HEADER_BYTES + DIGITS_END)) % size,
             mask);
    }
}

// Overwrites and removes keys, so that LMDB copies and merges pages that nothing has read.
static enum err write_blindly(struct rng *rng)
{
    unsigned first = (unsigned)rng_below(rng, KEYS / 2) * 2;
    for (unsigned number = 0; number < KEYS; number += 2) {
        if (number >= first && number < first + KEYS / 4)
            set(number, 0);
        else if (rng_below(rng, 10) == 0)
            set(number, 2);
    }
    return commit();
}

// Returns false if the store reports structural damage.
static bool use_and_repair(struct rng *rng)
{
    if (rng_below(rng, 2) == 0 && write_blindly(rng) != ERR_OK)
        return false;
    (void)count_unreadable();
    if (scan_from(0) != ERR_OK)
        return false;
    assert_true(findings.intact + findings.damaged >= count_present(0));
    remove_reported();
    for (unsigned number = 0; number < KEYS; number++)
        set(number, 3);
    if (commit() != ERR_OK || count_unreadable() > 0)
        return false;
    check_scan(0, 0);
    return true;
}

TEST_WITH(test_damage__random_damage_is_repaired_or_fails_the_store, make_image, remove_image)
{
    const char *setting = getenv("BRUSIO_DAMAGE_ROUNDS");
    uint64_t rounds = setting != NULL ? strtoull(setting, NULL, 10) : DEFAULT_ROUNDS;
    uint64_t repaired = 0;
    // These seeds have left foreign pages that looked like damaged pairs.
    static const uint64_t hard_seeds[] = {236, 528, 1279};
    for (uint64_t i = 0; i < rounds; i++) {
        uint64_t seed = i < sizeof hard_seeds / sizeof *hard_seeds ? hard_seeds[i] : i;
        struct rng rng;
        rng_init(&rng, seed);
        restore_image();
        damage_randomly(&rng);
        enum err error = open_store(KIND_LMDB_COMMIT);
        if (error == ERR_OK && use_and_repair(&rng))
            repaired++;
        else if (error == ERR_OK ? !has_failed() : error != ERR_CORRUPT)
            fail_msg("seed %u: the store neither works nor has failed", (unsigned)seed);
        store_fixture_close(&fixture);
    }
    assert_in_range(repaired, rounds / 5, rounds - rounds / 5);
}
