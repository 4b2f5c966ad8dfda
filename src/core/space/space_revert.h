// Undoes operations on a guest's replica, for a repair by a member (rule R26). Members and roaming
// peers never undo an operation.
#ifndef BRUSIO_CORE_SPACE_SPACE_REVERT_H
#define BRUSIO_CORE_SPACE_SPACE_REVERT_H

#include "core/space/space.h"

// Removes every header of the key that supersedes `dot`. An audit can then restore that version.
// The dots of the removed headers stay in the version vector K.
void space_revert(struct space *space, struct effects *effects, struct slice key, struct dot dot);

// Records that a repair has made a damaged replica whole again (rule R17).
void space_mark_repaired(struct space *space, struct effects *effects);

#endif
