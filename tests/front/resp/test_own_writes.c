#include "base/hash.h"
#include "core/command/events.h"
#include "front/resp/pubsub/own_writes.h"
#include "model/store_key.h"
#include "testing.h"

#include <stdlib.h>

static void add(struct own_writes *writes, uint64_t former, uint64_t version)
{
    struct store_key name;
    struct buf encoded;
    store_key_of_key(&name, 0, slice_of_text("lock"));
    buf_init(&encoded, 100);
    buf_append_u64_be(&encoded, hash64(store_key_slice(&name), 0));
    stamp_encode(&encoded, stamp_make(1, former, 1));
    stamp_encode(&encoded, stamp_make(1, version, 1));
    own_writes_add(writes, buf_slice(&encoded));
    buf_release(&encoded);
}

static bool includes(const struct own_writes *writes, const char *key, uint64_t former,
                     uint64_t version)
{
    return own_writes_include(writes, &(struct commit){.key = slice_of_text(key),
                                                       .former = stamp_make(1, former, 1),
                                                       .stamp = stamp_make(1, version, 1)});
}

TEST(test_own_writes__exclude_a_commit_that_merges_the_write_of_another_client)
{
    struct own_writes writes = {0};
    add(&writes, 1, 2);
    add(&writes, 2, 3);
    add(&writes, 4, 5);
    assert_true(includes(&writes, "lock", 1, 3));
    assert_true(includes(&writes, "lock", 4, 5));
    assert_false(includes(&writes, "lock", 3, 5));
    assert_false(includes(&writes, "lock", 1, 5));
    assert_false(includes(&writes, "other", 1, 2));
    free(writes.ring);
}

TEST(test_own_writes__exclude_a_write_that_has_deleted_expired_fields)
{
    struct own_writes writes = {0};
    struct commit commit = {.key = slice_of_text("lock"),
                            .former = stamp_make(1, 1, 1),
                            .stamp = stamp_make(1, 2, 1),
                            .events = EVENT_HSET};
    add(&writes, 1, 2);
    assert_true(own_writes_include(&writes, &commit));
    commit.events |= EVENT_HEXPIRED << 8;
    assert_false(own_writes_include(&writes, &commit));
    free(writes.ring);
}
