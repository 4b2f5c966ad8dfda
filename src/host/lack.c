#include "host/lack.h"

#include "base/check.h"

#include <inttypes.h>
#include <stdio.h>

enum { KIBIBYTE = 1 << 10 };

void lack_text(struct store_lack lack, char *out)
{
    CHECK(lack.of != STORE_LACK_NOTHING);
    uint64_t kibibytes = lack.bytes / KIBIBYTE + 1;
    int length = lack.of == STORE_LACK_DISK
                     ? snprintf(out, LACK_TEXT_BYTES_MAX,
                                "the disk of this node is full: free %" PRIu64
                                " KiB on it, or delete that much data",
                                kibibytes)
                     : snprintf(out, LACK_TEXT_BYTES_MAX,
                                "the store of this node is full: delete %" PRIu64
                                " KiB of data, or raise --store-bytes-max",
                                kibibytes);
    CHECK(length > 0 && length < LACK_TEXT_BYTES_MAX);
}
