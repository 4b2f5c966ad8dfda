// Decides whether a first-wins replica may refuse a read. Each documented reason is a key that has
// the header of a write, but neither its value nor a visible operation that supersedes it.
#ifndef BRUSIO_SIM_CHECK_REFUSAL_CHECK_H
#define BRUSIO_SIM_CHECK_REFUSAL_CHECK_H

#include "core/space/space.h"

// Returns whether a stable read of this key may be refused, because the key has only the header of
// its final value (rule R30).
bool refusal_excuses_key(struct space *space, struct slice key);

// Returns whether this key lets the replica refuse all reads until its next checkpoint, because a
// repair has dropped the key's value while decisions were hidden (rule R42).
bool refusal_excuses_replica(struct space *space, struct slice key);

#endif
