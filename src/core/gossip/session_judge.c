#include "core/gossip/session_judge.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/gossip/session_talk.h"
#include "core/space/space_doubts.h"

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

// Whether it is within the horizon, and the other could not know. The other said whether it knew
// the horizon that it was told of; of another one, only what it knew at the beginning says
// something.
static bool is_behind_horizon(struct session_judgement *judgement, const struct space_item *item)
{
    const struct session *session = judgement->session;
    const struct space *space = session->space;
    if (!RULE(DROP_UNDER_HORIZON) || !knowledge_has(&space->horizon, item->dot) ||
        session_horizon_is_known(session))
        return false;
    judgement->is_unclear |= session_horizon_moved(session, session->told_horizon);
    return !judgement->others_horizon_known;
}

// A damaged replica may have lost the version instead of having collected it (rule R17).
static void judge_on_damaged(struct session_judgement *judgement, const struct space_item *item)
{
    struct session *session = judgement->session;
    enum doubt_state state =
        space_doubts_find(session->space, space_doubts_id(item->dot, item->id_head));
    if (state == DOUBT_DISCARDED) {
        session_item_put(&judgement->drop, item);
        return;
    }
    session->audit.has_doubts = RULE(HOLD_DOUBTS);
    session->audit.alike = session->audit.clean = false;
    if (state == DOUBT_UNSEEN)
        session_item_put(&judgement->want, item);
}

void session_judge(struct session_judgement *judgement, const struct space_item *item)
{
    const struct space *space = judgement->session->space;
    if (!knowledge_has(&space->known, item->dot))
        return;
    if (!is_behind_horizon(judgement, item))
        session_item_put(&judgement->want, item);
    else if (space->damaged)
        judge_on_damaged(judgement, item);
    else
        session_item_put(&judgement->drop, item);
}
