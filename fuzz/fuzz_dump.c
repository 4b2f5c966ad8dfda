// Any bytes that RESTORE is given, with a sum that is not checked: a value or an error, and what is
// dumped again gives the same value.
#include "base/check.h"
#include "core/command/dump.h"

enum { VALUE_MAX = 1 << 16, END_BYTES = 10 };

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    static const uint8_t end[END_BYTES] = {9};
    struct buf input;
    struct buf value;
    struct buf again;
    buf_init(&input, length + END_BYTES);
    buf_init(&value, VALUE_MAX);
    buf_init(&again, 2 * VALUE_MAX);
    buf_append(&input, bytes, length);
    buf_append(&input, end, END_BYTES);
    if (dump_read(buf_slice(&input), &value) == ERR_OK) {
        dump_write(&again, buf_slice(&value));
        struct buf found;
        buf_init(&found, VALUE_MAX);
        CHECK(dump_read(buf_slice(&again), &found) == ERR_OK);
        CHECK(slice_equal(buf_slice(&found), buf_slice(&value)));
        buf_release(&found);
    }
    buf_release(&input);
    buf_release(&value);
    buf_release(&again);
    return 0;
}
