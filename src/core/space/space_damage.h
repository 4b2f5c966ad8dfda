// Marks a replica as damaged or repaired, and remembers which keys it has lost (rule R17).
//
// A damaged replica has a stored list of keys if all its damage is confined to them. Without a
// list, any key may be lost. An undamaged replica never reads the list.
#ifndef BRUSIO_CORE_SPACE_SPACE_DAMAGE_H
#define BRUSIO_CORE_SPACE_SPACE_DAMAGE_H

#include "core/space/space.h"

#define SPACE_LOST_KEYS_BYTES_MAX (16u << 10)

// `key` is the lost key, or is empty if that is unknown. The caller stores the replica's state.
void space_damage_note(struct space *space, struct effects *effects, struct slice key);
// Ends the damage, because an audit has repaired it or an operator has accepted it.
void space_mark_repaired(struct space *space, struct effects *effects);

// Returns the list (key_list.h), which is borrowed until the next use of the store.
struct slice space_damage_keys(const struct space *space);

// Returns whether the key may be lost, and has not been written or restored since. This function
// and the next two replace the loaded key.
bool space_damage_affects(struct space *space, struct slice key);
// Returns whether that holds for any key with this prefix, or for an outcome of such a key.
bool space_damage_affects_prefix(struct space *space, struct slice prefix);
// Returns whether the replica has a list, and none of its keys is still affected.
bool space_damage_is_overwritten(struct space *space);

#endif
