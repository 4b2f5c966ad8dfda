// Chooses the *partners* of a guest: the other guests to which it connects while it cannot reach a
// member.
//
// A guest keeps GUEST_PARTNERS random partners in each channel. The resulting random graph is
// almost always connected and has a logarithmic diameter, so a guest's traffic does not depend on
// the size of the group.
//
// This module only reads the list of targets. guest_outbound.h opens and closes the connections.
#ifndef BRUSIO_CORE_GUEST_GUEST_PARTNERS_H
#define BRUSIO_CORE_GUEST_GUEST_PARTNERS_H

#include "core/guest/guest_target.h"

#define GUEST_PARTNERS 3u
// A connection attempt counts as a partner for this long. The guest then tries another address too.
#define GUEST_ATTEMPT_US (UINT64_C(2) * 1000 * 1000)

// Returns a random guest that may be tried now and is in a channel with fewer than `wanted`
// partners, or NULL. The result is borrowed from `targets`.
struct guest_target *guest_partners_choose(struct guest_local *local, const struct list *targets,
                                           uint32_t wanted);

// Returns the oldest partner without which every channel still has GUEST_PARTNERS, or NULL. The
// result is borrowed from `targets`.
struct guest_target *guest_partners_surplus(const struct guest_local *local,
                                            const struct list *targets);

#endif
