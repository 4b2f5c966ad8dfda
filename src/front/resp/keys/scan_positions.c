#include "front/resp/keys/scan_positions.h"

#include "base/hash.h"

// With a slot number, an ID stays below 2^53, because some clients hold a cursor in a
// floating-point number.
#define IDS (UINT64_C(1) << 39)

uint64_t scan_position_id(struct slice name)
{
    return hash64(name, 0) % (IDS - 1) + 1;
}

void scan_positions_add(struct scan_positions *positions, struct slice name)
{
    if (name.length == 0 || name.length > LONG_NAME_BYTES)
        return;
    struct scan_position *position = &positions->ring[positions->added++ % SCAN_POSITIONS_MAX];
    position->id = scan_position_id(name);
    position->length = name.length;
    memcpy(position->name, name.bytes, name.length);
}

struct slice scan_positions_find(const struct scan_positions *positions, uint64_t id)
{
    for (uint64_t age = 1; id != 0 && age <= positions->added && age <= SCAN_POSITIONS_MAX; age++) {
        const struct scan_position *position =
            &positions->ring[(positions->added - age) % SCAN_POSITIONS_MAX];
        if (position->id == id)
            return slice_of(position->name, position->length);
    }
    return slice_of(NULL, 0);
}
