// Any bytes are safe to apply as a delta, and the delta between any two strings yields the second.
#include "base/check.h"
#include "base/delta.h"

#include <stdlib.h>

static bool yields(struct slice base, struct slice delta, struct slice expected)
{
    size_t length = delta_result_length(delta);
    uint8_t *result = memory_new(length > 0 ? length : 1);
    bool is_expected =
        delta_apply(base, delta, result) && slice_equal(slice_of(result, length), expected);
    free(result);
    return is_expected;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    struct cursor in = cursor_of(slice_of(bytes, length));
    struct slice base = cursor_counted(&in);
    struct slice rest = cursor_bytes(&in, cursor_left(&in));
    struct buf delta;
    if (base.length == 0 || rest.length == 0 || rest.length > DELTA_RESULT_BYTES_MAX)
        return 0;
    (void)yields(base, rest, base);
    buf_init(&delta, SIZE_MAX);
    delta_encode(base, rest, &delta);
    CHECK(yields(base, buf_slice(&delta), rest));
    buf_release(&delta);
    return 0;
}
