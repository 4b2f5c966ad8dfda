// Any bytes are refused, or decode to a filter of connections that survives a round trip.
#include "base/check.h"
#include "front/resp/admin/client_filter.h"

// An absent field matches every connection and an empty one does not, so they must stay distinct.
static bool is_same(struct slice a, struct slice b)
{
    return a.bytes == NULL || b.bytes == NULL ? a.bytes == b.bytes : slice_equal(a, b);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    struct client_filter first;
    struct client_filter second;
    struct buf encoded;
    if (!client_filter_decode(slice_of(bytes, length), &first))
        return 0;
    CHECK(first.action <= ACTION_UNBLOCK_WITH_ERROR && first.type <= TYPE_REPLICATION);
    buf_init(&encoded, length);
    client_filter_encode(&encoded, &first);
    CHECK(client_filter_decode(buf_slice(&encoded), &second));
    CHECK(first.action == second.action && first.type == second.type &&
          first.min_age_s == second.min_age_s && first.skipped_id == second.skipped_id &&
          first.caller_id == second.caller_id);
    CHECK(is_same(first.ids, second.ids) && is_same(first.address, second.address) &&
          is_same(first.local_address, second.local_address) && is_same(first.user, second.user) &&
          is_same(first.owner, second.owner));
    buf_release(&encoded);
    return 0;
}
