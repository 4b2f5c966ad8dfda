// Helpers for sets of dots (operation IDs) that only the guest protocol needs.
#ifndef BRUSIO_CORE_GUEST_GUEST_DOTS_H
#define BRUSIO_CORE_GUEST_GUEST_DOTS_H

#include "core/causal/origin_range.h"
#include "core/space/space.h"

// Stands for the members and roaming peers, whose origins belong to no person.
#define PERSON_MEMBERS 0u

// Replaces `out` with the operation IDs (dots) in `set` that the guest devices of `person` wrote.
// `person` may be PERSON_MEMBERS.
void guest_dots_of_person(const struct knowledge *set, uint32_t person, struct knowledge *out);

// Replaces `out` with the dots of a guest's replica that it can have received only from the
// cluster.
void guest_dots_from_cluster(const struct space *space, struct knowledge *out);

// Decodes a set of operation IDs into `out`. For malformed bytes, returns false and leaves `out`
// empty.
WARN_UNUSED bool guest_dots_decode(struct slice bytes, struct knowledge *out);

// Returns the encoded set in a new buffer, which the caller releases.
// The receiver has the baselines of `shared` (rule R46).
struct buf guest_dots_encode(const struct knowledge *set, struct baseline *shared);

// Calls space_walk_origin for all operations of each known origin.
WARN_UNUSED enum err guest_dots_walk_all(struct space *space, space_walk *visit, void *context);

#endif
