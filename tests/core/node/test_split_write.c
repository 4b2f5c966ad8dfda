#include "core/node/routing/split_write.h"
#include "testing.h"

static const uint8_t slots[] = {0, 1, 0, 2, 0, 3, 0, 2};

static struct request pipeline(void)
{
    return (struct request){.kind = REQUEST_RUN,
                            .slot = 1,
                            .value = slice_of_text("commands"),
                            .run = {.for_primary = true, .slots = slice_of(slots, sizeof slots)}};
}

// Slot 2 has left the shard of the slots 1 and 3. The arguments are the answers of the two shards.
static enum split_outcome outcome_of(enum err first, enum err second)
{
    struct replica_set sets[2] = {0};
    uint16_t set_of_slot[] = {0, 0, 1, 0};
    const struct map_keyspace keyspace = {.sets = sets, .set_count = 2, .set_of_slot = set_of_slot};
    struct request request = pipeline();
    struct split_write *split = split_write_new(&request);
    const struct reply answer = {.error = first, .value = slice_of_text("results")};
    split_write_prepare(split, &keyspace, &request);
    assert_true(request_is_probe(&request));
    assert_true(slice_equal(request.run.slots, slice_of("\0\1\0\3", 4)));
    assert_int_equal(split_write_on_answer(split, &answer), SPLIT_PENDING);
    split_write_prepare(split, &keyspace, &request);
    assert_int_equal(request_check(&request), ERR_OK);
    assert_true(slice_equal(request.run.slots, slice_of("\0\2\0\2", 4)));
    enum split_outcome outcome = split_write_on_answer(split, &(struct reply){.error = second});
    assert_true(slice_equal(split_write_reply(split).value, answer.value));
    split_write_free(split);
    return outcome;
}

TEST(test_split_write__has_an_outcome_only_if_all_shards_agree)
{
    assert_int_equal(outcome_of(ERR_OK, ERR_OK), SPLIT_APPLIED);
    assert_int_equal(outcome_of(ERR_NOT_FOUND, ERR_NOT_FOUND), SPLIT_NOT_APPLIED);
    assert_int_equal(outcome_of(ERR_OK, ERR_NOT_FOUND), SPLIT_PARTLY_APPLIED);
    assert_int_equal(outcome_of(ERR_NOT_FOUND, ERR_OK), SPLIT_PARTLY_APPLIED);
}

TEST(test_split_write__needs_a_valid_list_of_slots)
{
    struct request request = pipeline();
    const struct slice invalid[] = {slice_of("\0\2\0\1", 4), slice_of("\0\1\0", 3),
                                    slice_of("\0\1\x40\0", 4)};
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++) {
        request.run.slots = invalid[i];
        assert_int_equal(request_check(&request), ERR_INVALID);
    }
}
