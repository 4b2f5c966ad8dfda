#include "core/guest/guest_intake.h"

#include "base/rule.h"
#include "core/guest/guest_dots.h"

// Returns whether the person with this grant may write and owns both the operation's key and its
// writer ID (origin). The signature is not checked here: space_apply later verifies that the author
// whose ID starts the key has signed the operation.
static bool is_own(const struct control_access *grant, const struct operation *operation)
{
    bool has_own_key = slice_begins(operation->key, slice_of(grant->author, sizeof grant->author));
    return grant->role >= CHANNEL_ROLE_WRITE && (has_own_key || !RULE(GUEST_AUTHOR)) &&
           (origin_person(operation->dot.origin) == grant->number || !RULE(GUEST_ORIGIN));
}

// Returns false if the causal context names another writer's operation that, as far as this node
// knows, has not been written yet. That writer would conclude that it has been cloned, abandon its
// writer ID (origin) and reissue its writes (rule R1). The sender's own writer IDs are not checked.
static bool context_is_plausible(const struct space *space, const struct context *context,
                                 uint32_t sender)
{
    for (uint32_t i = 0; i < context->count && RULE(GUEST_CONTEXT); i++) {
        struct dot dot = context->entries[i];
        if (origin_person(dot.origin) != sender &&
            dot.sequence > knowledge_greatest(&space->known, dot.origin) &&
            dot.sequence > knowledge_greatest(&space->stable, dot.origin))
            return false;
    }
    return true;
}

// Returns whether this guest accepts a third person's operation that another guest forwards. The
// operation's ID (dot) must be one that the keyspace's primary has confirmed.
//
// A guest cannot check that the ID belongs to the operation's author, so a forgery can take the
// place of the real operation until the next repair. An ID of this guest's own person is accepted
// only with that person's key, because this guest may later report such IDs to a member as
// superseded.
static bool is_relayed(const struct guest_local *local, const struct guest_access *sender,
                       const struct operation *operation)
{
    const struct guest_config *self = &local->config;
    uint32_t person = origin_person(operation->dot.origin);
    return !guest_local_is_member(local) && person != sender->grant.number &&
           knowledge_has(&sender->replica->space.stable, operation->dot) &&
           (person != self->person ||
            slice_begins(operation->key, slice_of(self->self.author, sizeof self->self.author)));
}

// Decides whether to accept an operation that a guest has sent and this node does not have yet.
static enum guest_outcome judge(const struct guest_local *local, const struct guest_access *sender,
                                struct guest_quota *quota, const struct operation *operation,
                                enum operation_form form)
{
    const struct space *space = &sender->replica->space;
    bool is_member = guest_local_is_member(local);
    // A guest refuses a superseded operation without its value (a bare header) from another guest.
    // The header would hide the note that it supersedes without delivering a replacement.
    if (form == OPERATION_BARE && !is_member && RULE(GUEST_BARE))
        return GUEST_REFUSED;
    if (sender->is_control)
        return is_member ? GUEST_DENIED : GUEST_ACCEPTED;
    if (!context_is_plausible(space, &operation->context, sender->grant.number))
        return GUEST_REFUSED;
    if (is_own(&sender->grant, operation))
        return guest_quota_charge(quota, operation, form) ? GUEST_ACCEPTED : GUEST_OVER_QUOTA;
    return is_relayed(local, sender, operation) ? GUEST_ACCEPTED : GUEST_REFUSED;
}

static enum guest_outcome apply(struct guest_local *local, struct replica *replica,
                                const struct operation *operation, enum operation_form form)
{
    switch (space_apply(&replica->space, local->effects, operation, form, SPACE_FROM_SESSION)) {
    case SPACE_NEWS:
        if (guest_local_is_member(local))
            replica_heat(local->gossip, replica, operation->dot);
        return GUEST_ACCEPTED;
    case SPACE_REFUSED:
        return GUEST_REFUSED;
    case SPACE_BAD:
        return GUEST_MALFORMED;
    default:
        return GUEST_ACCEPTED;
    }
}

enum guest_outcome guest_intake_operations(struct guest_local *local,
                                           const struct guest_access *sender,
                                           struct slice operations, uint32_t operations_max)
{
    struct space *space = &sender->replica->space;
    struct cursor in = cursor_of(operations);
    struct guest_quota quota = {.space = NULL};
    enum guest_outcome worst = GUEST_ACCEPTED;
    if (!sender->is_member && !sender->is_control && operations.length > 0)
        quota =
            guest_quota_begin(&local->quotas, space, sender->grant.number, local->effects->now_us);
    for (uint32_t count = 0; cursor_left(&in) > 0 && worst != GUEST_MALFORMED; count++) {
        struct operation operation;
        enum operation_form form;
        operation_decode(&in, space->id, &operation, &form);
        if (in.failed || count == operations_max)
            return GUEST_MALFORMED;
        if (knowledge_has(&space->known, operation.dot))
            continue;
        enum guest_outcome outcome =
            sender->is_member ? GUEST_ACCEPTED : judge(local, sender, &quota, &operation, form);
        if (outcome == GUEST_ACCEPTED)
            outcome = apply(local, sender->replica, &operation, form);
        if (outcome > worst)
            worst = outcome;
    }
    return worst;
}

static enum guest_outcome merge_claim(struct guest_local *local, const struct guest_access *sender,
                                      const struct knowledge *dots)
{
    struct space *space = &sender->replica->space;
    for (uint32_t i = 0; i < dots->count && RULE(GUEST_CLAIM); i++)
        if (origin_person(dots->origins[i].origin) != sender->grant.number)
            return GUEST_MALFORMED;
    struct guest_quota quota =
        guest_quota_begin(&local->quotas, space, sender->grant.number, local->effects->now_us);
    if (!guest_quota_allows_claim(&quota, dots))
        return GUEST_OVER_QUOTA;
    if (space_apply_close(space, local->effects, dots) != ERR_OK)
        return GUEST_REFUSED;
    publishing_retry(local->effects, sender->replica);
    return GUEST_ACCEPTED;
}

enum guest_outcome guest_intake_claim(struct guest_local *local, const struct guest_access *sender,
                                      struct slice claim)
{
    struct knowledge dots = {0};
    if (!guest_local_is_member(local) || sender->is_control ||
        sender->grant.role < CHANNEL_ROLE_WRITE)
        return GUEST_REFUSED;
    enum guest_outcome outcome =
        guest_dots_decode(claim, &dots) ? merge_claim(local, sender, &dots) : GUEST_MALFORMED;
    knowledge_release(&dots);
    return outcome;
}

void guest_intake_record(struct guest_local *local, struct replica *replica, struct slice record)
{
    const struct message_stability message = {.space = replica->space.id, .record = record};
    if (record.length > 0 && !guest_local_is_member(local))
        publishing_on_record(local->gossip, local->effects, replica, &message);
}
