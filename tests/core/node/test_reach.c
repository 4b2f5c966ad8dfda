#include "base/random.h"
#include "core/node/reach.h"
#include "memory_disk.h"
#include "testing.h"

static const struct map_node second = {.id = 2, .store_id = 200, .incarnation = 5};

static struct message durable_of(const struct map_node *from, uint64_t token)
{
    return (struct message){
        .kind = MESSAGE_ACK, .from_incarnation = from->incarnation, .durable = token};
}

// Carries out what was written.
static void write_to(struct memory_disk *disk, struct effects *effects)
{
    for (size_t i = 0; i < effects->write_count; i++)
        memory_disk_put(disk, effects->writes[i].table,
                        effects_bytes(effects, effects->writes[i].key),
                        effects_bytes(effects, effects->writes[i].value));
    effects_clear(effects);
}

TEST(test_reach__keeps_the_greatest_that_was_heard)
{
    struct reaches reaches = {0};
    struct message later = durable_of(&second, 9);
    struct message earlier = durable_of(&second, 8);
    struct message nothing = durable_of(&second, 0);
    reaches_hear(&reaches, &second, &later);
    reaches_hear(&reaches, &second, &earlier);
    reaches_hear(&reaches, &second, &nothing);
    assert_int_equal(reaches_of(&reaches, &second).incarnation, 5);
    assert_int_equal(reaches_of(&reaches, &second).token, 9);
    // A later process counts from the beginning.
    const struct map_node again = {.id = 2, .store_id = 200, .incarnation = 6};
    struct message first = durable_of(&again, 1);
    reaches_hear(&reaches, &again, &first);
    assert_int_equal(reaches_of(&reaches, &again).incarnation, 6);
    assert_int_equal(reaches_of(&reaches, &again).token, 1);
    // Another store under the same id has nothing of it.
    const struct map_node other = {.id = 2, .store_id = 201, .incarnation = 1};
    assert_int_equal(reaches_of(&reaches, &other).incarnation, 0);
    reaches_hear(&reaches, &other, &nothing);
    assert_int_equal(reaches_of(&reaches, &other).token, 0);
}

// However often a process starts that no map names, it says what it found.
TEST(test_reach__own_data_change_only_while_named)
{
    struct effects effects;
    struct memory_disk disk;
    struct reaches reaches;
    effects_init(&effects);
    memory_disk_init(&disk);
    struct store store = memory_disk_reader(&disk);
    struct message heard = durable_of(&second, 9);
    reaches_init(&reaches, &store);
    reaches_on_map(&reaches, &effects, 3);
    (void)effects_token(&effects, EFFECT_DATA);
    reaches_hear(&reaches, &second, &heard);
    reaches_write(&reaches, effects_at(&effects, 0));
    write_to(&disk, &effects);
    for (unsigned i = 0; i < 2; i++) {
        reaches_init(&reaches, &store);
        assert_int_equal(reaches.own.incarnation, 3);
        assert_int_equal(reaches.own.token, 1);
        assert_int_equal(reaches_of(&reaches, &second).token, 9);
        (void)effects_token(&effects, EFFECT_DATA);
        reaches_on_durable(&reaches, &effects, effects.tokens[EFFECT_DATA]);
        assert_int_equal(effects.durable, 0);
        reaches_write(&reaches, effects_at(&effects, 0));
        write_to(&disk, &effects);
    }
    // What was written before the map named the process does not say so.
    reaches_on_map(&reaches, &effects, 7);
    reaches_on_durable(&reaches, &effects, effects.tokens[EFFECT_DATA]);
    assert_int_equal(effects.durable, 0);
    uint64_t token = effects_token(&effects, EFFECT_DATA);
    reaches_on_durable(&reaches, &effects, token);
    assert_int_equal(effects.durable, token);
    memory_disk_release(&disk);
    effects_release(&effects);
}

// What any bytes are taken for is written, and read, as the same.
TEST(test_reach__reads_any_bytes)
{
    struct rng rng;
    struct reaches reaches;
    struct reaches again;
    struct effects effects;
    unsigned taken = 0;
    rng_init(&rng, 1);
    effects_init(&effects);
    for (unsigned i = 0; i < 2000; i++) {
        struct memory_disk disk;
        uint8_t bytes[64];
        size_t length = rng_below(&rng, sizeof bytes);
        for (size_t at = 0; at < length; at++)
            bytes[at] = (uint8_t)rng_below(&rng, 4 + i % 253);
        memory_disk_init(&disk);
        struct store store = memory_disk_reader(&disk);
        memory_disk_put(&disk, STORE_META, slice_of_text("reach"), slice_of(bytes, length));
        reaches_init(&reaches, &store);
        reaches_write(&reaches, effects_at(&effects, 0));
        write_to(&disk, &effects);
        reaches_init(&again, &store);
        assert_memory_equal(&again.own, &reaches.own, sizeof again.own);
        assert_memory_equal(again.store_ids, reaches.store_ids, sizeof again.store_ids);
        assert_memory_equal(again.of, reaches.of, sizeof again.of);
        assert_int_equal(again.changed, reaches.changed);
        taken += reaches.own.token != 0;
        memory_disk_release(&disk);
    }
    assert_true(taken > 0);
    effects_release(&effects);
}
