// Any bytes are refused, or decode to an announcement that survives a round trip.
#include "base/check.h"
#include "front/resp/pubsub/announcements.h"

enum { ENCODED_BYTES_MAX = 3 * ADDRESS_BYTES_MAX };

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    struct cursor in = cursor_of(slice_of(bytes, length));
    struct announcement first;
    struct announcement second;
    struct buf encoded;
    if (!announcement_decode(&in, &first))
        return 0;
    CHECK(memchr(first.address, '\0', sizeof first.address) != NULL);
    buf_init(&encoded, ENCODED_BYTES_MAX);
    announcement_encode(&encoded, &first);
    in = cursor_of(buf_slice(&encoded));
    CHECK(announcement_decode(&in, &second) && cursor_left(&in) == 0);
    CHECK(first.incarnation == second.incarnation && first.missed_us == second.missed_us &&
          first.missed_age_us == second.missed_age_us &&
          strcmp(first.address, second.address) == 0 &&
          strcmp(first.sentinel_address, second.sentinel_address) == 0 &&
          first.reports_replica == second.reports_replica &&
          first.master.node == second.master.node && first.master.epoch == second.master.epoch);
    buf_release(&encoded);
    return 0;
}
