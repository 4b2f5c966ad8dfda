#include "core/node/health/busy.h"

#include "base/rule.h"

enum {
    // One tick can come in the long turn itself, and one in the same poll as the unread messages.
    TICKS_TO_SKIP = 2,
    SKIPPED_TICKS_MAX = 6,
    RESUMING_MAX_US = 300 * 1000
};

static void note_delay(struct busy_members *members, node_id id, uint64_t now_us)
{
    members->delay_us[id] = members->any_delay_us = now_us;
}

static void note_stall(struct busy_members *members, node_id id, uint64_t now_us)
{
    members->stall_us[id] = now_us;
    note_delay(members, id, now_us);
}

static void note_long_turn(struct busy_members *members, node_id id, uint64_t now_us)
{
    members->turn_us[id] = members->any_turn_us = now_us;
    note_stall(members, id, now_us);
}

bool busy_begin_step(struct busy *busy, struct effects *effects, uint64_t busy_us)
{
    struct agreement *agreement = busy->agreement;
    busy->lacks_lease &= !lease_is_held(&agreement->lease);
    if (busy_us <= busy->own_us)
        return false;
    busy->own_us = busy_us;
    note_long_turn(&agreement->busy, agreement_self(agreement), busy_us);
    for (unsigned i = 0; i < agreement->map.node_count; i++)
        parcels_excuse(effects->parcels, agreement->map.nodes[i].store_id, effects->now_us);
    if (agreement_is_named(agreement))
        agreement_ask_leases(agreement, effects);
    busy->ticks_to_skip = RULE(RESUME) ? TICKS_TO_SKIP : 0;
    busy->is_reading = true;
    busy->lacks_lease = !lease_is_held(&agreement->lease);
    effects_wake(effects, effects->now_us);
    return true;
}

bool busy_skips_tick(struct busy *busy, struct effects *effects)
{
    if (busy->ticks_to_skip > 0 && busy->skipped_ticks < SKIPPED_TICKS_MAX) {
        busy->ticks_to_skip--;
        busy->skipped_ticks++;
        effects_wake(effects, effects->now_us);
        return true;
    }
    busy->ticks_to_skip = busy->skipped_ticks = 0;
    busy->is_reading = false;
    return false;
}

static bool awaits_map(const struct agreement *agreement, uint64_t now_us)
{
    const struct cluster_map *map = &agreement->map;
    return agreement->phase != PROPOSER_IDLE || agreement->promised.counter != 0 ||
           (agreement_is_voter(agreement) &&
            (agreement_lapsed(agreement, now_us) & cluster_map_live(map)) != 0);
}

// Without the wait for a map, each round trip of Paxos would wait for another long request.
bool busy_is_resuming(const struct busy *busy, uint64_t now_us)
{
    const struct agreement *agreement = busy->agreement;
    return busy->is_reading ||
           (busy->own_us != 0 && now_us < busy->own_us + RESUMING_MAX_US &&
            (!lease_is_held(&agreement->lease) || awaits_map(agreement, now_us)));
}

static void send_busy(const struct agreement *agreement, struct effects *effects,
                      enum busy_cause cause)
{
    agreement_send_all(agreement, effects, cluster_map_members(&agreement->map),
                       &(struct message){.kind = MESSAGE_BUSY, .busy.cause = cause});
}

void busy_report_backlog(struct busy *busy, struct effects *effects, uint64_t since_us)
{
    struct agreement *agreement = busy->agreement;
    uint64_t interval_us = busy_interval_us(&agreement->map);
    if (since_us == 0 || effects->now_us < since_us + interval_us ||
        effects->now_us < busy->backlog_sent_us + interval_us)
        return;
    busy->backlog_sent_us = effects->now_us;
    note_delay(&agreement->busy, agreement_self(agreement), effects->now_us);
    send_busy(agreement, effects, BUSY_BACKLOG);
}

void busy_report_stall(struct busy *busy, struct effects *effects)
{
    struct agreement *agreement = busy->agreement;
    if (!agreement_is_named(agreement) ||
        effects->now_us < busy->stall_sent_us + busy_interval_us(&agreement->map))
        return;
    busy->stall_sent_us = effects->now_us;
    note_stall(&agreement->busy, agreement_self(agreement), effects->now_us);
    send_busy(agreement, effects, BUSY_WRITE_STALL);
}

// BUSY neither brings a down node back, nor makes a proposal wait for the sender's release.
void busy_on_message(struct busy *busy, struct effects *effects, uint64_t peer,
                     const struct message *message)
{
    struct agreement *agreement = busy->agreement;
    const struct map_node *from = cluster_map_node_of_store(&agreement->map, peer);
    if (from == NULL || message->from_incarnation != from->incarnation ||
        from->state == NODE_DOWN || !RULE(BUSY))
        return;
    bool is_long_turn = message->busy.cause == BUSY_LONG_TURN;
    contacts_on_sign(&agreement->contacts, from->id,
                     is_long_turn ? CONTACT_LONG_TURN : CONTACT_OTHER, effects->now_us);
    if (is_long_turn) {
        note_long_turn(&agreement->busy, from->id, effects->now_us);
        parcels_excuse(effects->parcels, peer, effects->now_us);
    } else if (message->busy.cause == BUSY_WRITE_STALL) {
        note_stall(&agreement->busy, from->id, effects->now_us);
    } else {
        note_delay(&agreement->busy, from->id, effects->now_us);
    }
}
