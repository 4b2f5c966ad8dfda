// Which peer the check holds responsible for a confirmation.

#include "core/gossip/stability.h"
#include "epidemic_sample.h"
#include "sim/check/stability_check.h"
#include "testing.h"

TEST(test_stability_check__holds_the_peer_that_stored_the_record_responsible)
{
    const struct dot dot = {7, 1};
    struct timeline *timeline = timeline_new();
    struct store_sim *empty_disk = store_sim_new(timeline, 1, &(struct delay){0});
    struct epidemic_oracle oracle;
    struct space primary = {.id = 1};
    struct space receiver = {.id = 1};
    struct stability_record record = {.space = 1, .number = {.counter = 2, .id = 1}, .node = 1};
    struct buf stored;
    epidemic_oracle_init(&oracle, 1);
    (void)epidemic_sample_add(&oracle, dot, "value", (struct dot){0});
    epidemic_sample_know(&record.stable, dot);
    epidemic_sample_know(&receiver.stable, dot);
    buf_init(&stored, STABILITY_BYTES_MAX);

    assert_null(stability_check_start(&oracle, &primary, empty_disk, buf_slice(&stored)));
    stability_encode(&stored, &record);
    assert_non_null(stability_check_start(&oracle, &primary, empty_disk, buf_slice(&stored)));
    assert_null(stability_check_step(&oracle, &receiver, empty_disk, 0, 0));

    buf_release(&stored);
    stability_release(&record);
    knowledge_release(&receiver.stable);
    epidemic_oracle_release(&oracle);
    store_sim_free(empty_disk);
    timeline_free(timeline);
}
