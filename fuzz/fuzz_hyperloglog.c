// Any string that PFCOUNT is given: it is refused, or it encodes again to the same registers.
#include "base/check.h"
#include "redis_format/hyperloglog.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    // The input follows a valid header. An odd first byte selects the dense encoding.
    enum { HEADER_BYTES = 16 };
    uint8_t memory[HYPERLOGLOG_BYTES_MAX] = "HYLL";
    if (length == 0 || length > sizeof memory - HEADER_BYTES)
        return 0;
    bool is_dense = bytes[0] % 2 == 1;
    memory[4] = !is_dense;
    memcpy(memory + HEADER_BYTES, bytes + 1, length - 1);
    struct slice encoded = slice_of(memory, is_dense ? sizeof memory : HEADER_BYTES + length - 1);
    struct hyperloglog counter = {0};
    struct hyperloglog again = {0};
    CHECK(hyperloglog_is_valid(encoded));
    if (!hyperloglog_merge(&counter, encoded))
        return 0;
    CHECK(hyperloglog_merge(&again, hyperloglog_encode(&counter, memory)));
    CHECK(memcmp(again.registers, counter.registers, HYPERLOGLOG_REGISTERS) == 0);
    CHECK(hyperloglog_estimate(&again) <= INT64_MAX);
    return 0;
}
