// Helpers shared by the sending side, the receiving side and the audit of an anti-entropy session.
#ifndef BRUSIO_CORE_GOSSIP_SESSION_TALK_H
#define BRUSIO_CORE_GOSSIP_SESSION_TALK_H

#include "core/gossip/session.h"

// Sends a message of this session and counts its bytes.
void session_send(struct session *session, struct effects *effects, struct message *message);

struct message session_end_message(uint64_t space, uint64_t id, enum session_verdict verdict,
                                   struct stamp stability);

// Aborts the session, and notifies the other peer if `tell` is set. `verdict` becomes the session's
// result unless the receiving side has already finished with a result of its own.
void session_break(struct session *session, struct effects *effects, enum session_verdict verdict,
                   bool tell);

// Finishes the session's receiving side. Reports the result, `verdict`, to the other peer once the
// received operations are durable.
void session_conclude(struct session *session, struct effects *effects,
                      enum session_verdict verdict);

void session_audit_release(struct session *session);

// Returns whether the garbage collection horizon has changed. `since` is an earlier result of
// session_horizon_hash.
bool session_horizon_moved(const struct session *session, struct hash128 since);

struct hash128 session_horizon_hash(const struct session *session);

// Returns whether the other peer has every operation in the current local garbage collection
// horizon, according to the version vector that it sent.
bool session_horizon_is_known(const struct session *session);

// --- items, which identify versions in the lists and verdicts of an audit (full repair)

enum { SESSION_ITEM_BYTES_MIN = 8 + 1 + 8, SESSION_ITEM_BYTES_MAX = 8 + 10 + 8 };

void session_item_put(struct buf *out, const struct space_item *item);

// Decodes the next item, which identifies one version of a key. Returns false at the end, or with
// `in->failed` set for malformed bytes.
bool session_item_next(struct cursor *in, struct space_item *out);

// Appends a copy of the item without its key. Returns false if the list already has `most` items.
bool session_items_add(struct session_items *items, const struct space_item *item, uint32_t most);

void session_items_release(struct session_items *items);

#endif
