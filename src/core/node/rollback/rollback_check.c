#include "core/node/rollback/rollback_check.h"

#include "base/rule.h"

enum {
    // Timeout for a member's reply to the rollback check, scaled in proportion to the lease length.
    // The wait costs little after a restart of all nodes, because an absent member then delays
    // writes by one lease anyway.
    SILENT_US = 1000 * 1000,
    // A process whose address has changed waits this long for more replies to its rollback check.
    // If it runs on a cloned directory, it can then notice that the original node is still running.
    ELSEWHERE_US = 300 * 1000
};

void rollback_check_doubt_data(struct rollback_check *check, enum claim claim)
{
    if (claim_is_intact(check->claim))
        check->claim = check->trusts ? CLAIM_TRUSTED : claim;
}

// Compares this node's watermark (its last durable write and epoch) with the one that a member
// remembers for it. Missing writes indicate an older copy of the data directory, unless the store
// has already reported a power failure.
static void judge(struct rollback_check *check, const struct watermark *heard)
{
    bool lacks_data = watermark_lacks_data(&check->own, heard) && claim_is_intact(check->claim);
    check->is_old_copy |= lacks_data || heard->epoch > check->own.epoch;
    if (heard->epoch > check->heard_epoch)
        check->heard_epoch = heard->epoch;
    if (lacks_data && RULE(KNOWN_DATA))
        rollback_check_doubt_data(check, CLAIM_SUSPECT);
}

void rollback_check_init(struct rollback_check *check, enum claim claim, bool trusts,
                         struct agreement *agreement, struct watermarks *watermarks)
{
    *check = (struct rollback_check){
        .watermarks = watermarks, .own = watermarks->own, .trusts = trusts, .claim = claim};
    check->own.epoch = agreement->kept_epoch;
    check->asks = agreement_self(agreement) != NODE_NONE && !agreement_is_named(agreement) &&
                  !agreement->roams;
    check->ended = !check->asks;
    if (!check->asks)
        return;
    agreement_doubt(agreement);
    if (RULE(SAVE_ROLLBACK))
        judge(check, &watermarks->missing);
}

static node_set others_of(const struct agreement *agreement, node_set nodes)
{
    return nodes & ~node_bit(agreement_self(agreement));
}

// Returns the members that are not down in the cluster map and have not replied to the rollback
// check.
static node_set awaited(const struct rollback_check *check, const struct agreement *agreement)
{
    const struct cluster_map *map = &agreement->map;
    return others_of(agreement, cluster_map_members(map)) &
           ~(cluster_map_in_state(map, NODE_DOWN) | check->told);
}

// A node that starts from an old copy of its directory may have forgotten Paxos votes. Returns the
// newest cluster map epoch of such a vote, or 0 if no forgotten vote can matter.
static uint64_t forgot_epoch(const struct rollback_check *check, const struct agreement *agreement)
{
    bool all_told = (others_of(agreement, agreement->map.voters) & ~check->told) == 0 &&
                    agreement->map.epoch >= check->epoch;
    if (!check->is_old_copy || all_told || check->trusts || !RULE(KNOWN_VOTES))
        return 0;
    return check->heard_epoch > check->own.epoch ? check->heard_epoch : check->own.epoch;
}

static void look_for_end(struct rollback_check *check, struct agreement *agreement,
                         struct effects *effects)
{
    node_set told = check->told | node_bit(agreement_self(agreement));
    if (!cluster_map_is_quorum(&agreement->map, told) || agreement->renamed_token != 0)
        return;
    if (check->enough_us == 0)
        check->enough_us = effects->now_us;
    bool waits = awaited(check, agreement) != 0 || agreement->map.epoch < check->epoch;
    uint64_t silent_us = cluster_map_paced_us(&agreement->map, SILENT_US);
    uint64_t until_us = waits              ? check->enough_us + silent_us
                        : check->has_moved ? check->enough_us + ELSEWHERE_US
                                           : 0;
    if (effects->now_us < until_us) {
        effects_wake(effects, until_us);
        return;
    }
    check->asks = false;
    agreement_end_doubt(agreement, effects, forgot_epoch(check, agreement));
}

// Runs the rollback check again, under an incarnation above `taken`.
static void repeat(struct rollback_check *check, struct agreement *agreement,
                   struct effects *effects, uint64_t taken)
{
    check->asks = true;
    check->ended = false;
    check->enough_us = 0;
    agreement_doubt(agreement);
    agreement_rename(agreement, effects, taken);
}

// Handles a cluster map that lists this node with a higher incarnation than this process has. This
// happens if an earlier process was admitted and killed, and this process started from an older
// copy of the directory. This process then repeats the rollback check under a still higher
// incarnation. It does nothing if the map lists another address, because the earlier process may
// still be running there.
static void outdo_former(struct rollback_check *check, struct agreement *agreement,
                         struct effects *effects)
{
    const struct map_node *self =
        cluster_map_node_of_store(&agreement->map, agreement->identity.store_id);
    if (check->asks || check->has_moved || self == NULL ||
        self->incarnation <= agreement->identity.incarnation)
        return;
    repeat(check, agreement, effects, self->incarnation);
}

void rollback_check_tick(struct rollback_check *check, struct agreement *agreement,
                         struct effects *effects, bool has_moved)
{
    check->has_moved = has_moved;
    check->ended |= !check->asks && agreement_is_named(agreement);
    outdo_former(check, agreement, effects);
    if (check->asks)
        look_for_end(check, agreement, effects);
}

void rollback_check_answer(const struct watermarks *watermarks, const struct agreement *agreement,
                           struct effects *effects, const struct map_node *from)
{
    struct watermark heard = watermarks_of(watermarks, from);
    struct message past = {
        .kind = MESSAGE_PAST,
        .past = {.incarnation = heard.incarnation, .token = heard.token, .kept = heard.epoch}};
    const struct ballot *vote = &agreement->accepted;
    if (vote->counter != 0 && node_set_has(agreement->map.voters, from->id))
        past = (struct message){.kind = MESSAGE_PAST_VOTE,
                                .past_vote = {heard.incarnation, heard.token, heard.epoch,
                                              vote->counter, vote->store_id, vote->incarnation,
                                              buf_slice(&agreement->accepted_map)}};
    effects_send(effects, from->store_id, 0, &past);
}

void rollback_check_on_past(struct rollback_check *check, struct agreement *agreement,
                            struct effects *effects, node_id from, const struct message *message)
{
    const struct message_past *past = &message->past;
    if (check->ended || agreement_is_named(agreement))
        return;
    agreement_rename(agreement, effects, past->incarnation);
    check->told |= node_bit(from);
    // A map that this process has not seen yet may have admitted it. The member then reports the
    // epoch that this process has stored, which says nothing about the directory at startup.
    bool may_be_admitted = !check->asks && message->epoch > agreement->map.epoch;
    enum claim claim = check->claim;
    struct watermark heard = {.incarnation = past->incarnation,
                              .token = past->token,
                              .epoch = may_be_admitted ? 0 : past->kept};
    judge(check, &heard);
    if (check->claim != claim)
        watermarks_save_missing(check->watermarks, effects, &heard);
    // A request to be admitted with complete data cannot be withdrawn, except by a new incarnation.
    if (!check->asks && check->claim != claim)
        repeat(check, agreement, effects, agreement->identity.incarnation);
    if (message->epoch > check->epoch)
        check->epoch = message->epoch;
    if (check->asks)
        look_for_end(check, agreement, effects);
    else
        agreement_end_doubt(agreement, effects, forgot_epoch(check, agreement));
}
