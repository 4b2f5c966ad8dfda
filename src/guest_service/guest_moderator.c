#include "guest_service/guest_moderator.h"

// Distinguishes these connections from those of guest_outbound.h, which counts up from 1.
#define CONNECTION_MARK (GUEST_CONNECTION_OUTGOING | GUEST_CONNECTION_OUTGOING >> 1)

static struct guest_moderator_call *find(struct guest_moderator *moderator, uint64_t connection)
{
    for (unsigned i = 0; i < GUEST_MODERATOR_CALLS_MAX; i++)
        if (moderator->calls[i].connection == connection)
            return &moderator->calls[i];
    return NULL;
}

static void finish(struct guest_moderator *moderator, struct guest_moderator_call *call,
                   enum err error, const struct errmsg *detail)
{
    moderator->net.ops->close(moderator->net.self, call->connection);
    call->connection = 0;
    call->done(call->context, error, detail);
}

static enum err check_ready(struct guest_moderator *moderator, struct errmsg *detail)
{
    if (moderator->outbound->state == GUEST_LINK_DENIED)
        return errmsg_set(detail, ERR_DENIED,
                          "this peer has lost its access; `brusio join` prints the reason");
    if (moderator->outbound->state != GUEST_LINK_UP)
        return errmsg_set(detail, ERR_NETWORK,
                          "cannot moderate while this peer is offline: try again when it is "
                          "connected to the cluster");
    return find(moderator, 0) != NULL ? ERR_OK : ERR_BUSY;
}

static void guest_moderator_submit(void *self, const struct decision *decision, registry_done *done,
                                   void *context)
{
    struct guest_moderator *moderator = self;
    struct guest_moderator_call *call = find(moderator, 0);
    struct errmsg detail = {""};
    enum err error = check_ready(moderator, &detail);
    if (error != ERR_OK) {
        done(context, error, &detail);
        return;
    }
    *call = (struct guest_moderator_call){.connection = CONNECTION_MARK | ++moderator->last_call,
                                          .decision = *decision,
                                          .done = done,
                                          .context = context};
    moderator->net.ops->connect(moderator->net.self, call->connection,
                                moderator->outbound->member_address, GUEST_ROLE_MEMBER);
}

static void cancel(void *self)
{
    struct guest_moderator *moderator = self;
    for (unsigned i = 0; i < GUEST_MODERATOR_CALLS_MAX; i++)
        if (moderator->calls[i].connection != 0)
            finish(moderator, &moderator->calls[i], ERR_UNKNOWN, &(struct errmsg){""});
}

struct registry_remote guest_moderator_remote(struct guest_moderator *moderator)
{
    return (struct registry_remote){
        .submit = guest_moderator_submit, .cancel = cancel, .self = moderator};
}

bool guest_moderator_on_opened(struct guest_moderator *moderator, uint64_t connection,
                               const struct guest_identity *identity)
{
    struct guest_moderator_call *call = find(moderator, connection);
    struct buf request;
    if (call == NULL)
        return false;
    if (identity->role != GUEST_ROLE_MEMBER)
        return guest_moderator_on_closed(moderator, connection, "it is not a member");
    const struct decision *decision = &call->decision;
    const struct control_record *record = &decision->moderation.record;
    struct guest_message message = {
        .kind = GUEST_MODERATE,
        .moderate = {.channel = slice_of_text(decision->moderation.channel.name),
                     .is_ban = record->kind == CONTROL_BAN,
                     .is_active = record->active,
                     .subject = control_record_subject(record),
                     .original = slice_of(decision->original,
                                          decision->has_original ? CONTROL_NOTE_BYTES : 0)}};
    buf_init(&request, 2 * sizeof *decision);
    guest_message_encode(&request, &message);
    moderator->net.ops->send(moderator->net.self, connection, buf_slice(&request));
    buf_release(&request);
    return true;
}

bool guest_moderator_on_message(struct guest_moderator *moderator, uint64_t connection,
                                struct slice message)
{
    struct guest_moderator_call *call = find(moderator, connection);
    struct guest_message reply;
    struct errmsg detail = {""};
    enum err error = ERR_OK;
    if (call == NULL)
        return false;
    if (guest_message_decode(message, &reply) != ERR_OK || reply.kind != GUEST_DONE)
        return guest_moderator_on_closed(moderator, connection, "it sent an invalid reply");
    if (reply.done.outcome == GUEST_DENIED)
        error = errmsg_set(&detail, ERR_DENIED,
                           "you are not a moderator of the channel \"%s\": ask its administrator",
                           call->decision.moderation.channel.name);
    else if (reply.done.outcome != GUEST_ACCEPTED)
        error = errmsg_set(&detail, ERR_NETWORK,
                           "the cluster cannot store the decision now: try again later");
    finish(moderator, call, error, &detail);
    return true;
}

bool guest_moderator_on_closed(struct guest_moderator *moderator, uint64_t connection,
                               const char *reason)
{
    struct guest_moderator_call *call = find(moderator, connection);
    struct errmsg detail;
    if (call == NULL)
        return false;
    errmsg_set(&detail, ERR_NETWORK,
               "the member at %s did not confirm the decision (%.100s): try again",
               moderator->outbound->member_address, reason);
    finish(moderator, call, ERR_NETWORK, &detail);
    return true;
}
