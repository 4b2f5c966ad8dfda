// Tests unreadable pages by truncating the data file of an open store.

#include "adapter/os/page_guard.h"
#include "store/lmdb/store_env.h"
#include "base/check.h"
#include "scratch_store.h"
#include "testing.h"

#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

enum { PAIRS = 2000, VALUE_BYTES = 1500, KEPT_BYTES = 64 << 10, PAGE_BYTES = 4096 };

// LMDB leaks the cursor that it was opening when SIGBUS interrupted it.
const char *__lsan_default_suppressions(void);
const char *__lsan_default_suppressions(void)
{
    return "leak:mdb_cursor_open";
}

static uint64_t put_pairs(uint32_t first)
{
    static const uint8_t value[VALUE_BYTES] = {1};
    struct store port = fixture.port;
    for (uint32_t key = first; key < first + PAIRS; key++)
        port.ops->put(port.self, STORE_RECORDS, slice_of(&key, sizeof key),
                      slice_of(value, sizeof value));
    return port.ops->commit(port.self);
}

// Fills the store, reopens it so that nothing is cached, and truncates the data file.
static void open_cut(enum store_kind kind)
{
    char path[SCRATCH_PATH_BYTES_MAX];
    assert_int_equal(store_fixture_open(&fixture, kind, scratch.path, 0, NULL), ERR_OK);
    assert_int_equal(store_fixture_wait(&fixture, put_pairs(0)), ERR_OK);
    store_fixture_close(&fixture);
    assert_int_equal(store_fixture_open(&fixture, kind, scratch.path, 0, NULL), ERR_OK);
    scratch_directory_path(&scratch, STORE_DATA_FILE, path);
    CHECK(truncate(path, KEPT_BYTES) == 0);
}

static bool count(void *context, struct slice key, struct slice value)
{
    (void)key;
    assert_int_equal(value.length, VALUE_BYTES);
    ++*(unsigned *)context;
    return true;
}

static void check_reads(enum store_kind kind)
{
    struct slice nothing = slice_of(NULL, 0);
    struct slice found;
    unsigned failed = 0;
    unsigned visits = 0;
    open_cut(kind);
    for (uint32_t key = 0; key < PAIRS; key++) {
        enum err error = fixture.port.ops->get(fixture.port.self, STORE_RECORDS, slice_of(&key, 4),
                                               &found, STORE_PLAIN);
        assert_true(error == ERR_OK || error == ERR_IO || error == ERR_CORRUPT);
        assert_true(error == ERR_OK || found.length == 0);
        failed += error != ERR_OK;
    }
    assert_true(failed > PAIRS / 2);
    enum err error = fixture.port.ops->scan(fixture.port.self, STORE_RECORDS, nothing, nothing,
                                            count, &visits, STORE_PLAIN);
    assert_true(error == ERR_IO || error == ERR_CORRUPT);
    assert_true(visits < PAIRS);
    store_fixture_close(&fixture);
}

TEST_WITH(test_store_pages__reads_of_lost_ones_are_errors, make_scratch, remove_scratch)
{
    check_reads(KIND_LMDB_COMMIT);
    scratch_directory_release(&scratch);
    scratch_directory_init(&scratch);
    check_reads(KIND_LOGGED);
}

TEST_WITH(test_store_pages__writes_that_need_lost_ones_are_errors, make_scratch, remove_scratch)
{
    open_cut(KIND_LMDB_COMMIT);
    enum err error = store_fixture_wait(&fixture, put_pairs(PAIRS / 2));
    assert_true(error == ERR_IO || error == ERR_CORRUPT);
    assert_int_equal(store_fixture_wait(&fixture, put_pairs(0)), error); // the failure is permanent
    assert_int_equal(fixture.port.ops->room(fixture.port.self), STORE_ROOM_NONE);
    store_fixture_close(&fixture);
}

// --- the guard itself

struct mapping {
    const volatile uint8_t *bytes;
    unsigned sum;
};

static void read_mapping(void *context)
{
    struct mapping *mapping = context;
    mapping->sum = mapping->bytes[0];
}

static const uint8_t *map_lost_page(void)
{
    char path[SCRATCH_PATH_BYTES_MAX];
    scratch_directory_path(&scratch, "mapped", path);
    int fd = open(path, O_RDWR | O_CREAT, 0600);
    CHECK(fd >= 0 && ftruncate(fd, PAGE_BYTES) == 0);
    const uint8_t *bytes = mmap(NULL, PAGE_BYTES, PROT_READ, MAP_SHARED, fd, 0);
    CHECK(bytes != MAP_FAILED && ftruncate(fd, 0) == 0);
    close(fd);
    return bytes;
}

static void *read_often(void *context)
{
    for (int i = 0; i < 1000; i++) {
        struct mapping mapping = {.bytes = context};
        if (page_guard_run(read_mapping, &mapping))
            return context;
    }
    return NULL;
}

TEST_WITH(test_store_pages__each_thread_is_guarded_for_itself, make_scratch, remove_scratch)
{
    enum { THREADS = 4 };
    pthread_t threads[THREADS];
    page_guard_install();
    const uint8_t *bytes = map_lost_page();
    for (int i = 0; i < THREADS; i++)
        CHECK(pthread_create(&threads[i], NULL, read_often, (void *)(uintptr_t)bytes) == 0);
    for (int i = 0; i < THREADS; i++) {
        void *failed = NULL;
        CHECK(pthread_join(threads[i], &failed) == 0);
        assert_null(failed);
    }
    CHECK(munmap((void *)(uintptr_t)bytes, PAGE_BYTES) == 0);
}

TEST_WITH(test_store_pages__without_a_guard_the_signal_ends_the_process, make_scratch,
          remove_scratch)
{
    const uint8_t *bytes = map_lost_page();
    pid_t child = fork();
    CHECK(child >= 0);
    if (child == 0) {
        CHECK(signal(SIGBUS, SIG_DFL) != SIG_ERR); // bypass the sanitizer's handler
        page_guard_install();
        struct mapping mapping = {.bytes = bytes};
        read_mapping(&mapping);
        _exit(0);
    }
    int status = 0;
    CHECK(waitpid(child, &status, 0) == child);
    assert_true(WIFSIGNALED(status));
    assert_int_equal(WTERMSIG(status), SIGBUS);
    CHECK(munmap((void *)(uintptr_t)bytes, PAGE_BYTES) == 0);
}
