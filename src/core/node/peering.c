#include "core/node/peering.h"

#include "base/check.h"
#include "core/first_wins/decisions.h"
#include "core/gossip/control.h"
#include "core/gossip/pace.h"
#include "core/gossip/sync_table.h"
#include "core/node/guest_requests.h"
#include "core/space/outcome.h"

enum {
    NOTE_LOOK_US = 1000 * 1000,      // between looks at whom to remember
    NOTE_PAUSE_US = 30 * 1000 * 1000 // after one that had to be written down
};

// Returns how often the channel has been deleted. Only annotation channels can be deleted, and
// their control channels are deleted with them (rule R21).
static uint64_t generation_of(const struct peering *peering, uint32_t keyspace,
                              struct slice channel)
{
    const struct optimistic_keyspace *family =
        cluster_map_optimistic(&peering->agreement->map, keyspace);
    bool can_be_deleted =
        family != NULL && (family->has_owner || strcmp(family->name, KEYSPACE_ANNOTATIONS) == 0);
    return can_be_deleted ? control_generation(&peering->gossip, channel) : 0;
}

// Returns the space id of a keyspace, or of a channel that has never been deleted.
static uint64_t first_id_of(const struct peering *peering, uint32_t keyspace, struct slice channel)
{
    return control_space_id(cluster_map_root(&peering->agreement->map), keyspace, channel, 0);
}

// Returns the space id that a new replica of the keyspace or channel gets.
static uint64_t id_of(const struct peering *peering, uint32_t keyspace, struct slice channel)
{
    return control_space_id(cluster_map_root(&peering->agreement->map), keyspace, channel,
                            generation_of(peering, keyspace, channel));
}

static struct replica_setting setting_of(const struct peering *peering,
                                         const struct optimistic_keyspace *optimistic)
{
    bool holds_notes = optimistic->is_signed && !optimistic->has_owner;
    return (struct replica_setting){
        .space = {.secret = optimistic->secret,
                  .outcome_retention_ms = optimistic->outcome_retention_ms,
                  .is_signed = optimistic->is_signed,
                  .fits = holds_notes ? peering->signed_fits : NULL,
                  .labelling = holds_notes ? peering->signed_labelling : NULL,
                  .person = peering->guest_person,
                  .has_owner = optimistic->has_owner,
                  .owner = optimistic->owner},
        .rumor_k = optimistic->rumor_k,
        .rumor_ms = optimistic->rumor_ms,
        .anti_entropy_ms = optimistic->anti_entropy_ms,
        .audit_ms = optimistic->audit_ms,
        .retention_ms = optimistic->retention_ms,
        .stability_ms = optimistic->stability_ms,
        .baseline_origins = REPLICA_BASELINE_ORIGINS,
        .expiry_skew_ms = REPLICA_EXPIRY_SKEW_MS,
        .clock_steady_ms = REPLICA_CLOCK_STEADY_MS};
}

// Tells the replica who its primary is.
static void tell_primary(struct peering *peering, const struct optimistic_keyspace *optimistic,
                         uint64_t id)
{
    const struct agreement *agreement = peering->agreement;
    node_id self = agreement_self(agreement);
    struct replica_primary primary = {.is_self = self != NODE_NONE && optimistic->primary == self &&
                                                 lease_is_held(&agreement->lease),
                                      .self = self,
                                      .secret = &agreement->identity.secret,
                                      .map = &agreement->map,
                                      .keyspace = optimistic};
    publishing_set_primary(&peering->gossip, id, &primary);
}

static enum err keep(struct peering *peering, const struct optimistic_keyspace *optimistic,
                     struct slice channel, uint64_t id)
{
    struct replica_setting setting = setting_of(peering, optimistic);
    if (optimistic->is_first_wins)
        outcome_configure(&setting.space);
    enum err error =
        gossip_join(&peering->gossip, id, optimistic->id, channel, &setting, peering->now_us);
    if (error == ERR_OK)
        error =
            space_restore_digests(&replica_find_any(&peering->gossip, id)->space, peering->effects);
    if (error == ERR_OK)
        tell_primary(peering, optimistic, id);
    return error == ERR_EXISTS ? ERR_OK : error;
}

static void note(struct peering *peering, uint32_t keyspace, struct slice channel,
                 enum subscription_state state)
{
    struct subscription subscription = {.keyspace = keyspace, .channel = channel, .state = state};
    const struct replica *replica = replica_find_any_named(&peering->gossip, keyspace, channel);
    if (replica != NULL && replica->space.id != first_id_of(peering, keyspace, channel))
        subscription.space = replica->space.id;
    subscription_note(&peering->gossip.overlay, peering->effects, &subscription);
}

// A channel is kept across restarts.
enum err peering_keep_channel(struct peering *peering, const struct optimistic_keyspace *optimistic,
                              struct slice channel, uint64_t id)
{
    const struct replica *replica =
        replica_find_any_named(&peering->gossip, optimistic->id, channel);
    if (replica != NULL && id != 0 && replica->space.id != id)
        gossip_drop(&peering->gossip, replica->space.id);
    if (replica != NULL)
        return replica->leaving ? ERR_BUSY : ERR_OK;
    if (channel.length > 0 && !optimistic->has_owner && replica_channels_are_full(&peering->gossip))
        return ERR_FULL;
    enum err error =
        keep(peering, optimistic, channel, id != 0 ? id : id_of(peering, optimistic->id, channel));
    if (error != ERR_OK)
        return error;
    note(peering, optimistic->id, channel, SUBSCRIPTION_KEPT);
    return ERR_OK;
}

// Whether `name` is that of the keyspace, or of a channel of it, which goes to `out`.
static bool is_below(const struct optimistic_keyspace *optimistic, struct slice name,
                     struct slice *out)
{
    struct slice own = slice_of_text(optimistic->name);
    if (name.length < own.length || !slice_equal(slice_of(name.bytes, own.length), own) ||
        (name.length > own.length && name.bytes[own.length] != '/'))
        return false;
    size_t skipped = name.length > own.length ? own.length + 1 : own.length;
    *out = slice_of(name.bytes + skipped, name.length - skipped);
    return true;
}

// Whether a roaming peer's command line names it.
static bool is_told(const struct peering *peering, const struct optimistic_keyspace *optimistic,
                    struct slice channel)
{
    struct slice wanted;
    for (unsigned i = 0; i < peering->wanted_count; i++)
        if (is_below(optimistic, slice_of_text(peering->wanted[i]), &wanted) &&
            slice_equal(wanted, channel))
            return true;
    return peering->wanted_count == 0 && channel.length == 0;
}

// Whether it is to be kept though nobody asked for it.
static bool is_wanted(struct peering *peering, const struct optimistic_keyspace *optimistic,
                      struct slice channel)
{
    if (!peering->roams)
        return true;
    // A control channel is replicated wherever its annotation channel is.
    if (optimistic->has_owner) {
        const struct optimistic_keyspace *notes = cluster_map_optimistic_named(
            &peering->agreement->map, slice_of_text(KEYSPACE_ANNOTATIONS));
        return notes != NULL && replica_find_named(&peering->gossip, notes->id, channel) != NULL;
    }
    enum subscription_state state =
        subscription_state_of(&peering->gossip.overlay, optimistic->id, channel);
    return is_told(peering, optimistic, channel) && state != SUBSCRIPTION_LEAVING &&
           state != SUBSCRIPTION_GONE;
}

// What the command line names would come again with the next map. The clock stays until the
// keyspace is deleted.
static void on_left(void *context, uint32_t keyspace, struct slice channel)
{
    struct peering *peering = context;
    const struct optimistic_keyspace *optimistic =
        cluster_map_optimistic(&peering->agreement->map, keyspace);
    bool is_deleted = optimistic == NULL ||
                      replica_find_any_named(&peering->gossip, keyspace, channel)->is_deleted;
    note(peering, keyspace, channel,
         is_deleted                              ? SUBSCRIPTION_NONE
         : is_told(peering, optimistic, channel) ? SUBSCRIPTION_GONE
                                                 : SUBSCRIPTION_HELD);
    // The peers' replies show whether the channel has been created again in the meantime.
    if (is_deleted)
        hello_tell_anew(&peering->gossip);
}

// Members keep every channel, so that what anybody writes is made stable and found by others.
static void on_channel(void *context, uint64_t id, uint32_t keyspace, struct slice channel)
{
    struct peering *peering = context;
    const struct optimistic_keyspace *optimistic =
        cluster_map_optimistic(&peering->agreement->map, keyspace);
    if (optimistic == NULL || !optimistic->is_family || !keyspace_name_is_valid(channel))
        return;
    if (id != id_of(peering, keyspace, channel)) {
        nearby_forget(&peering->gossip, keyspace, channel);
        return;
    }
    if (!is_wanted(peering, optimistic, channel))
        return;
    // Without room for more, others keep it.
    enum err error = peering_keep_channel(peering, optimistic, channel, 0);
    (void)error;
}

void peering_init(struct peering *peering, const struct node_config *config,
                  const struct agreement *agreement, const struct store *data, uint64_t seed)
{
    memset(peering, 0, sizeof *peering);
    peering->agreement = agreement;
    peering->data = data;
    peering->roams = config->roams;
    peering->release = config->version != NULL ? config->version : "";
    peering->guest_person = config->guest_person;
    peering->guest_device = config->guest_device;
    peering->wanted = config->keyspaces;
    peering->wanted_count = config->keyspace_count;
    peering->signed_fits = config->signed_fits;
    peering->signed_labelling = config->signed_labelling;
    struct gossip_config gossip = {.self = agreement->identity.store_id,
                                   .address = config->peer_address,
                                   .seed = seed,
                                   .peers_max = PEERS_MAX,
                                   .bytes_per_s = config->gossip_bytes_per_s,
                                   .seal_key = config->seal_key};
    gossip_init(&peering->gossip, &gossip, data);
    peering->gossip.author = config->author;
    peering->gossip.on_channel = on_channel;
    peering->gossip.on_left = on_left;
    peering->gossip.context = peering;
}

void peering_release(struct peering *peering)
{
    gossip_release(&peering->gossip);
}

void peering_tell_utc(struct peering *peering, uint64_t now_us, uint64_t utc_ms)
{
    gossip_tell_utc(&peering->gossip, now_us, utc_ms);
}

void peering_follow(struct peering *peering)
{
    feed_follow(&peering->gossip.feed);
}

static void begin(struct peering *peering, struct effects *effects)
{
    peering->effects = effects;
    peering->now_us = effects->now_us;
}

// --- who is found again after a restart

static struct slice remembered_name(void)
{
    return slice_of_text("peers");
}

static void note_peers(struct peering *peering)
{
    struct buf bytes;
    if (peering->now_us < peering->next_note_us)
        return;
    peering->next_note_us = peering->now_us + NOTE_LOOK_US;
    if (!remembered_revise(&peering->remembered, &peering->gossip.peers, peering->now_us))
        return;
    peering->next_note_us = peering->now_us + NOTE_PAUSE_US;
    buf_init(&bytes, REMEMBERED_BYTES_MAX);
    remembered_encode(&bytes, &peering->remembered);
    effects_put(peering->effects, EFFECT_DATA, STORE_META, remembered_name(), buf_slice(&bytes));
    effects_token(peering->effects, EFFECT_DATA);
    buf_release(&bytes);
}

// A note that is lost or damaged is as if there were none.
static void recall_peers(struct peering *peering)
{
    struct slice bytes;
    struct remembered *remembered = &peering->remembered;
    if (peering->recalled)
        return;
    peering->recalled = true;
    if (peering->data->ops->get(peering->data->self, STORE_META, remembered_name(), &bytes,
                                STORE_PLAIN) != ERR_OK ||
        remembered_decode(bytes, remembered) != ERR_OK)
        return;
    for (unsigned i = 0; i < remembered->count; i++) {
        const struct remembered_peer *peer = &remembered->peers[i];
        if (peers_find(&peering->gossip.peers, peer->store_id) == NULL)
            hello_meet(&peering->gossip, peering->effects, peer->store_id,
                       slice_of_text(peer->address), false);
    }
}

// --- the map

// Whether the map knows the number, and nothing that has it. (An older map than the one that this
// node had before it was started again may be from before the keyspace.)
static bool is_deleted(struct peering *peering, uint32_t keyspace)
{
    const struct cluster_map *map = &peering->agreement->map;
    if (cluster_map_optimistic(map, keyspace) != NULL)
        return false;
    return peering->guest_person == 0
               ? keyspace < map->next_keyspace_id
               : subscription_state_of(&peering->gossip.overlay, keyspace, slice_of(NULL, 0)) ==
                     SUBSCRIPTION_LEAVING;
}

void peering_allow_removal(struct peering *peering, uint32_t keyspace)
{
    note(peering, keyspace, slice_of(NULL, 0), SUBSCRIPTION_LEAVING);
}

static uint64_t noted_id_of(const struct peering *peering, const struct subscription *subscription)
{
    return subscription->space != 0
               ? subscription->space
               : first_id_of(peering, subscription->keyspace, subscription->channel);
}

// What this node has of a keyspace that went while it was away.
static void drop_noted(struct peering *peering, const struct subscription *subscription)
{
    const struct replica_setting setting = replica_setting_default();
    uint64_t id = noted_id_of(peering, subscription);
    enum err error = gossip_join(&peering->gossip, id, subscription->keyspace,
                                 subscription->channel, &setting, peering->now_us);
    // Without room for one more replica, the next start goes on.
    if (error == ERR_OK)
        gossip_drop(&peering->gossip, id);
}

static void keep_one(struct peering *peering, const struct subscription *subscription)
{
    const struct optimistic_keyspace *optimistic =
        cluster_map_optimistic(&peering->agreement->map, subscription->keyspace);
    if (is_deleted(peering, subscription->keyspace))
        drop_noted(peering, subscription);
    if (optimistic == NULL || subscription->state == SUBSCRIPTION_GONE ||
        subscription->state == SUBSCRIPTION_HELD ||
        keep(peering, optimistic, subscription->channel, noted_id_of(peering, subscription)) !=
            ERR_OK)
        return;
    if (subscription->state == SUBSCRIPTION_LEAVING)
        gossip_leave_on(&peering->gossip, noted_id_of(peering, subscription));
}

// Those of earlier runs; they are gathered first, for nothing may be read inside of a scan. A store
// that cannot be read fails its node by itself.
static void keep_noted(struct peering *peering)
{
    struct buf notes;
    struct subscription subscription;
    enum err error = subscriptions_list(&peering->gossip.overlay, &notes);
    struct cursor in = cursor_of(buf_slice(&notes));
    while (error == ERR_OK && subscription_next(&in, &subscription))
        keep_one(peering, &subscription);
    buf_release(&notes);
}

// The channels that a roaming peer was told to keep, "annotations/linux". The command line does
// not create a deleted channel again, because it names only the first generation.
static void keep_wanted(struct peering *peering)
{
    const struct cluster_map *map = &peering->agreement->map;
    struct slice channel;
    for (unsigned i = 0; i < peering->wanted_count; i++)
        for (unsigned j = 0; j < map->optimistic_count; j++)
            if (is_below(&map->optimistic[j], slice_of_text(peering->wanted[i]), &channel))
                on_channel(peering, first_id_of(peering, map->optimistic[j].id, channel),
                           map->optimistic[j].id, channel);
}

// What is noted of it says that there is data of it here, and is there before any.
static void keep_unasked(struct peering *peering, const struct optimistic_keyspace *optimistic,
                         struct slice channel)
{
    uint32_t id = optimistic->id;
    bool is_granted = peering->guest_person != 0 && channel.length == 0;
    if (keep(peering, optimistic, channel, first_id_of(peering, id, channel)) == ERR_OK &&
        subscription_state_of(&peering->gossip.overlay, id, channel) == SUBSCRIPTION_NONE)
        note(peering, id, channel, is_granted ? SUBSCRIPTION_DOWNLOADING : SUBSCRIPTION_HELD);
}

// Removes the replicas of deleted channels (rule R21).
static void drop_deleted_channels(struct peering *peering)
{
    struct gossip *gossip = &peering->gossip;
    if (!gossip->has_new_deletions)
        return;
    gossip->has_new_deletions = false;
    for (struct list *at = gossip->replicas.next; at != &gossip->replicas; at = at->next) {
        const struct replica *replica = LIST_ITEM(at, struct replica, link);
        struct slice channel = slice_of_text(replica->channel);
        if (generation_of(peering, replica->keyspace, channel) == 0 ||
            replica->space.id == id_of(peering, replica->keyspace, channel))
            continue;
        nearby_forget(gossip, replica->keyspace, channel);
        gossip_drop(gossip, replica->space.id);
    }
    effects_wake(peering->effects, gossip->wake_us);
}

// Of keyspaces that are new in the map; and, after a start, of all.
static void keep_all(struct peering *peering)
{
    const struct cluster_map *map = &peering->agreement->map;
    if (map->next_keyspace_id == peering->kept_until)
        return;
    uint32_t first_new = peering->kept_until;
    peering->kept_until = map->next_keyspace_id;
    recall_peers(peering);
    for (unsigned i = 0; i < map->optimistic_count; i++) {
        const struct optimistic_keyspace *optimistic = &map->optimistic[i];
        if (!optimistic->is_family && is_wanted(peering, optimistic, slice_of(NULL, 0)))
            keep_unasked(peering, optimistic, slice_of(NULL, 0));
        // The channels that peers announced before this map arrived were ignored.
        if (optimistic->is_family && optimistic->id >= first_new)
            hello_tell_anew(&peering->gossip);
        if (optimistic->has_owner)
            keep_unasked(peering, optimistic, slice_of_text(CONTROL_CATALOG));
    }
    keep_noted(peering);
    peering->gossip.has_new_deletions = true;
    drop_deleted_channels(peering);
    keep_wanted(peering);
}

static void drop_deleted(struct peering *peering)
{
    struct list *replicas = &peering->gossip.replicas;
    for (struct list *at = replicas->next; at != replicas; at = at->next) {
        const struct replica *replica = LIST_ITEM(at, struct replica, link);
        if (is_deleted(peering, replica->keyspace))
            gossip_drop(&peering->gossip, replica->space.id);
    }
}

// Who is a member no more has no claim to be remembered.
static void meet_members(struct peering *peering)
{
    const struct cluster_map *map = &peering->agreement->map;
    struct peers *peers = &peering->gossip.peers;
    for (uint32_t i = 0; i < peers->count; i++)
        if (peers->list[i]->is_member &&
            cluster_map_node_of_store(map, peers->list[i]->store_id) == NULL) {
            peers->list[i]->is_member = false;
            peers->list[i]->was_member = true;
        }
    for (unsigned i = 0; i < map->node_count; i++)
        hello_meet(&peering->gossip, peering->effects, map->nodes[i].store_id,
                   slice_of_text(map->nodes[i].peer_address), true);
}

// To be called whenever the map or the lease may have changed.
static void tell_primaries(struct peering *peering)
{
    const struct agreement *agreement = peering->agreement;
    struct list *replicas = &peering->gossip.replicas;
    bool lease_held = lease_is_held(&agreement->lease);
    if (peering->told_epoch == agreement->map.epoch && peering->told_lease_held == lease_held)
        return;
    peering->told_epoch = agreement->map.epoch;
    peering->told_lease_held = lease_held;
    for (struct list *at = replicas->next; at != replicas; at = at->next) {
        const struct replica *replica = LIST_ITEM(at, struct replica, link);
        const struct optimistic_keyspace *optimistic =
            cluster_map_optimistic(&agreement->map, replica->keyspace);
        if (optimistic != NULL)
            tell_primary(peering, optimistic, replica->space.id);
    }
}

void peering_forget_cluster(struct peering *peering)
{
    struct list *replicas = &peering->gossip.replicas;
    for (struct list *at = replicas->next; at != replicas; at = at->next) {
        struct replica *replica = LIST_ITEM(at, struct replica, link);
        replica->given = replica->entrusted = (struct replica_gift){.is_made = false};
    }
    peering->kept_until = 0;
}

void peering_on_map(struct peering *peering, struct effects *effects)
{
    begin(peering, effects);
    if (agreement_is_named(peering->agreement))
        decision_floor_on_admitted(&peering->gossip.floor, &peering->gossip.overlay, effects,
                                   peering->agreement->map.epoch);
    if (peering->guest_person == 0)
        meet_members(peering);
    tell_primaries(peering);
    drop_deleted(peering);
    keep_all(peering);
    if (!peering->roams)
        sync_table_on_map(&peering->gossip, &peering->agreement->map);
    const struct agreement *agreement = peering->agreement;
    if (!agreement_is_named(agreement) ||
        !node_set_has(cluster_map_live(&agreement->map), agreement_self(agreement)))
        peering->catch_up_round = 0;
    else if (peering->catch_up_round == 0)
        peering->catch_up_round = member_sync_request(&peering->sync);
}

void peering_on_amended_map(struct peering *peering, struct effects *effects)
{
    peering->told_epoch = 0;
    peering->kept_until = 0;
    peering_on_map(peering, effects);
}

void peering_repeat_catch_up(struct peering *peering, struct effects *effects)
{
    if (peering->catch_up_round == 0)
        return;
    peering->catch_up_round = member_sync_request(&peering->sync);
    effects_wake(effects, effects->now_us);
}

bool peering_catch_up(struct peering *peering, struct effects *effects,
                      const struct readiness *readiness)
{
    if (peering->sync.finished < peering->sync.requested)
        member_sync_tick(&peering->sync, &peering->gossip, effects, &peering->agreement->map,
                         readiness_sources(readiness));
    bool has_copied =
        peering->catch_up_round != 0 && peering->sync.finished >= peering->catch_up_round;
    peering->gossip.is_catching_up = !has_copied && !peering->roams;
    return has_copied &&
           !decisions_await_recovery(&peering->gossip, readiness->map, readiness->health);
}

void peering_tick(struct peering *peering, struct effects *effects, bool full)
{
    // A member without a replica must still ask its peers which channels exist.
    bool seeks_channels = !peering->roams && peering->agreement->map.optimistic_count > 0;
    if (list_empty(&peering->gossip.replicas) && !seeks_channels &&
        peering->gossip.write_replies.count == 0)
        return;
    begin(peering, effects);
    if (peering->gossip.room_low && !full)
        peering_repeat_catch_up(peering, effects);
    peering->gossip.room_low = full;
    tell_primaries(peering);
    drop_deleted_channels(peering);
    sync_table_tick(&peering->gossip, effects);
    gossip_tick(&peering->gossip, effects);
    note_peers(peering);
}

void peering_on_stop(struct peering *peering, struct effects *effects, bool is_removed)
{
    begin(peering, effects);
    tell_primaries(peering);
    sync_table_flush(&peering->gossip, effects);
    gossip_part(&peering->gossip, effects, is_removed);
}

// The hello message has no field for the release.
static void announce_release(struct peering *peering, uint64_t peer)
{
    const struct cluster_map *map = &peering->agreement->map;
    struct message message = {.kind = MESSAGE_PEER_RELEASE,
                              .peer_release = {slice_of_text(peering->release)}};
    if (cluster_map_node_of_store(map, peer) != NULL)
        pace_send(&peering->gossip, peering->effects, peer, &message);
}

void peering_on_message(struct peering *peering, struct effects *effects, uint64_t peer,
                        const struct message *message)
{
    begin(peering, effects);
    tell_primaries(peering);
    if (message->kind == MESSAGE_PEER_HELLO && peering->roams)
        announce_release(peering, peer);
    if (message->kind == MESSAGE_PEER_RELEASE)
        sync_table_note_release(&peering->gossip, peer, message->peer_release.release);
    else if (message->kind == MESSAGE_SYNC_RECORDS)
        (void)sync_table_merge(&peering->gossip, message->sync_records.records, false);
    else
        gossip_on_message(&peering->gossip, effects, peer, message);
    drop_deleted_channels(peering);
}

void peering_on_beacon(struct peering *peering, struct effects *effects, uint64_t store_id,
                       struct slice address)
{
    hello_on_beacon(&peering->gossip, effects, store_id, address);
}

void peering_on_durable(struct peering *peering, struct effects *effects, uint64_t token)
{
    begin(peering, effects);
    tell_primaries(peering);
    gossip_on_durable(&peering->gossip, effects, token);
}

void peering_call(const struct node_parts *parts, const struct node_event *event)
{
    struct peering *peering = parts->peering;
    struct effects *effects = parts->effects;
    begin(peering, effects);
    tell_primaries(peering);
    pace_begin_step(&peering->gossip, effects);
    event->call(event->context, parts);
    effects_wake(effects, peering->gossip.wake_us);
}

void peering_set_guest_link(struct peering *peering, bool is_up)
{
    if (is_up)
        peering->guest_offline_us = 0;
    else if (peering->guest_offline_us == 0)
        peering->guest_offline_us = peering->now_us;
}

uint64_t peering_guest_cut_off_us(const struct peering *peering)
{
    return peering->guest_offline_us == 0 ? 0 : peering->now_us - peering->guest_offline_us + 1;
}

// --- requests

static void answer(struct effects *effects, uint64_t handle, enum err error)
{
    effects_reply(effects, handle, &(struct reply){.error = error});
}

// Returns the space id of this node's replica, or 0 if there is none.
static uint64_t kept_id_of(const struct peering *peering, uint32_t keyspace, struct slice channel)
{
    const struct replica *replica = replica_find_named(&peering->gossip, keyspace, channel);
    return replica != NULL ? replica->space.id : 0;
}

// A member keeps everything.
static enum err unsubscribe(struct peering *peering, const struct optimistic_keyspace *optimistic,
                            struct slice channel)
{
    if (!peering->roams)
        return ERR_ILLEGAL;
    enum err error = gossip_leave(&peering->gossip, kept_id_of(peering, optimistic->id, channel));
    if (error != ERR_OK)
        return error;
    note(peering, optimistic->id, channel, SUBSCRIPTION_LEAVING);
    const struct replica *control = control_find(&peering->gossip, channel);
    if (control != NULL && strcmp(optimistic->name, KEYSPACE_ANNOTATIONS) == 0) {
        gossip_leave_on(&peering->gossip, control->space.id);
        note(peering, control->keyspace, channel, SUBSCRIPTION_LEAVING);
    }
    return ERR_OK;
}

// A guest can only unsubscribe from a deleted keyspace, whose writes no member will take.
static enum err change_on_guest(struct peering *peering, const struct request *request)
{
    enum err error = guest_request_check(&peering->gossip, peering->guest_device, request);
    if (error == ERR_OK && request->kind == REQUEST_UNSUBSCRIBE) {
        gossip_leave_on(&peering->gossip, kept_id_of(peering, request->keyspace, request->channel));
        peering_allow_removal(peering, request->keyspace);
    }
    return error;
}

// What the request asks of what is kept here.
static enum err change_kept(struct peering *peering, const struct optimistic_keyspace *optimistic,
                            const struct request *request)
{
    bool is_channel = request->channel.length > 0;
    if (is_channel != optimistic->is_family ||
        (is_channel && !keyspace_name_is_valid(request->channel)))
        return ERR_INVALID;
    if (peering->guest_person != 0)
        return change_on_guest(peering, request);
    if (request->kind == REQUEST_UNSUBSCRIBE)
        return unsubscribe(peering, optimistic, request->channel);
    bool writes = request->kind == REQUEST_PUT ||
                  (request->kind == REQUEST_IMPORT && request->bundle.restores);
    if (request->kind == REQUEST_SUBSCRIBE || (is_channel && writes))
        return peering_keep_channel(peering, optimistic, request->channel, 0);
    return ERR_OK;
}

bool peering_request(struct peering *peering, struct effects *effects, uint64_t handle,
                     const struct request *request)
{
    const struct optimistic_keyspace *optimistic =
        cluster_map_optimistic(&peering->agreement->map, request->keyspace);
    if (request->kind == REQUEST_KEEP || request->kind == REQUEST_KEPT) {
        answers_own(&peering->gossip, effects, handle, request);
        return true;
    }
    if (request->kind == REQUEST_CHANGE || optimistic == NULL)
        return false;
    begin(peering, effects);
    tell_primaries(peering);
    enum err error = change_kept(peering, optimistic, request);
    if (error != ERR_OK)
        answer(effects, handle, error);
    else if (request->kind == REQUEST_SUBSCRIBE || request->kind == REQUEST_UNSUBSCRIBE)
        deferred_reply(&peering->gossip, effects, handle, &(struct reply){.error = ERR_OK});
    else
        gossip_request(&peering->gossip, effects, handle,
                       kept_id_of(peering, request->keyspace, request->channel), request);
    drop_deleted_channels(peering);
    effects_wake(effects, peering->gossip.wake_us);
    return true;
}
