#include "adapter/os/boot_id.h"
#include "adapter/os/file_os.h"
#include "store/wal/log_mark.h"
#include "store/wal/log_checkpoint.h"
#include "store/wal/log_record.h"
#include "store/wal/store_log.h"
#include "base/buf.h"
#include "base/check.h"
#include "base/hash.h"
#include "base/random.h"
#include "scratch_store.h"
#include "testing.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

static enum store_kind kind = KIND_LOGGED; // or KIND_LOGGED_COMMIT

static enum err open_logged(void)
{
    return store_fixture_open(&fixture, kind, scratch.path, 0, &detail);
}

static void write_number(uint64_t number)
{
    char key[32];
    snprintf(key, sizeof key, "%llu", (unsigned long long)number);
    store_fixture_put(&fixture, STORE_RECORDS, key, "kept");
    fixture.port.ops->put(fixture.port.self, STORE_META, slice_of_text("last"),
                          slice_of(&number, sizeof number));
    (void)store_fixture_commit(&fixture);
}

// The number that was written last; every one before it must be there, and none after it.
static uint64_t last_number(void)
{
    struct slice found;
    uint64_t last = 0;
    if (fixture.port.ops->get(fixture.port.self, STORE_META, slice_of_text("last"), &found,
                              STORE_PLAIN) == ERR_OK)
        memcpy(&last, found.bytes, sizeof last);
    for (uint64_t number = 1; number <= last + 1; number++) {
        char key[32];
        snprintf(key, sizeof key, "%llu", (unsigned long long)number);
        assert_true(
            store_fixture_holds(&fixture, STORE_RECORDS, key, number <= last ? "kept" : NULL));
    }
    return last;
}

static void path_of(const char *name, char *out)
{
    scratch_directory_path(&scratch, name, out);
}

static off_t length_of(const char *name)
{
    char path[SCRATCH_PATH_BYTES_MAX];
    struct stat status;
    path_of(name, path);
    return stat(path, &status) == 0 ? status.st_size : -1;
}

static void change_byte(const char *name, off_t offset)
{
    char path[SCRATCH_PATH_BYTES_MAX];
    uint8_t byte;
    path_of(name, path);
    int fd = open(path, O_RDWR);
    CHECK(fd >= 0 && pread(fd, &byte, 1, offset) == 1);
    byte ^= 1;
    CHECK(pwrite(fd, &byte, 1, offset) == 1);
    close(fd);
}

enum { LONG_VALUES = 4, LONG_BYTES = 2 << 20 };
enum { CHILD_BATCHES = 3 };

// Dies without a poll, which alone would begin a flush here: only the log has what was written.
static int write_three_and_die(void)
{
    if (open_logged() != ERR_OK)
        return 1;
    uint64_t last = last_number();
    for (uint64_t number = last + 1; number <= last + CHILD_BATCHES; number++)
        write_number(number);
    return 0;
}

static void read_file(const char *name, struct buf *out)
{
    char path[SCRATCH_PATH_BYTES_MAX];
    uint8_t bytes[4096];
    path_of(name, path);
    int fd = open(path, O_RDONLY);
    CHECK(fd >= 0);
    for (ssize_t length; (length = read(fd, bytes, sizeof bytes)) > 0;)
        buf_append(out, bytes, (size_t)length);
    close(fd);
}

// Where the child's last records stand: in the first file, for each opening begins a log.
struct places {
    off_t starts[CHILD_BATCHES];
    off_t end;
};

static struct places find_records(void)
{
    static const uint8_t any_boot[LOG_MARK_BOOT_BYTES];
    struct file_os directory = {.directory_fd = open(scratch.path, O_RDONLY | O_DIRECTORY)};
    struct files files = file_os_port(&directory);
    struct log_mark mark;
    struct buf log;
    struct places places = {.end = 0};
    struct log_record record;
    CHECK(log_mark_read(&files, any_boot, &mark) == ERR_OK && mark.present);
    close(directory.directory_fd);
    buf_init(&log, 16 << 20);
    read_file(STORE_LOG_FILE_0, &log);
    size_t count = 0;
    for (size_t at = 0; log_record_find(buf_slice(&log), mark.key, 1, &at, &record); count++) {
        CHECK(count < CHILD_BATCHES);
        places.end = record.ops.bytes + record.ops.length - log.bytes;
        places.starts[count] = record.ops.bytes - log.bytes - (off_t)sizeof(struct log_head);
    }
    CHECK(count == CHILD_BATCHES);
    buf_release(&log);
    return places;
}

static void check_last(uint64_t last)
{
    assert_int_equal(open_logged(), ERR_OK);
    assert_int_equal(last_number(), last);
    store_fixture_close(&fixture);
}

static void check_corrupt(const char *word)
{
    assert_int_equal(open_logged(), ERR_CORRUPT);
    assert_non_null(strstr(detail.text, scratch.path));
    assert_non_null(strstr(detail.text, word));
    store_fixture_close(&fixture);
}

TEST_WITH(test_store_logged__replays_what_a_dead_process_committed, make_scratch, remove_scratch)
{
    assert_int_equal(in_child(write_three_and_die), 0);
    assert_int_equal(in_child(write_three_and_die), 0);
    check_last(2 * CHILD_BATCHES);
}

// More parts than one system call takes, with lengths on both sides of each limit for sharing.
enum { SHARED_VALUES = 1200, SHARED_LENGTH_STEP = 7 };

static struct shared_slice shared_value(uint32_t number)
{
    size_t length = (size_t)number * SHARED_LENGTH_STEP;
    struct shared *owner = shared_new(length);
    memset(owner->bytes, (int)number, length);
    return (struct shared_slice){slice_of(owner->bytes, length), owner};
}

static bool holds_shared_values(void)
{
    bool holds = true;
    for (uint32_t number = 0; number < SHARED_VALUES; number++) {
        struct shared_slice value = shared_value(number);
        struct slice found;
        holds &= fixture.port.ops->get(fixture.port.self, STORE_RECORDS,
                                       slice_of(&number, sizeof number), &found,
                                       STORE_PLAIN) == ERR_OK &&
                 slice_equal(found, value.slice);
        shared_release(value.owner);
    }
    return holds;
}

static int write_shared_and_die(void)
{
    if (open_logged() != ERR_OK)
        return 1;
    for (uint32_t number = 0; number < SHARED_VALUES; number++) {
        struct shared_slice value = shared_value(number);
        store_put_shared(&fixture.port, STORE_RECORDS, slice_of(&number, sizeof number), value);
        shared_release(value.owner);
    }
    (void)store_fixture_commit(&fixture);
    return holds_shared_values() ? 0 : 1;
}

TEST_WITH(test_store_logged__replays_values_that_it_did_not_copy, make_scratch, remove_scratch)
{
    assert_int_equal(in_child(write_shared_and_die), 0);
    assert_int_equal(open_logged(), ERR_OK);
    assert_true(holds_shared_values());
    store_fixture_close(&fixture);
}

// The child tells each number that was reported to it; the parent kills it at a random moment.
static void report_until_killed(int pipe_end)
{
    CHECK(open_logged() == ERR_OK);
    for (uint64_t number = last_number() + 1;; number++) {
        fixture.report_count = 0;
        write_number(number);
        if (number % 7 == 0)
            store_logged_flush(fixture.logged);
        store_fixture_poll(&fixture);
        CHECK(fixture.report_count == 1 && fixture.reports[0].error == ERR_OK);
        CHECK(write(pipe_end, &number, sizeof number) == (ssize_t)sizeof number);
    }
}

TEST_WITH(test_store_logged__survives_a_kill_at_any_moment, make_scratch, remove_scratch)
{
    struct rng rng;
    rng_init(&rng, 11);
    uint64_t told = 0;
    for (int round = 0; round < 12; round++) {
        int ends[2];
        CHECK(pipe(ends) == 0);
        pid_t child = fork();
        CHECK(child >= 0);
        if (child == 0) {
            close(ends[0]);
            report_until_killed(ends[1]);
        }
        close(ends[1]);
        uint64_t wanted = told + 1 + rng_below(&rng, 60);
        while (told < wanted && read(ends[0], &told, sizeof told) == (ssize_t)sizeof told)
            continue;
        CHECK(kill(child, SIGKILL) == 0 && waitpid(child, NULL, 0) == child);
        while (read(ends[0], &told, sizeof told) == (ssize_t)sizeof told)
            continue;
        close(ends[0]);
        assert_true(told >= wanted);
        assert_int_equal(open_logged(), ERR_OK);
        uint64_t last = last_number();
        assert_true(last == told || last == told + 1);
        store_fixture_close(&fixture);
        told = last;
    }
}

// As if something else had stood in the file, and a record were written over it up to `offset`.
static void tear(const char *name, off_t offset, off_t end)
{
    uint8_t former[4096];
    memset(former, 0xee, sizeof former);
    char path[SCRATCH_PATH_BYTES_MAX];
    path_of(name, path);
    int fd = open(path, O_RDWR);
    size_t length = (size_t)(end - offset);
    CHECK(fd >= 0 && length <= sizeof former);
    CHECK(pwrite(fd, former, length, offset) == (ssize_t)length);
    close(fd);
}

TEST_WITH(test_store_logged__passes_over_a_torn_record, make_scratch, remove_scratch)
{
    assert_int_equal(in_child(write_three_and_die), 0);
    struct places places = find_records();
    off_t last = places.starts[CHILD_BATCHES - 1];
    for (off_t torn = last; torn < places.end; torn += 7) {
        struct scratch_directory former = scratch;
        scratch_directory_init(&scratch);
        assert_int_equal(in_child(write_three_and_die), 0);
        tear(STORE_LOG_FILE_0, torn, places.end);
        check_last(CHILD_BATCHES - 1);
        scratch_directory_release(&scratch);
        scratch = former;
    }
    check_last(CHILD_BATCHES);
}

TEST_WITH(test_store_logged__refuses_damage_before_the_end, make_scratch, remove_scratch)
{
    assert_int_equal(in_child(write_three_and_die), 0);
    off_t hit = find_records().starts[1] + (off_t)sizeof(struct log_head) + 3;
    change_byte(STORE_LOG_FILE_0, hit);
    check_corrupt("damaged after record 1");
    check_corrupt("damaged after record 1"); // nothing was thrown away
    change_byte(STORE_LOG_FILE_0, hit);
    check_last(CHILD_BATCHES);
}

TEST_WITH(test_store_logged__refuses_a_log_without_its_mark, make_scratch, remove_scratch)
{
    char path[SCRATCH_PATH_BYTES_MAX];
    assert_int_equal(in_child(write_three_and_die), 0);
    change_byte(LOG_MARK_FILE, 20);
    check_corrupt(LOG_MARK_FILE);
    path_of(LOG_MARK_FILE, path);
    CHECK(unlink(path) == 0);
    check_corrupt(LOG_MARK_FILE);
}

// As if the machine had been restarted since: another boot's id in the mark.
static void restart_machine(void)
{
    char path[SCRATCH_PATH_BYTES_MAX];
    uint8_t bytes[256];
    path_of(LOG_MARK_FILE, path);
    int fd = open(path, O_RDWR);
    ssize_t length = pread(fd, bytes, sizeof bytes, 0);
    CHECK(fd >= 0 && length > (ssize_t)(BOOT_ID_BYTES + 2 * sizeof(uint64_t)));
    struct buf marked;
    buf_init(&marked, sizeof bytes);
    buf_append(&marked, bytes, (size_t)length - sizeof(uint64_t));
    marked.bytes[LOG_MARK_BOOT_OFFSET] ^= 1;
    buf_append_u64_be(&marked, hash64(buf_slice(&marked), 0));
    CHECK(pwrite(fd, marked.bytes, marked.length, 0) == length);
    buf_release(&marked);
    close(fd);
}

static void rename_within(const char *from, const char *to)
{
    char old[SCRATCH_PATH_BYTES_MAX];
    char new[SCRATCH_PATH_BYTES_MAX];
    path_of(from, old);
    path_of(to, new);
    assert_int_equal(rename(old, new), 0);
}

// A cleaner of logs may take any of its files. Whoever has them can put them back.
TEST_WITH(test_store_logged__misses_a_log_that_was_removed, make_scratch, remove_scratch)
{
    static const char *const files[] = {LOG_MARK_FILE, STORE_LOG_FILE_0, STORE_LOG_FILE_1};
    static const char *const asides[] = {"aside-0", "aside-1", "aside-2"};
    (void)state;
    assert_int_equal(in_child(write_three_and_die), 0);
    for (unsigned taken = 1; taken < 8; taken++) {
        for (unsigned i = 0; i < 3; i++)
            if ((taken >> i & 1) != 0)
                rename_within(files[i], asides[i]);
        for (unsigned again = 0; again < 2; again++) {
            assert_int_equal(open_logged(), ERR_CORRUPT);
            assert_non_null(strstr(detail.text, "put them back"));
        }
        for (unsigned i = 0; i < 3; i++)
            if ((taken >> i & 1) != 0)
                rename_within(asides[i], files[i]);
    }
    check_last(CHILD_BATCHES);
}

TEST_WITH(test_store_logged__goes_back_to_a_whole_state_after_a_restart, make_scratch,
          remove_scratch)
{
    assert_int_equal(in_child(write_three_and_die), 0);
    change_byte(STORE_LOG_FILE_0, find_records().starts[1] + 1);
    restart_machine();
    assert_int_equal(open_logged(), ERR_OK);
    assert_true(store_logged_suspect(fixture.logged));
    assert_int_equal(last_number(), 1);
    write_number(2);
    store_fixture_close(&fixture);
    assert_int_equal(open_logged(), ERR_OK);
    assert_true(store_logged_suspect(fixture.logged)); // until it was brought in sync
    assert_int_equal(store_logged_trust(fixture.logged), ERR_OK);
    store_fixture_close(&fixture);
    assert_int_equal(open_logged(), ERR_OK);
    assert_false(store_logged_suspect(fixture.logged));
    assert_int_equal(last_number(), 2);
    store_fixture_close(&fixture);
}

static void write_file(const char *name, struct slice bytes)
{
    char path[SCRATCH_PATH_BYTES_MAX];
    path_of(name, path);
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);
    CHECK(fd >= 0 && write(fd, bytes.bytes, bytes.length) == (ssize_t)bytes.length);
    close(fd);
}

// A crash after LMDB had all and before the log was cut: the log, here even one with a hole, does
// not count a second time.
TEST_WITH(test_store_logged__replays_a_log_once, make_scratch, remove_scratch)
{
    struct buf log;
    struct buf mark;
    buf_init(&log, 16 << 20);
    buf_init(&mark, 1 << 20);
    assert_int_equal(in_child(write_three_and_die), 0);
    off_t hit = find_records().starts[1] + 1;
    read_file(STORE_LOG_FILE_0, &log);
    read_file(LOG_MARK_FILE, &mark);
    assert_int_equal(open_logged(), ERR_OK);
    assert_int_equal(last_number(), CHILD_BATCHES);
    fixture.port.ops->remove(fixture.port.self, STORE_RECORDS, slice_of_text("1"));
    (void)store_fixture_commit(&fixture);
    store_fixture_close(&fixture);
    for (int i = 0; i < 2; i++) {
        write_file(STORE_LOG_FILE_0, buf_slice(&log));
        write_file(LOG_MARK_FILE, buf_slice(&mark));
        change_byte(STORE_LOG_FILE_0, hit);
        assert_int_equal(open_logged(), ERR_OK);
        assert_true(store_fixture_holds(&fixture, STORE_RECORDS, "1", NULL));
        assert_true(store_fixture_holds(&fixture, STORE_RECORDS, "3", "kept"));
        store_fixture_close(&fixture);
    }
    buf_release(&log);
    buf_release(&mark);
}

TEST_WITH(test_store_logged__a_clean_close_leaves_lmdb_alone, make_scratch, remove_scratch)
{
    assert_int_equal(open_logged(), ERR_OK);
    write_number(1);
    write_number(2);
    store_fixture_close(&fixture);
    assert_true(length_of(STORE_LOG_FILE_0) > 0); // it keeps its space for the next opening
    assert_int_equal(store_fixture_open(&fixture, KIND_LMDB_COMMIT, scratch.path, 0, &detail),
                     ERR_OK);
    assert_int_equal(last_number(), 2);
    write_number(3);
    assert_int_equal(store_fixture_wait(&fixture, 1), ERR_OK);
    store_fixture_close(&fixture);
    check_last(3);
}

// Nobody waits at the end until LMDB has it, and nothing is suspected at the next start.
TEST_WITH(test_store_logged__leaves_much_in_the_log, make_scratch, remove_scratch)
{
    enum { LARGE_BYTES = 1 << 20 };
    static const uint8_t large[LARGE_BYTES];
    assert_int_equal(open_logged(), ERR_OK);
    for (uint8_t i = 0; i < STORE_LOGGED_TABLE_BYTES_MAX / LARGE_BYTES / 8; i++)
        fixture.port.ops->put(fixture.port.self, STORE_RECORDS, slice_of(&i, 1),
                              slice_of(large, sizeof large));
    write_number(1);
    store_fixture_close(&fixture);
    assert_true(length_of(LOG_MARK_FILE) > 0);
    restart_machine();
    assert_int_equal(open_logged(), ERR_OK);
    assert_false(store_logged_suspect(fixture.logged));
    store_fixture_close(&fixture);
    check_last(1);
}

static bool count_pair(void *context, struct slice key, struct slice value)
{
    unsigned *count = context;
    (void)key;
    assert_true(value.length == LONG_BYTES && value.bytes[0] == value.bytes[LONG_BYTES - 1]);
    ++*count;
    return true;
}

static void check_long_values(void)
{
    struct slice all = slice_of(NULL, 0);
    unsigned count = 0;
    assert_int_equal(fixture.port.ops->scan(fixture.port.self, STORE_OPERATIONS, all, all,
                                            count_pair, &count, STORE_PLAIN),
                     ERR_OK);
    assert_int_equal(count, LONG_VALUES);
}

static void write_long_values(uint8_t content)
{
    static uint8_t bytes[LONG_BYTES];
    memset(bytes, content, sizeof bytes);
    for (uint8_t i = 0; i < LONG_VALUES; i++)
        fixture.port.ops->put(fixture.port.self, STORE_OPERATIONS, slice_of(&i, 1),
                              slice_of(bytes, sizeof bytes));
    write_number(content);
}

static int die_amid_long_values(void)
{
    if (open_logged() != ERR_OK)
        return 1;
    write_long_values(2);
    store_logged_flush(fixture.logged);
    for (int looks = 0; looks < 20; looks++) {
        usleep(1000);
        store_fixture_poll(&fixture);
    }
    return 0;
}

// LMDB gets them in several transactions, between which it has a part of each.
TEST_WITH(test_store_logged__shows_long_values_while_lmdb_gets_them, make_scratch, remove_scratch)
{
    assert_int_equal(open_logged(), ERR_OK);
    for (uint8_t content = 1; content < 8; content++) {
        write_long_values(content);
        store_logged_flush(fixture.logged);
        while (store_logged_backlog_bytes(fixture.logged) > 0) {
            check_long_values();
            store_fixture_poll(&fixture);
        }
    }
    store_fixture_close(&fixture);
    assert_int_equal(in_child(die_amid_long_values), 0);
    assert_int_equal(open_logged(), ERR_OK);
    check_long_values();
    store_fixture_close(&fixture);
}

// What one durability wrote and did not close the other one takes over, and says whether a loss of
// power meanwhile can have taken anything.
TEST_WITH(test_store_logged__takes_either_durability, make_scratch, remove_scratch)
{
    static const enum store_kind kinds[] = {KIND_LOGGED, KIND_LOGGED_COMMIT, KIND_LOGGED};
    (void)state;
    for (unsigned i = 0; i < 3; i++) {
        kind = kinds[i];
        assert_int_equal(in_child(write_three_and_die), 0);
        restart_machine();
        kind = kinds[(i + 1) % 2];
        assert_int_equal(open_logged(), ERR_OK);
        assert_int_equal(last_number(), (i + 1) * CHILD_BATCHES);
        assert_int_equal(store_logged_suspect(fixture.logged), kinds[i] == KIND_LOGGED);
        assert_int_equal(store_logged_trust(fixture.logged), ERR_OK);
        store_fixture_close(&fixture);
    }
    kind = KIND_LOGGED;
}

// A batch is reported when the log's thread has synced it, without any other call.
TEST_WITH(test_store_logged__reports_what_is_synced, make_scratch, remove_scratch)
{
    kind = KIND_LOGGED_COMMIT;
    assert_int_equal(open_logged(), ERR_OK);
    kind = KIND_LOGGED;
    for (uint64_t number = 1; number <= 20; number++) {
        store_fixture_put(&fixture, STORE_RECORDS, "key", "value");
        assert_int_equal(store_fixture_wait(&fixture, store_fixture_commit(&fixture)), ERR_OK);
    }
    for (uint64_t number = 1; number <= 200; number++)
        write_number(number);
    assert_int_equal(store_fixture_wait(&fixture, 220), ERR_OK);
    assert_int_equal(last_number(), 200);
    store_fixture_close(&fixture);
}

static void wait_for_notice(void)
{
    CHECK(sem_wait(&fixture.notified) == 0);
    store_fixture_poll(&fixture);
}

// Polls, as an event loop would, until LMDB has all.
static void wait_until_filled(void)
{
    while (store_logged_backlog_bytes(fixture.logged) > 0)
        wait_for_notice();
}

TEST_WITH(test_store_logged__fills_lmdb_when_it_is_idle, make_scratch, remove_scratch)
{
    assert_int_equal(open_logged(), ERR_OK);
    write_number(1);
    wait_until_filled();
    assert_int_equal(last_number(), 1);
    store_fixture_close(&fixture);
}

enum { FILL_SIZE_BYTES = 4 << 20, FILL_KEYS_MAX = 200 };

// No file may become larger, which nothing tells before. Gives how many writes were reported as
// good.
static int fill_disk(void)
{
    struct rlimit limit = {.rlim_cur = 200 << 10, .rlim_max = 200 << 10};
    static uint8_t value[20 << 10];
    if (store_fixture_open(&fixture, kind, scratch.path, FILL_SIZE_BYTES, &detail) != ERR_OK ||
        signal(SIGXFSZ, SIG_IGN) == SIG_ERR || setrlimit(RLIMIT_FSIZE, &limit) != 0)
        return 251;
    uint8_t key = 0;
    for (; key < FILL_KEYS_MAX; key++) {
        fixture.port.ops->put(fixture.port.self, STORE_RECORDS, slice_of(&key, 1),
                              slice_of(value, sizeof value));
        enum err error = store_fixture_wait(&fixture, store_fixture_commit(&fixture));
        if (error != ERR_OK && error != ERR_FULL)
            return 252;
        if (error == ERR_FULL)
            break;
    }
    if (key == FILL_KEYS_MAX)
        return 253;
    store_fixture_put(&fixture, STORE_RECORDS, "small", "refused");
    if (store_fixture_wait(&fixture, store_fixture_commit(&fixture)) != ERR_FULL)
        return 254;
    if (!store_fixture_holds(&fixture, STORE_RECORDS, "small", NULL))
        return 255;
    return key;
}

// What it had reported is there when there is room again.
TEST_WITH(test_store_logged__keeps_its_word_when_no_file_can_grow, make_scratch, remove_scratch)
{
    for (unsigned i = 0; i < 2; i++) {
        kind = i == 0 ? KIND_LOGGED : KIND_LOGGED_COMMIT;
        int good = in_child(fill_disk);
        assert_in_range(good, 5, FILL_KEYS_MAX);
        assert_int_equal(open_logged(), ERR_OK);
        for (uint8_t key = 0; key < good; key++) {
            struct slice found;
            assert_int_equal(fixture.port.ops->get(fixture.port.self, STORE_RECORDS,
                                                   slice_of(&key, 1), &found, STORE_PLAIN),
                             ERR_OK);
        }
        assert_true(store_fixture_holds(&fixture, STORE_RECORDS, "small", NULL));
        store_fixture_close(&fixture);
        scratch_directory_release(&scratch);
        scratch_directory_init(&scratch);
    }
    kind = KIND_LOGGED;
}

// The naive twin: one value, or none, for each of a few keys.

enum { KEYS = 40 };

struct expectation {
    const uint8_t *values; // 0: absent
    unsigned next;
};

static bool compare_pair(void *context, struct slice key, struct slice value)
{
    struct expectation *expected = context;
    while (expected->next < KEYS && expected->values[expected->next] == 0)
        expected->next++;
    assert_true(expected->next < KEYS);
    assert_int_equal(key.bytes[0], expected->next);
    assert_int_equal(value.bytes[0], expected->values[expected->next]);
    expected->next++;
    return true;
}

static void check_twin(const uint8_t values[KEYS])
{
    struct slice nothing = slice_of(NULL, 0);
    struct expectation expected = {.values = values};
    assert_int_equal(fixture.port.ops->scan(fixture.port.self, STORE_META, nothing, nothing,
                                            compare_pair, &expected, STORE_PLAIN),
                     ERR_OK);
    for (unsigned i = expected.next; i < KEYS; i++)
        assert_int_equal(values[i], 0);
    for (uint8_t key = 0; key < KEYS; key++) {
        struct slice found;
        enum err error = fixture.port.ops->get(fixture.port.self, STORE_META, slice_of(&key, 1),
                                               &found, STORE_PLAIN);
        assert_int_equal(error, values[key] == 0 ? ERR_NOT_FOUND : ERR_OK);
        if (error == ERR_OK)
            assert_int_equal(found.bytes[0], values[key]);
    }
}

static void write_twin(struct rng *rng, uint8_t values[KEYS])
{
    uint8_t key = (uint8_t)rng_below(rng, KEYS);
    uint8_t value = rng_one_in(rng, 3) ? 0 : (uint8_t)(1 + rng_below(rng, 255));
    values[key] = value;
    if (value == 0)
        fixture.port.ops->remove(fixture.port.self, STORE_META, slice_of(&key, 1));
    else
        fixture.port.ops->put(fixture.port.self, STORE_META, slice_of(&key, 1),
                              slice_of(&value, 1));
}

TEST_WITH(test_store_logged__agrees_with_a_twin_whenever_it_flushes, make_scratch, remove_scratch)
{
    struct rng rng;
    uint8_t values[KEYS] = {0};
    rng_init(&rng, 3);
    assert_int_equal(open_logged(), ERR_OK);
    for (int round = 0; round < 1000; round++) {
        uint64_t writes = rng_below(&rng, 4);
        for (uint64_t i = 0; i < writes; i++)
            write_twin(&rng, values);
        (void)store_fixture_commit(&fixture);
        if (rng_one_in(&rng, 5))
            store_logged_flush(fixture.logged);
        check_twin(values);
        if (rng_one_in(&rng, 3))
            store_fixture_poll(&fixture);
        if (rng_one_in(&rng, 10)) {
            while (store_logged_backlog_bytes(fixture.logged) > 0) {
                store_logged_flush(fixture.logged);
                wait_for_notice();
            }
        }
        if (rng_one_in(&rng, 500)) {
            store_fixture_close(&fixture);
            assert_int_equal(open_logged(), ERR_OK);
        }
        check_twin(values);
    }
    store_fixture_close(&fixture);
}
