#include "core/node/health/exit_notice.h"

#include "base/check.h"
#include "base/rule.h"

void exit_notice_prepare(const struct agreement *agreement, struct exit_notice *out)
{
    const struct cluster_map *map = &agreement->map;
    *out = (struct exit_notice){.store_id = agreement->identity.store_id,
                                .incarnation = agreement->identity.incarnation,
                                .level = map->level,
                                .lease_ms = map->lease_ms};
    if (!agreement_is_named(agreement))
        return;
    // A service manager restarts the node only after the sender has exited, so the sender must not
    // wait for a voter that is known to be down.
    node_set voters =
        map->voters & ~cluster_map_in_state(map, NODE_DOWN) & ~node_bit(agreement_self(agreement));
    CHECK(node_set_count(voters) <= VOTERS_MAX);
    for (node_id id = node_set_first(voters); id != NODE_NONE; id = node_set_after(voters, id)) {
        const struct map_node *voter = cluster_map_node(map, id);
        out->voters[out->voter_count].store_id = voter->store_id;
        memcpy(out->voters[out->voter_count++].address, voter->peer_address,
               sizeof voter->peer_address);
    }
}

void exit_notice_encode(const struct exit_notice *notice, struct buf *out)
{
    const struct write_identity *write = &notice->fatal_write;
    struct message message = {
        .kind = MESSAGE_EXITED,
        .exited = {notice->store_id, notice->incarnation, notice->used_notes}};
    if (write->number != 0)
        message = (struct message){.kind = MESSAGE_CRASHED,
                                   .crashed = {notice->store_id, notice->incarnation,
                                               write->gateway.store_id, write->gateway.incarnation,
                                               write->number, notice->used_notes}};
    message.level = notice->level;
    message_encode(out, &message);
}

void exit_notice_receive(struct agreement *agreement, struct coordinator *coordinator,
                         struct effects *effects, const struct message_exited *exited)
{
    const struct map_node *node = cluster_map_node_of_store(&agreement->map, exited->store_id);
    if (node == NULL || node->state == NODE_DOWN ||
        (node->incarnation != exited->incarnation && RULE(EXIT_INCARNATION)))
        return;
    agreement->grants.exited |= node_bit(node->id);
    contacts_doubt(&agreement->contacts, node->id);
    coordinator_on_exited(coordinator, node->id);
    // The next tick reports the member to the other voters as silent (rule 12).
    effects_wake(effects, effects->now_us);
}
