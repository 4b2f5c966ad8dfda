// Operations on sets of dots that only the guest protocol needs.
#ifndef BRUSIO_CORE_GUEST_GUEST_DOTS_H
#define BRUSIO_CORE_GUEST_GUEST_DOTS_H

#include "core/causal/knowledge.h"
#include "core/causal/origin_range.h"

// Replaces `out` with the dots of `set` in the origin range of `person`. For person 0, selects the
// dots that members and roaming peers wrote.
void guest_dots_of_person(const struct knowledge *set, uint32_t person, struct knowledge *out);

// Replaces `out` with the decoded set. Returns false, and leaves `out` empty, for malformed bytes.
WARN_UNUSED bool guest_dots_decode(struct slice bytes, struct knowledge *out);

// Returns the encoded set in a new buffer, which the caller releases.
struct buf guest_dots_encode(const struct knowledge *set);

#endif
