// Reads any bytes as RESP values. A complete value must consist of items, and must be partial
// without its last byte.
#include "base/check.h"
#include "redis_format/resp.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    struct slice in = slice_of(bytes, length);
    for (struct slice value; resp_read_value(&in, &value) == RESP_COMPLETE;) {
        struct slice cut = slice_of(value.bytes, value.length - 1);
        struct slice unused;
        CHECK(resp_read_value(&cut, &unused) == RESP_PARTIAL);
        for (struct resp_item item; value.length > 0;)
            CHECK(resp_read_item(&value, &item) == RESP_COMPLETE);
    }
    return 0;
}
