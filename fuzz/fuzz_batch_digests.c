// Any bytes after a batch's writes change only the digests of the slots that the follower asks for.
#include "base/check.h"
#include "core/strong/replication/batch_digests.h"

enum { DAMAGED_SLOT = 1 };

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    static struct storage storage;
    struct slot_set damaged = {0};
    list_init(&storage.digests);
    struct digests *digests = digests_add(&storage, 0);
    slot_set_add(&damaged, DAMAGED_SLOT);
    batch_digests_take(&storage, 0, &damaged, slice_of(bytes, length));
    CHECK(digests->sums[DAMAGED_SLOT] == 0 || slot_set_has(&digests->to_check, DAMAGED_SLOT));
    slot_set_subtract(&digests->changed, &damaged);
    CHECK(slot_set_is_empty(&digests->changed));
    digests_release(&storage);
    return 0;
}
