// The decisions of a replacement that the simulator's fault does not reach (rule 79).
#include "host/replacement.h"
#include "sim/ports/directory_sim.h"
#include "testing.h"

struct disk {
    struct directory_sim directory;
    struct carry_over_result measured;
    struct carry_over_result written;
};

static struct carry_over_result measure_store(void *context)
{
    const struct disk *disk = context;
    return disk->measured;
}

static enum err write_store(void *context, struct carry_over_result *out, struct errmsg *detail)
{
    const struct disk *disk = context;
    (void)detail;
    *out = disk->written;
    return ERR_OK;
}

static enum err replace(struct disk *disk, bool is_forced)
{
    struct errmsg detail;
    const struct replacement_config config = {directory_sim_port(&disk->directory), is_forced, disk,
                                              measure_store, write_store};
    return replacement_begin(&config, &detail);
}

TEST(test_replacement__a_disk_that_gets_worse_needs_force)
{
    struct disk disk = {.directory = directory_sim_make(),
                        .written = {.outdated_slots = 1, .is_incomplete = true}};
    const struct placed_store *places = disk.directory.places;
    assert_int_equal(replace(&disk, false), ERR_ILLEGAL);
    assert_true(places[PLACE_CURRENT].id == 1 && places[PLACE_NEW].id == 0);
    assert_int_equal(replace(&disk, true), ERR_OK);
    assert_true(places[PLACE_DAMAGED].id == 1 && places[PLACE_DAMAGED].flags[STORE_FLAG_KEEP]);
    assert_int_equal(replace(&disk, true), ERR_EXISTS);
}

TEST(test_replacement__keeps_the_previous_store_only_if_data_is_left_behind)
{
    for (unsigned losses = 0; losses <= 1; losses++) {
        struct disk disk = {.directory = directory_sim_make(),
                            .measured.is_incomplete = losses > 0};
        disk.directory.places[PLACE_REPLACED].id = ++disk.directory.last_id;
        assert_int_equal(replace(&disk, false), ERR_OK);
        assert_int_equal(disk.directory.places[PLACE_REPLACED].id, 0);
        assert_int_equal(disk.directory.kept_count, losses);
    }
}

TEST(test_replacement__trust_store_keeps_both_stores_wherever_it_is_interrupted)
{
    enum err error = ERR_IO;
    for (uint64_t changes = 0; error != ERR_OK; changes++) {
        struct disk disk = {.directory = directory_sim_make()};
        const struct rebuild_directory port = directory_sim_port(&disk.directory);
        struct replacement replacement;
        struct errmsg detail;
        assert_int_equal(replace(&disk, false), ERR_OK);
        disk.directory.changes_left = changes;
        error = replacement_resume(&port, true, &replacement, &detail);
        disk.directory.changes_left = UINT64_MAX;
        assert_int_equal(replacement_resume(&port, true, &replacement, &detail), ERR_OK);
        assert_true(replacement.is_pinned && !replacement.is_empty && !replacement.is_refilling);
        assert_int_equal(disk.directory.places[PLACE_CURRENT].id, 1);
        assert_int_equal(disk.directory.kept_count, 1);
    }
}
