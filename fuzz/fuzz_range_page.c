// Any bytes decode to a query or a page of a sorted listing, or to an error. Merging any page keeps
// the listing within its limit.
#include "base/check.h"
#include "core/strong/listing/range_merge.h"

enum { LIMIT = 3 };

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    struct slice input = slice_of(bytes, length);
    struct range_query query;
    struct range_merge merge;
    if (range_query_decode(input, &query))
        CHECK(query.limit >= 1 && query.limit <= LIST_LIMIT_MAX &&
              query.from.length < KEY_POSITION_BYTES_MAX);
    range_merge_init(&merge, &(struct range_query){.limit = LIMIT});
    if (range_merge_add(&merge, input) == ERR_OK)
        CHECK(merge.count <= LIMIT && !merge.entries.overflown);
    range_merge_release(&merge);
    return 0;
}
