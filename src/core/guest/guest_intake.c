#include "core/guest/guest_intake.h"

#include "base/rule.h"
#include "core/guest/guest_dots.h"
#include "core/guest/recovery/guest_former.h"
#include "core/guest/guest_relay.h"
#include "core/guest/guest_upload.h"
#include "core/space/outcome.h"
#include "core/space/space_change.h"

// Returns whether the person with this grant may write and owns both the operation's key and its
// writer ID (origin). The signature is not checked here: space_apply later verifies that the author
// whose ID starts the key has signed the operation. The keys of a keyspace have no owner.
static bool is_own(const struct guest_access *sender, const struct operation *operation)
{
    const struct control_access *grant = &sender->grant;
    bool has_own_key = replica_is_keyspace(sender->replica) ||
                       slice_begins(operation->key, slice_of(grant->author, sizeof grant->author));
    return grant->role >= CHANNEL_ROLE_WRITE && (has_own_key || !RULE(GUEST_AUTHOR)) &&
           (origin_person(operation->dot.origin) == grant->number || !RULE(GUEST_ORIGIN));
}

// After a rollback, another guest can relay a stability record that confirms lost operations. A
// member would refuse for good what this guest accepted on that ground (rule R28).
static bool is_below_confirmed(const struct guest_local *local, const struct space *space,
                               struct dot dot)
{
    return dot.sequence <= knowledge_greatest(&space->stable, dot.origin) &&
           !guest_formers_know(local->config.formers, space->id, dot);
}

bool guest_intake_is_plausible(const struct guest_local *local, struct space *space,
                               const struct operation *operation, uint32_t author)
{
    for (uint32_t i = 0; i < operation->context.count && RULE(GUEST_CONTEXT); i++) {
        struct dot dot = operation->context.entries[i];
        if (origin_person(dot.origin) != author && !origin_is_alias(dot.origin) &&
            dot.sequence > knowledge_greatest(&space->known, dot.origin) &&
            !is_below_confirmed(local, space, dot) &&
            (space_hand_load(space, operation->key) != ERR_OK ||
             !versions_cover(&space->versions, dot)))
            return false;
    }
    return true;
}

// `quota` carries the usage from one operation of a batch to the next.
static void select_quota(struct guest_local *local, struct space *space, uint32_t person,
                         struct guest_quota *quota)
{
    if (quota->space == NULL || quota->usage->person != person)
        *quota = guest_quota_begin(&local->quotas, space, person, local->effects->now_us);
}

static enum guest_outcome charge(struct guest_local *local, struct space *space, uint32_t person,
                                 struct guest_quota *quota, const struct operation *operation,
                                 enum operation_form form)
{
    select_quota(local, space, person, quota);
    return guest_quota_charge(quota, operation, form) ? GUEST_ACCEPTED : GUEST_OVER_QUOTA;
}

// Returns whether this guest accepts an operation from another guest because the keyspace's primary
// has confirmed its ID (dot).
//
// The origin of a member does not identify an author, so a forgery can take the place of a note
// that was written at a member until the next repair.
static bool is_confirmed(const struct guest_local *local, const struct guest_access *sender,
                         const struct control_access *author, const struct operation *operation)
{
    return !guest_local_is_member(local) &&
           knowledge_has(&sender->replica->space.stable, operation->dot) &&
           (origin_person(operation->dot.origin) == 0 || author->number != 0);
}

static bool is_signed_by(const struct operation *operation, enum operation_form form,
                         const struct control_access *author)
{
    uint8_t signer[CONTROL_AUTHOR_BYTES];
    space_fingerprint(&operation->author, signer);
    return memcmp(signer, author->author, sizeof signer) == 0 &&
           operation_signature_is_good(operation) &&
           (form != OPERATION_PUT || operation_value_is_good(operation));
}

// Decides whether to accept an operation that the sender did not write (rule R25).
static enum guest_outcome judge_relayed(struct guest_local *local,
                                        const struct guest_access *sender,
                                        struct guest_quota *quota,
                                        const struct operation *operation, enum operation_form form)
{
    struct replica *notes = sender->replica;
    struct control_access author = guest_relay_author(local, notes, operation);
    if (!guest_intake_is_plausible(local, &notes->space, operation,
                                   author.number != 0 ? author.number : sender->grant.number))
        return GUEST_REFUSED;
    if (is_confirmed(local, sender, &author, operation))
        return GUEST_ACCEPTED;
    if (!guest_relay_is_allowed(local, notes, &author))
        return GUEST_REFUSED;
    // The signature is checked before the quota, so that a relay cannot spend the author's quota on
    // forgeries.
    if (!is_signed_by(operation, form, &author))
        return GUEST_MALFORMED;
    return charge(local, &notes->space, author.number, quota, operation, form);
}

// Decides whether to accept an operation that a guest has sent and this node does not have yet.
static enum guest_outcome judge(struct guest_local *local, const struct guest_access *sender,
                                struct guest_quota *quota, const struct operation *operation,
                                enum operation_form form)
{
    struct space *space = &sender->replica->space;
    bool is_member = guest_local_is_member(local);
    bool is_upload = !sender->is_control && is_own(sender, operation);
    // A superseded operation without its value (a bare header) would hide the note that it
    // supersedes without delivering a replacement. Only a member accepts one, from its author.
    if (form == OPERATION_BARE && !(is_member && is_upload) && RULE(GUEST_BARE))
        return GUEST_REFUSED;
    if (sender->is_control)
        return is_member ? GUEST_DENIED : GUEST_ACCEPTED;
    if (replica_is_keyspace(sender->replica) &&
        !(is_upload && guest_upload_is_allowed(space, operation, form)))
        return GUEST_REFUSED;
    if (!is_upload)
        return judge_relayed(local, sender, quota, operation, form);
    if (!guest_intake_is_plausible(local, space, operation, sender->grant.number))
        return GUEST_REFUSED;
    return charge(local, space, sender->grant.number, quota, operation, form);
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

enum guest_outcome guest_intake_operation(struct guest_local *local,
                                          const struct guest_access *sender,
                                          struct guest_quota *quota,
                                          const struct operation *operation,
                                          enum operation_form form)
{
    if (knowledge_has(&sender->replica->space.known, operation->dot))
        return GUEST_ACCEPTED;
    if (sender->is_member)
        return apply(local, sender->replica, operation, form);
    // A guest that has not noticed a rollback still relays what this guest has set aside.
    if (guest_formers_know(local->config.formers, operation->space, operation->dot))
        return GUEST_ACCEPTED;
    enum guest_outcome outcome = judge(local, sender, quota, operation, form);
    return outcome == GUEST_ACCEPTED ? apply(local, sender->replica, operation, form) : outcome;
}

// Returns whether all parts of the transaction at `in` can be accepted now. A part that arrived
// alone could not be decided, and would keep its key's quota from the writes that the others wait
// for.
static bool is_transaction_ready(struct guest_local *local, const struct guest_access *sender,
                                 struct guest_quota *quota, struct cursor in, struct stamp version)
{
    struct space *space = &sender->replica->space;
    select_quota(local, space, sender->grant.number, quota);
    for (uint32_t i = 0; i < FIRST_WINS_TRANSACTION_KEYS_MAX && cursor_left(&in) > 0; i++) {
        struct operation part;
        enum operation_form form;
        operation_decode(&in, space->id, &part, &form);
        if (in.failed || stamp_compare(part.version, version) != 0)
            break;
        if (!knowledge_has(&space->known, part.dot) &&
            !(guest_upload_is_allowed(space, &part, form) &&
              guest_quota_key_has_room(quota, &part, form)))
            return false;
    }
    return true;
}

enum guest_outcome guest_intake_charged(struct guest_local *local,
                                        const struct guest_access *sender,
                                        struct guest_quota *quota, struct slice operations,
                                        uint32_t operations_max)
{
    struct space *space = &sender->replica->space;
    struct cursor in = cursor_of(operations);
    enum guest_outcome worst = GUEST_ACCEPTED;
    struct stamp version = {0}; // of the previous operation
    bool is_ready = true;
    for (uint32_t count = 0; cursor_left(&in) > 0 && worst != GUEST_MALFORMED; count++) {
        struct operation operation;
        enum operation_form form;
        struct cursor start = in;
        operation_decode(&in, space->id, &operation, &form);
        if (in.failed || count == operations_max)
            return GUEST_MALFORMED;
        if (!sender->is_member && space->setting.is_first_wins &&
            stamp_compare(operation.version, version) != 0)
            is_ready = operation.next_key_bytes == 0 ||
                       is_transaction_ready(local, sender, quota, start, operation.version);
        version = operation.version;
        enum guest_outcome outcome =
            is_ready ? guest_intake_operation(local, sender, quota, &operation, form)
                     : GUEST_REFUSED;
        if (outcome > worst)
            worst = outcome;
    }
    return worst;
}

enum guest_outcome guest_intake_operations(struct guest_local *local,
                                           const struct guest_access *sender,
                                           struct slice operations, uint32_t operations_max)
{
    struct guest_quota quota = {.space = NULL};
    return guest_intake_charged(local, sender, &quota, operations, operations_max);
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
