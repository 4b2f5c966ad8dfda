// The versions that a damaged replica has received from an outdated peer, and that it may either
// have lost or have deleted and garbage-collected (rule R17).
//
// They are stored beside the replica, so no read, session or bundle sees them. An operator restores
// or discards each one. The records exist only while the replica is damaged.
#ifndef BRUSIO_CORE_SPACE_SPACE_DOUBTS_H
#define BRUSIO_CORE_SPACE_SPACE_DOUBTS_H

#include "core/space/space.h"

// Identifies a version by its dot and the first bytes of its operation ID.
struct doubt_id {
    uint8_t bytes[3 * sizeof(uint64_t)];
};

enum doubt_state {
    DOUBT_UNSEEN,
    DOUBT_OPEN,
    DOUBT_DISCARDED // the version counts as deleted
};

struct doubt_id space_doubts_id(struct dot dot, uint64_t id_head);
enum doubt_state space_doubts_find(const struct space *space, struct doubt_id id);

// Records a put as DOUBT_OPEN or DOUBT_DISCARDED.
void space_doubts_add(struct space *space, struct effects *effects, const struct operation *put,
                      enum doubt_state state);
// Ends an open doubt. Returns false, and changes nothing, if there is none.
bool space_doubts_discard(struct space *space, struct effects *effects, struct doubt_id id);
// Borrows the put of an open doubt until the next use of the store.
WARN_UNUSED enum err space_doubts_read(const struct space *space, struct doubt_id id,
                                       struct slice *encoded);

// Visits the open doubts until `visit` returns false. It must not use the store.
typedef bool space_visit_doubt(void *context, struct doubt_id id, const struct operation *put);
WARN_UNUSED enum err space_doubts_walk(const struct space *space, space_visit_doubt *visit,
                                       void *context);
bool space_doubts_are_open(const struct space *space);

void space_doubts_clear(struct space *space, struct effects *effects);

#endif
