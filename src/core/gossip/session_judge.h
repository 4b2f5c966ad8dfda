// Decides what happens to a version that is live on the other peer but not on this one (rule R13):
//
// - If this peer does not know the version's dot, nothing is needed. The normal exchange delivers
//   it.
// - If the version is within this peer's horizon, and the other peer did not know that horizon when
//   it listed its versions, the verdict is "drop". This peer has collected the tombstone that
//   deleted it.
// - Otherwise the verdict is "want". Either this peer lost the version and fetches it, or the other
//   peer lost the operation that supersedes it, and this peer sends that.
#ifndef BRUSIO_CORE_GOSSIP_SESSION_JUDGE_H
#define BRUSIO_CORE_GOSSIP_SESSION_JUDGE_H

#include "core/gossip/session.h"

// The verdicts on the versions that are live only on the other peer.
struct session_judgement {
    struct session *session;
    bool others_horizon_known; // the other peer knew this peer's horizon when it made its list
    struct buf drop;
    struct buf want;
    bool is_unclear; // the horizon has moved, so this session cannot decide
};

void session_judgement_init(struct session_judgement *judgement, struct session *session,
                            bool knows_horizon);

void session_judgement_release(struct session_judgement *judgement);

void session_judge(struct session_judgement *judgement, const struct space_item *item);

#endif
