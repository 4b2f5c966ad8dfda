// An audit (full repair) may find a version that is current ("live") on the other peer but not on
// this one. This module decides what to do with that version (rule R13):
//
// - If this peer has never seen the version's operation ID (dot), nothing is needed. The normal
//   exchange delivers the operation.
// - If the version is within this peer's garbage collection horizon, and the other peer lacked some
//   operations in that horizon when it listed its versions, the verdict is "drop". The version was
//   deleted, and this peer has already collected the tombstone. A damaged replica cannot be sure
//   of that, so it fetches the version and sets it aside (doubts.h).
// - Otherwise the verdict is "want". Either this peer lost the version and fetches it, or the other
//   peer lost the operation that supersedes it, and this peer sends that operation.
#ifndef BRUSIO_CORE_GOSSIP_SESSION_JUDGE_H
#define BRUSIO_CORE_GOSSIP_SESSION_JUDGE_H

#include "core/gossip/session.h"

// The verdicts of an audit (full repair), "drop" or "want", on the versions that are current only
// on the other peer.
struct session_judgement {
    struct session *session;
    // True if the other peer already had every operation in the local garbage collection horizon
    // when it listed its versions.
    bool others_horizon_known;
    struct buf drop;
    struct buf want;
    // The verdicts are unreliable: the garbage collection horizon advanced during the session.
    bool is_unclear;
};

void session_judgement_init(struct session_judgement *judgement, struct session *session,
                            bool knows_horizon);

void session_judgement_release(struct session_judgement *judgement);

void session_judge(struct session_judgement *judgement, const struct space_item *item);

#endif
