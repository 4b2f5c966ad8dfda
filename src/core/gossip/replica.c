#include "core/gossip/replica.h"

static uint64_t replica_hash_of(const struct gossip *gossip, uint64_t id)
{
    return hash64(slice_of(&id, sizeof id), gossip->peers.hash_seed);
}

static bool has_id(const struct table_node *node, const void *wanted)
{
    return LIST_ITEM(node, const struct replica, node)->space.id == *(const uint64_t *)wanted;
}

struct replica *replica_find_any(const struct gossip *gossip, uint64_t id)
{
    struct table_node *node =
        table_find(&gossip->replicas_by_id, replica_hash_of(gossip, id), has_id, &id);
    return node != NULL ? LIST_ITEM(node, struct replica, node) : NULL;
}

struct replica *replica_find(const struct gossip *gossip, uint64_t id)
{
    struct replica *replica = replica_find_any(gossip, id);
    return replica != NULL && !replica->leaving ? replica : NULL;
}

struct name {
    uint32_t keyspace;
    struct slice channel;
};

static uint64_t hash_of_name(const struct gossip *gossip, uint32_t keyspace, struct slice channel)
{
    return hash64(channel, replica_hash_of(gossip, keyspace));
}

static bool has_name(const struct table_node *node, const void *wanted)
{
    const struct replica *replica = LIST_ITEM(node, const struct replica, name_node);
    const struct name *name = wanted;
    return replica->keyspace == name->keyspace &&
           slice_equal(slice_of_text(replica->channel), name->channel);
}

struct replica *replica_find_any_named(const struct gossip *gossip, uint32_t keyspace,
                                       struct slice channel)
{
    const struct name name = {keyspace, channel};
    struct table_node *node = table_find(&gossip->replicas_by_name,
                                         hash_of_name(gossip, keyspace, channel), has_name, &name);
    return node != NULL ? LIST_ITEM(node, struct replica, name_node) : NULL;
}

struct replica *replica_find_named(const struct gossip *gossip, uint32_t keyspace,
                                   struct slice channel)
{
    struct replica *replica = replica_find_any_named(gossip, keyspace, channel);
    return replica != NULL && !replica->leaving ? replica : NULL;
}

bool replica_channels_are_full(const struct gossip *gossip)
{
    uint32_t count = 0;
    for (const struct list *at = gossip->replicas.next; at != &gossip->replicas; at = at->next) {
        const struct replica *replica = LIST_ITEM(at, const struct replica, link);
        count +=
            replica->channel[0] != '\0' && !replica->setting.space.has_owner && !replica->leaving;
    }
    return count >= GOSSIP_CHANNELS_MAX;
}

void replica_add(struct gossip *gossip, struct replica *replica)
{
    list_append(&gossip->replicas, &replica->link);
    table_add(&gossip->replicas_by_id, &replica->node, replica_hash_of(gossip, replica->space.id));
    table_add(&gossip->replicas_by_name, &replica->name_node,
              hash_of_name(gossip, replica->keyspace, slice_of_text(replica->channel)));
    gossip->replica_count++;
}

void replica_remove(struct gossip *gossip, struct replica *replica)
{
    list_remove(&replica->link);
    table_remove(&gossip->replicas_by_id, &replica->node);
    table_remove(&gossip->replicas_by_name, &replica->name_node);
    gossip->replica_count--;
}

struct replica_setting replica_setting_default(void)
{
    return (struct replica_setting){.rumor_k = RUMOR_K_DEFAULT,
                                    .rumor_ms = REPLICA_RUMOR_MS,
                                    .anti_entropy_ms = REPLICA_ANTI_ENTROPY_MS,
                                    .audit_ms = REPLICA_AUDIT_MS,
                                    .retention_ms = REPLICA_RETENTION_MS,
                                    .stability_ms = REPLICA_STABILITY_MS,
                                    .baseline_origins = REPLICA_BASELINE_ORIGINS,
                                    .expiry_skew_ms = REPLICA_EXPIRY_SKEW_MS,
                                    .clock_steady_ms = REPLICA_CLOCK_STEADY_MS};
}

bool replica_stability_is_due(const struct replica *replica)
{
    bool makes = replica->maker != NULL && replica->primary.is_self;
    bool waits = replica->durable_awaited || replica->unpublished.length > 0;
    return replica->stability_unread || (makes && !waits);
}

uint64_t replica_wake_us(const struct replica *replica)
{
    uint64_t at_us = replica->next_sweep_us;
    if (replica->leaving)
        return at_us;
    if (replica->next_session_us < at_us)
        at_us = replica->next_session_us;
    if (replica->next_collect_us != 0 && replica->next_collect_us < at_us)
        at_us = replica->next_collect_us;
    if (replica->next_check_us < at_us)
        at_us = replica->next_check_us;
    if (replica->next_label_us < at_us)
        at_us = replica->next_label_us;
    if (replica_stability_is_due(replica) && replica->next_stability_us < at_us)
        at_us = replica->next_stability_us;
    if (replica->decisions != NULL && replica->primary.is_self &&
        replica->decisions->wake_us < at_us)
        at_us = replica->decisions->wake_us;
    if (replica->decisions != NULL && replica->decisions->reminder_us != 0 &&
        replica->decisions->reminder_us < at_us)
        at_us = replica->decisions->reminder_us;
    if (rumor_count(&replica->rumor) > 0 && replica->next_rumor_us < at_us)
        at_us = replica->next_rumor_us;
    return at_us;
}

void replica_wake_for(struct gossip *gossip, const struct replica *replica)
{
    uint64_t at_us = replica_wake_us(replica);
    if (at_us < gossip->wake_us)
        gossip->wake_us = at_us;
}

void replica_decide_now(struct gossip *gossip, struct replica *replica)
{
    struct decision_state *state = replica->decisions;
    if (state == NULL || !replica->primary.is_self)
        return;
    state->proposer.is_awaited = true;
    if (state->proposer.phase == DECISION_READY)
        state->wake_us = gossip->now_us;
    replica_wake_for(gossip, replica);
}

void replica_heat(struct gossip *gossip, struct replica *replica, struct dot dot)
{
    rumor_heat(&replica->rumor, dot);
    replica_wake_for(gossip, replica);
}

void replica_on_news(void *context, struct space *space, struct dot dot)
{
    struct gossip *gossip = context;
    replica_heat(gossip, replica_find(gossip, space->id), dot);
}

struct replica_friend *replica_find_friend(struct replica *replica, uint64_t peer)
{
    for (unsigned i = 0; i < REPLICA_FRIENDS_MAX; i++)
        if (replica->friends[i].peer == peer)
            return &replica->friends[i];
    return NULL;
}

void replica_remember_known(struct replica *replica, uint64_t peer, const struct knowledge *known)
{
    struct replica_friend *friend = replica_find_friend(replica, peer);
    if (friend == NULL) {
        friend = &replica->friends[replica->next_friend];
        replica->next_friend = (replica->next_friend + 1) % REPLICA_FRIENDS_MAX;
        knowledge_release(&friend->known);
        friend->peer = peer;
    }
    // The merge fails if the peer's cached version vector would exceed its size limit. That is
    // harmless: later incremental exports (bundles) merely repeat operations that the peer already
    // has.
    enum err error = knowledge_merge(&friend->known, known);
    (void)error;
}

void replica_friends_release(struct replica *replica)
{
    for (unsigned i = 0; i < REPLICA_FRIENDS_MAX; i++)
        knowledge_release(&replica->friends[i].known);
}

bool replica_gift_is_whole(const struct replica *replica, const struct replica_gift *gift)
{
    const struct space *space = &replica->space;
    if (knowledge_is_empty(&space->known))
        return true;
    if (!gift->is_made || space->lost_count > 0)
        return false;
    return space->issued == gift->issued;
}
