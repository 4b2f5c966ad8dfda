#include "core/gossip/session_judge.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/gossip/session_talk.h"

#include <stdlib.h>

void session_judgement_init(struct session_judgement *judgement, struct session *session,
                            bool knows_horizon)
{
    *judgement =
        (struct session_judgement){.session = session, .others_horizon_known = knows_horizon};
    buf_init(&judgement->drop, MESSAGE_BYTES_MAX / 4);
    buf_init(&judgement->want, MESSAGE_BYTES_MAX / 4);
}

void session_judgement_release(struct session_judgement *judgement)
{
    buf_release(&judgement->drop);
    buf_release(&judgement->want);
}

// Whether it is dead, and the other could not know. The other said whether it knew the horizon that
// it was told of; of another one, only what it knew at the beginning says something.
static bool is_dead(struct session_judgement *judgement, const struct space_item *item)
{
    const struct session *session = judgement->session;
    const struct space *space = session->space;
    if (!RULE(DROP_UNDER_HORIZON) || !knowledge_has(&space->horizon, item->dot) ||
        session_horizon_is_known(session))
        return false;
    // A damaged replica may have lost the version instead of having collected it.
    if (space->damaged) {
        judgement->is_unclear |= space->awaits_current_peer && !judgement->others_horizon_known;
        return false;
    }
    judgement->is_unclear |= session_horizon_moved(session, session->told_horizon);
    return !judgement->others_horizon_known;
}

void session_judge(struct session_judgement *judgement, const struct space_item *item)
{
    if (!knowledge_has(&judgement->session->space->known, item->dot))
        return;
    session_item_put(is_dead(judgement, item) ? &judgement->drop : &judgement->want, item);
}
