// Any bytes decode to a page of the change feed or to an error. A page can be read to its end.
#include "base/check.h"
#include "core/strong/listing/feed_page.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    struct feed_page page;
    struct commit commit;
    uint64_t position;
    if (!feed_page_decode(slice_of(bytes, length), &page))
        return 0;
    while (feed_page_next(&page, &commit, &position))
        CHECK(commit.kind != COMMIT_MISSED && commit.key.length <= LONG_KEY_BYTES_MAX);
    CHECK(cursor_finish(&page.entries) == ERR_OK);
    return 0;
}
