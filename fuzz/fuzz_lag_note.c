// Any bytes decode to lag limits within the size of a cluster, or are refused.
#include "base/check.h"
#include "core/strong/storage/lag_note.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    uint8_t limits[SLOTS];
    if (lag_note_decode(slice_of(bytes, length), 0, limits))
        CHECK(limits[0] <= NODES_MAX && limits[SLOTS - 1] <= NODES_MAX);
    return 0;
}
