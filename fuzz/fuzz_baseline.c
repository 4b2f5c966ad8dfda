// Any bytes are a chain of baselines with a locator and a set, or an error. A set has one encoding,
// and keeps its dots when it loses its baseline.
#include "base/check.h"
#include "core/causal/baseline_codec.h"

static void check_set(struct slice bytes, struct baseline *chain)
{
    struct cursor in = cursor_of(bytes);
    struct knowledge set = {0};
    struct knowledge plain = {0};
    struct buf again;
    buf_init(&again, SIZE_MAX / 2);
    (void)baseline_decode_set(&in, chain, &set);
    CHECK(!in.failed || knowledge_is_empty(&set));
    knowledge_invariants(&set);
    baseline_encode_set(&again, &set, chain);
    CHECK(cursor_finish(&in) != ERR_OK || slice_equal(buf_slice(&again), bytes));
    knowledge_copy(&plain, &set);
    knowledge_rebase(&plain, NULL);
    knowledge_invariants(&plain);
    CHECK(knowledge_hash(&plain, 0).low == knowledge_hash(&set, 0).low);
    knowledge_release(&plain);
    knowledge_release(&set);
    buf_release(&again);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    struct cursor in = cursor_of(slice_of(bytes, length));
    struct baseline *chain = NULL;
    struct buf named;
    for (unsigned left = cursor_u8(&in) % 8; left > 0; left--)
        baseline_decode(&in, &chain);
    CHECK(baseline_depth(baseline_locator_decode(&in, chain)) <= baseline_depth(chain));
    struct slice rest = cursor_bytes(&in, cursor_left(&in));
    check_set(rest, chain);
    // A fuzzer cannot guess a hash.
    buf_init(&named, SIZE_MAX / 2);
    baseline_name_encode(&named, baseline_name_of(chain));
    buf_append_slice(&named, rest);
    check_set(buf_slice(&named), chain);
    buf_release(&named);
    baseline_assign(&chain, NULL);
    return 0;
}
