#include "base/check.h"
#include "hot_twin.h"
#include "testing.h"

#include <stdio.h>
#include <stdlib.h>

static struct file_sim *disk;
static struct files files;

static int new_disk(void **state)
{
    (void)state;
    disk = file_sim_new(1);
    files = file_sim_port(disk);
    return 0;
}

static int free_disk(void **state)
{
    (void)state;
    file_sim_free(disk);
    return 0;
}

static struct file *open_file(const char *name)
{
    struct file *file = NULL;
    assert_int_equal(files.ops->open(files.self, name, true, &file), ERR_OK);
    return file;
}

static enum err append(struct file *file, const char *text)
{
    uint64_t length = 0;
    assert_int_equal(files.ops->length(files.self, file, &length), ERR_OK);
    return files.ops->write(files.self, file, length, slice_of_text(text), (struct rope_view){0},
                            0);
}

static void close_all(struct file *file)
{
    files.ops->close(files.self, file);
}

TEST_WITH(test_file_sim__the_death_of_the_process_loses_nothing, new_disk, free_disk)
{
    uint8_t bytes[5];
    struct file *file = open_file("a");
    assert_int_equal(append(file, "hello"), ERR_OK);
    close_all(file);
    file_sim_process_died(disk);
    assert_int_equal(file_sim_length(disk, "a"), 5);
    file = open_file("a");
    assert_int_equal(files.ops->read(files.self, file, 0, bytes, 5), ERR_OK);
    assert_memory_equal(bytes, "hello", 5);
    assert_int_equal(files.ops->read(files.self, file, 1, bytes, 5), ERR_IO);
    close_all(file);
}

// What is left of "stable" and " lost" after a loss of power, over many seeds.
TEST_WITH(test_file_sim__power_keeps_what_was_synced_and_any_of_the_rest, new_disk, free_disk)
{
    unsigned lengths[32] = {0};
    unsigned strange = 0;
    for (uint64_t seed = 0; seed < 400; seed++) {
        file_sim_free(disk);
        disk = file_sim_new(seed);
        files = file_sim_port(disk);
        struct file *file = open_file("a");
        uint8_t bytes[11];
        assert_int_equal(append(file, "stable"), ERR_OK);
        assert_int_equal(files.ops->sync(files.self, file), ERR_OK);
        assert_int_equal(files.ops->sync_names(files.self), ERR_OK);
        assert_int_equal(append(file, " lost"), ERR_OK);
        close_all(file);
        file_sim_power_lost(disk);
        size_t length = file_sim_length(disk, "a");
        assert_true(length >= 6 && length <= 11);
        lengths[length]++;
        file = open_file("a");
        assert_int_equal(files.ops->read(files.self, file, 0, bytes, length), ERR_OK);
        assert_memory_equal(bytes, "stable", 6);
        strange += memcmp(bytes + 6, " lost", length - 6) != 0;
        close_all(file);
    }
    assert_true(lengths[6] > 0 && lengths[8] > 0 && lengths[11] > 0);
    assert_true(strange > 0);
}

TEST_WITH(test_file_sim__a_name_needs_a_sync_of_its_own, new_disk, free_disk)
{
    unsigned present = 0;
    for (uint64_t seed = 0; seed < 100; seed++) {
        file_sim_free(disk);
        disk = file_sim_new(seed);
        files = file_sim_port(disk);
        struct file *file = open_file("new");
        assert_int_equal(append(file, "x"), ERR_OK);
        assert_int_equal(files.ops->sync(files.self, file), ERR_OK);
        close_all(file);
        assert_int_equal(files.ops->sync_names(files.self), ERR_OK);
        assert_int_equal(files.ops->rename(files.self, "new", "old"), ERR_OK);
        file_sim_power_lost(disk);
        size_t length = file_sim_length(disk, "old");
        assert_int_equal(file_sim_length(disk, "new"), length == 1 ? SIZE_MAX : 1);
        present += length == 1;
    }
    assert_true(present > 20 && present < 80);
}

// Linux drops what it could not write: the next sync succeeds and says nothing of it.
TEST_WITH(test_file_sim__a_later_sync_does_not_mend_a_failed_one, new_disk, free_disk)
{
    unsigned lost = 0;
    for (uint64_t seed = 0; seed < 100; seed++) {
        file_sim_free(disk);
        disk = file_sim_new(seed);
        files = file_sim_port(disk);
        struct file *file = open_file("a");
        assert_int_equal(files.ops->sync_names(files.self), ERR_OK);
        assert_int_equal(append(file, "x"), ERR_OK);
        file_sim_fail(disk, 0, ERR_IO);
        assert_int_equal(files.ops->sync(files.self, file), ERR_IO);
        assert_int_equal(files.ops->sync(files.self, file), ERR_OK);
        close_all(file);
        file_sim_power_lost(disk);
        lost += file_sim_length(disk, "a") == 0;
    }
    assert_true(lost > 10);
}

TEST_WITH(test_file_sim__a_halt_stops_everything, new_disk, free_disk)
{
    struct file *file = open_file("a");
    file_sim_halt(disk, 1);
    assert_int_equal(append(file, "ab"), ERR_OK);
    assert_int_equal(append(file, "cd"), ERR_IO);
    uint64_t length = 0;
    assert_int_equal(files.ops->length(files.self, file, &length), ERR_OK);
    assert_true(length >= 2 && length <= 4);
    assert_int_equal(append(file, "ef"), ERR_IO);
    assert_int_equal(file_sim_length(disk, "a"), length);
    assert_int_equal(files.ops->remove(files.self, "a"), ERR_IO);
    close_all(file);
    file_sim_process_died(disk);
    assert_int_equal(files.ops->remove(files.self, "a"), ERR_OK);
    assert_int_equal(file_sim_length(disk, "a"), SIZE_MAX);
}

// --- the log and the hot table on this disk

enum { SEEDS = 400, OPENINGS = 6, STEPS_MAX = 90 };

static struct hot_twin twin;

static void arm(struct hot_twin *one, uint64_t times)
{
    if (!rng_one_in(&one->rng, times))
        return;
    if (rng_one_in(&one->rng, 2))
        hot_twin_halt(one);
    else
        hot_twin_fail(one);
}

// Opens, which may be disturbed in any way, until it goes well.
static void open_twin(struct hot_twin *one)
{
    bool armed = rng_one_in(&one->rng, 3);
    if (armed)
        arm(one, 1);
    while (hot_twin_open(one) != ERR_OK) {
        CHECK(armed); // a store that nothing disturbs opens
        armed = rng_one_in(&one->rng, 3);
        if (rng_one_in(&one->rng, 3))
            hot_twin_cut_power(one);
        if (armed)
            arm(one, 1);
    }
}

static void run(uint64_t seed)
{
    hot_twin_init(&twin, seed);
    for (int opening = 0; opening < OPENINGS; opening++) {
        open_twin(&twin);
        arm(&twin, 3);
        for (uint64_t steps = rng_below(&twin.rng, STEPS_MAX); steps > 0; steps--)
            hot_twin_step(&twin);
        switch (rng_below(&twin.rng, 4)) {
        case 0:
            (void)hot_twin_close(&twin);
            break;
        case 1:
            hot_twin_kill(&twin);
            break;
        default:
            hot_twin_cut_power(&twin);
        }
        if (rng_one_in(&twin.rng, 5))
            hot_twin_cut_power(&twin);
    }
    open_twin(&twin);
    hot_twin_release(&twin);
}

// A failing check names the line; the environment's BRUSIO_SEED runs one seed alone.
TEST_WITH(test_file_sim__a_hot_store_keeps_its_word_through_every_crash, new_disk, free_disk)
{
    const char *one = getenv("BRUSIO_SEED");
    if (one != NULL) {
        run(strtoull(one, NULL, 10));
        return;
    }
    for (uint64_t seed = 0; seed < testing_seeds(SEEDS); seed++)
        run(seed);
}

enum { ROT_RECORDS = 12 };

// The log's only file that has records, where each of them begins, and the last one's `synced`.
struct survey {
    size_t starts[ROT_RECORDS + 1];
    uint64_t numbers[ROT_RECORDS];
    size_t count;
    uint64_t synced;
};

static void survey_log(struct file_sim *on, struct survey *out)
{
    static const uint8_t any_boot[LOG_MARK_BOOT_BYTES];
    struct files port = file_sim_port(on);
    struct log_mark mark;
    struct log_file log;
    struct log_content content;
    *out = (struct survey){0};
    assert_int_equal(log_mark_read(&port, any_boot, &mark), ERR_OK);
    assert_int_equal(log_file_open(&port, STORE_LOG_FILE_0, false, &log), ERR_OK);
    assert_int_equal(log_file_read(&log, &content), ERR_OK);
    struct log_record record;
    for (size_t at = 0;
         log_record_find(slice_of(content.bytes, content.length), mark.key, 1, &at, &record);) {
        assert_true(out->count < ROT_RECORDS);
        out->numbers[out->count++] = record.sequence;
        out->starts[out->count] = (size_t)(record.ops.bytes + record.ops.length - content.bytes);
        out->synced = record.synced;
    }
    log_content_release(&content);
    log_file_close(&log);
}

// Changes a bit of one record of a log that nobody had finished. With DURABILITY_INTERVAL that is
// told unless it was the last one, with DURABILITY_COMMIT if a later one says that it was synced.
TEST_WITH(test_file_sim__a_hot_store_tells_damage_in_the_middle, new_disk, free_disk)
{
    unsigned told[2] = {0};
    unsigned passed[2] = {0};
    for (uint64_t seed = 0; seed < 600; seed++) {
        struct survey survey;
        hot_twin_init(&twin, seed);
        twin.table_bytes_max = 1 << 26; // the base is never filled
        assert_int_equal(hot_twin_open(&twin), ERR_OK);
        for (unsigned i = 0; i < ROT_RECORDS; i++) {
            hot_twin_write(&twin);
            if (rng_one_in(&twin.rng, 6))
                hot_twin_sync(&twin);
        }
        enum durability durability = twin.durability;
        hot_twin_kill(&twin);
        survey_log(twin.disk, &survey);
        size_t hit = (size_t)rng_below(&twin.rng, survey.count);
        size_t start = (survey.starts[hit] + 7) / 8 * 8;
        size_t length = survey.starts[hit + 1] - start;
        file_sim_rot(twin.disk, STORE_LOG_FILE_0, start + (size_t)rng_below(&twin.rng, length));
        bool is_told = survey.numbers[hit] <= survey.synced ||
                       (durability == DURABILITY_INTERVAL && hit + 1 < survey.count);
        if (!is_told)
            twin.reported = 0; // what nobody can tell
        assert_int_equal(hot_twin_open(&twin), is_told ? ERR_CORRUPT : ERR_OK);
        if (!is_told)
            assert_int_equal(twin.reported, hit);
        told[durability] += is_told;
        passed[durability] += !is_told;
        hot_twin_release(&twin);
    }
    assert_true(told[0] > 20 && told[1] > 20 && passed[0] > 20 && passed[1] > 5);
}
