#include "core/guest/recovery/guest_offer.h"

#include "base/check.h"
#include "core/causal/origin_range.h"
#include "core/guest/recovery/guest_copy.h"
#include "core/guest/guest_intake.h"
#include "core/guest/guest_relay.h"

#include <stdlib.h>

struct offer {
    struct guest_local *local;
    const struct guest_access *sender;
    struct history history;
    struct guest_author author;
    struct control_access grant; // the author's
    bool is_own;                 // the sender is the author
    bool may_copy;
    struct guest_quota quota;
};

static const uint8_t *first_author(const struct guest_message_offer *message)
{
    struct cursor in = cursor_of(message->operations);
    struct operation operation;
    enum operation_form form;
    operation_decode(&in, message->former, &operation, &form);
    return operation.key.length >= GUEST_AUTHOR_BYTES ? operation.key.bytes : NULL;
}

const uint8_t *guest_offer_author(struct slice message)
{
    struct guest_message request;
    return guest_message_decode(message, &request) == ERR_OK && request.kind == GUEST_OFFER
               ? first_author(&request.offer)
               : NULL;
}

// --- where the operations come from

// Returns whether the former space is this channel in a cluster that was restored after the backup
// was taken, as when one backup is restored twice. A restore raises the epoch.
static bool is_of_other_restore(const struct offer *offer,
                                const struct guest_message_offer *message)
{
    struct cluster_map *map = memory_zeroed(1, sizeof *map);
    struct slice name = slice_of_text(offer->sender->replica->channel);
    bool is_later =
        offer->history.epoch != 0 &&
        guest_view_decode(message->view, &offer->local->config.authority, map) == ERR_OK &&
        map->epoch > offer->history.epoch &&
        !cluster_id_equal(map->cluster, offer->history.cluster);
    bool is_channel = false;
    for (unsigned i = 0; is_later && i < map->optimistic_count; i++)
        is_channel |=
            map->optimistic[i].has_owner == offer->sender->is_control &&
            control_space_id(map->cluster, map->optimistic[i].id, name, 0) == message->former;
    cluster_map_release(map);
    free(map);
    return is_channel;
}

// Returns whether the operations were written for this channel, and cannot still arrive by gossip.
// A copy of an operation that is only delayed would survive the deletion of the original.
static bool are_lost(const struct offer *offer, const struct guest_message_offer *message)
{
    if (message->former == offer->sender->replica->space.id)
        return offer->local->gossip->peers.count == 0;
    uint64_t saved = offer->sender->is_control ? offer->history.control : offer->history.notes;
    return message->former == saved || is_of_other_restore(offer, message);
}

// --- one operation

static bool is_authentic(const struct offer *offer, const struct operation *operation)
{
    uint8_t signer[GUEST_AUTHOR_BYTES];
    space_fingerprint(&operation->author, signer);
    return memcmp(signer, offer->grant.author, sizeof signer) == 0 &&
           operation_signature_is_good(operation) &&
           (operation->dead || operation_value_is_good(operation));
}

static bool is_allowed(const struct offer *offer)
{
    if (offer->is_own)
        return offer->sender->grant.role >= CHANNEL_ROLE_WRITE;
    return offer->author.is_trusted ||
           guest_relay_is_allowed(offer->local, offer->sender->replica, &offer->grant);
}

// Stores an operation of this space as it is, unless its author could have chosen a dot or a
// context that harms another writer (rule R23). A person who was invited after the snapshot is an
// exception on the word of another guest, because the registry lacks the key for a copy.
static enum guest_outcome store(struct offer *offer, const struct operation *operation,
                                enum operation_form form)
{
    struct guest_access sender = *offer->sender;
    uint32_t person = origin_person(operation->dot.origin);
    sender.is_member =
        !offer->is_own &&
        (offer->author.is_trusted || (!offer->author.has_secret && offer->may_copy && person == 0));
    if (!sender.is_member &&
        (person != offer->grant.number ||
         !guest_intake_is_plausible(offer->local, &sender.replica->space, operation, person)))
        return GUEST_ACCEPTED;
    return guest_intake_operation(offer->local, &sender, &offer->quota, operation, form);
}

// No member can still deliver a note from before the restore. A copied tombstone revives nothing.
static bool precedes_restore(const struct offer *offer, const struct operation *operation)
{
    const struct lineage *lineage = &offer->local->node.agreement->map.lineage;
    return lineage_is_restored(lineage) && operation->space == offer->sender->replica->space.id &&
           (operation->dead || offer->local->config.rules->modified_ms(
                                   operation->key, operation->value) < lineage->restored_ms);
}

static enum guest_outcome copy(struct offer *offer, const struct operation *operation)
{
    struct guest_quotas *quotas = &offer->local->quotas;
    struct replica *replica = offer->sender->replica;
    uint64_t origin = replica->space.origin;
    if (!(offer->may_copy || precedes_restore(offer, operation)) || !offer->author.has_secret)
        return GUEST_DENIED;
    if (!offer->author.is_trusted && !guest_quota_charge_copy(quotas, &replica->space, operation))
        return GUEST_OVER_QUOTA;
    enum err error = guest_copy_write(offer->local, replica, operation, &offer->author.secret);
    guest_quota_copies(quotas, &replica->space, &operation->author)->origins +=
        replica->space.origin != origin;
    if (error == ERR_BUSY || error == ERR_FULL)
        return GUEST_REFUSED;
    return error == ERR_OK ? GUEST_ACCEPTED : GUEST_DENIED;
}

static enum guest_outcome take(struct offer *offer, const struct operation *operation,
                               enum operation_form form)
{
    struct replica *replica = offer->sender->replica;
    if (form == OPERATION_BARE ||
        !slice_begins(operation->key, slice_of(offer->grant.author, GUEST_AUTHOR_BYTES)))
        return GUEST_MALFORMED;
    if (!guest_copy_is_needed(offer->local, replica, &offer->history, operation))
        return GUEST_ACCEPTED;
    if (!is_allowed(offer))
        return GUEST_DENIED;
    if (!is_authentic(offer, operation))
        return GUEST_MALFORMED;
    if (operation->space == replica->space.id) {
        enum guest_outcome outcome = store(offer, operation, form);
        // Even a stored operation needs a copy if it supersedes the source of another copy.
        if (outcome != GUEST_ACCEPTED ||
            !guest_copy_is_needed(offer->local, replica, &offer->history, operation))
            return outcome;
    }
    return copy(offer, operation);
}

// --- one message

static enum guest_outcome take_all(struct offer *offer, const struct guest_message_offer *message)
{
    struct cursor in = cursor_of(message->operations);
    enum guest_outcome worst = GUEST_ACCEPTED;
    for (uint32_t count = 0; cursor_left(&in) > 0 && worst != GUEST_MALFORMED; count++) {
        struct operation operation;
        enum operation_form form;
        operation_decode(&in, message->former, &operation, &form);
        if (in.failed || count == GUEST_OFFER_OPERATIONS_MAX)
            return GUEST_MALFORMED;
        enum guest_outcome outcome = take(offer, &operation, form);
        if (outcome > worst)
            worst = outcome;
    }
    return worst;
}

enum guest_outcome guest_offer_take(struct guest_local *local, const struct guest_access *sender,
                                    const struct guest_message_offer *message)
{
    struct replica *control = control_find(local->gossip, slice_of_text(sender->replica->channel));
    struct offer offer = {.local = local, .sender = sender, .author = *local->offer_author};
    const uint8_t *author = first_author(message);
    if (replica_is_keyspace(sender->replica))
        return GUEST_DENIED;
    if (author == NULL)
        return message->operations.length == 0 ? GUEST_ACCEPTED : GUEST_MALFORMED;
    if (!guest_local_is_member(local) || local->gossip->parts_for_good ||
        offer.author.is_unavailable)
        return GUEST_REFUSED;
    if (sender->is_control) {
        space_fingerprint(&sender->replica->space.setting.owner, offer.grant.author);
        offer.author = (struct guest_author){
            .has_secret = true, .secret = local->config.control_secret, .is_trusted = true};
    } else {
        offer.grant = control_access_of_author(control, author);
        offer.is_own = memcmp(author, sender->grant.author, GUEST_AUTHOR_BYTES) == 0;
    }
    history_read(control, &offer.history);
    // Where no history can tell, an author may vouch for their own operations.
    bool is_uncertain = offer.history.epoch == 0 || message->former == sender->replica->space.id;
    offer.may_copy = (offer.is_own && is_uncertain) || are_lost(&offer, message);
    enum guest_outcome outcome =
        offer.history.is_restoring ? GUEST_REFUSED : take_all(&offer, message);
    history_release(&offer.history);
    return outcome;
}
