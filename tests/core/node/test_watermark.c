#include "base/random.h"
#include "core/node/rollback/watermark.h"
#include "memory_disk.h"
#include "testing.h"

static const struct map_node second = {.id = 2, .store_id = 200, .incarnation = 5};

static struct message durable_of(const struct map_node *from, uint64_t token)
{
    return (struct message){
        .kind = MESSAGE_BATCH_ACK, .from_incarnation = from->incarnation, .durable = token};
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

TEST(test_watermark__keeps_the_greatest_that_was_heard)
{
    struct watermarks watermarks = {0};
    struct message later = durable_of(&second, 9);
    struct message earlier = durable_of(&second, 8);
    struct message nothing = durable_of(&second, 0);
    watermarks_hear(&watermarks, &second, &later);
    watermarks_hear(&watermarks, &second, &earlier);
    watermarks_hear(&watermarks, &second, &nothing);
    assert_int_equal(watermarks_of(&watermarks, &second).incarnation, 5);
    assert_int_equal(watermarks_of(&watermarks, &second).token, 9);
    // A later process counts from the beginning.
    const struct map_node again = {.id = 2, .store_id = 200, .incarnation = 6};
    struct message first = durable_of(&again, 1);
    watermarks_hear(&watermarks, &again, &first);
    assert_int_equal(watermarks_of(&watermarks, &again).incarnation, 6);
    assert_int_equal(watermarks_of(&watermarks, &again).token, 1);
    // Another store under the same id has nothing of it.
    const struct map_node other = {.id = 2, .store_id = 201, .incarnation = 1};
    assert_int_equal(watermarks_of(&watermarks, &other).incarnation, 0);
    watermarks_hear(&watermarks, &other, &nothing);
    assert_int_equal(watermarks_of(&watermarks, &other).token, 0);
}

// However often a process starts that no map names, it says what it found.
TEST(test_watermark__own_data_change_only_while_named)
{
    struct effects effects;
    struct memory_disk disk;
    struct watermarks watermarks;
    effects_init(&effects);
    memory_disk_init(&disk);
    struct store store = memory_disk_reader(&disk);
    struct message heard = durable_of(&second, 9);
    watermarks_init(&watermarks, &store);
    watermarks_on_map(&watermarks, &effects, 3);
    (void)effects_token(&effects, EFFECT_DATA);
    watermarks_hear(&watermarks, &second, &heard);
    watermarks_write(&watermarks, effects_at(&effects, 0));
    write_to(&disk, &effects);
    for (unsigned i = 0; i < 2; i++) {
        watermarks_init(&watermarks, &store);
        assert_int_equal(watermarks.own.incarnation, 3);
        assert_int_equal(watermarks.own.token, 1);
        assert_int_equal(watermarks_of(&watermarks, &second).token, 9);
        (void)effects_token(&effects, EFFECT_DATA);
        watermarks_on_durable(&watermarks, &effects, effects.tokens[EFFECT_DATA]);
        assert_int_equal(effects.durable, 0);
        watermarks_write(&watermarks, effects_at(&effects, 0));
        write_to(&disk, &effects);
    }
    // What was written before the map named the process does not say so.
    watermarks_on_map(&watermarks, &effects, 7);
    watermarks_on_durable(&watermarks, &effects, effects.tokens[EFFECT_DATA]);
    assert_int_equal(effects.durable, 0);
    uint64_t token = effects_token(&effects, EFFECT_DATA);
    watermarks_on_durable(&watermarks, &effects, token);
    assert_int_equal(effects.durable, token);
    memory_disk_release(&disk);
    effects_release(&effects);
}

// What any bytes are taken for is written, and read, as the same.
TEST(test_watermark__reads_any_bytes)
{
    struct rng rng;
    struct watermarks watermarks;
    struct watermarks again;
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
        watermarks_init(&watermarks, &store);
        watermarks_write(&watermarks, effects_at(&effects, 0));
        write_to(&disk, &effects);
        watermarks_init(&again, &store);
        assert_memory_equal(&again.own, &watermarks.own, sizeof again.own);
        assert_memory_equal(again.store_ids, watermarks.store_ids, sizeof again.store_ids);
        assert_memory_equal(again.of, watermarks.of, sizeof again.of);
        assert_int_equal(again.changed, watermarks.changed);
        taken += watermarks.own.token != 0;
        memory_disk_release(&disk);
    }
    assert_true(taken > 0);
    effects_release(&effects);
}
