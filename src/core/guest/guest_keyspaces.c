#include "core/guest/guest_keyspaces.h"

#include "base/check.h"
#include "core/gossip/keyspace_grant.h"
#include "core/guest/guest_dots.h"
#include "core/space/checkpoint.h"
#include "model/database.h"

#include <stdlib.h>

enum { SETTINGS_BYTES_MAX = 1024 };

static void add_keyspace(struct cluster_map *map, const struct optimistic_keyspace *keyspace)
{
    if (map->optimistic_count == OPTIMISTIC_MAX)
        return;
    map->optimistic[map->optimistic_count++] = *keyspace;
    if (keyspace->id >= map->next_keyspace_id)
        map->next_keyspace_id = keyspace->id + 1;
    database_derive_numbers(map);
}

void guest_keyspaces_carry_over(struct cluster_map *view, const struct cluster_map *own)
{
    for (unsigned i = 0; i < own->optimistic_count; i++) {
        struct optimistic_keyspace keyspace = own->optimistic[i];
        if (cluster_map_node(view, keyspace.primary) == NULL)
            keyspace.primary = NODE_NONE;
        if (!keyspace.is_family)
            add_keyspace(view, &keyspace);
    }
}

// Replaces the keyspace with this ID in the device's map. `replacement` may be NULL.
static bool amend_map(const struct node_parts *node, uint32_t id,
                      const struct optimistic_keyspace *replacement)
{
    const struct cluster_map *own = &node->agreement->map;
    struct cluster_map *map = memory_zeroed(1, sizeof *map);
    cluster_map_copy(map, own);
    map->optimistic_count = 0;
    for (unsigned i = 0; i < own->optimistic_count; i++)
        if (own->optimistic[i].id != id)
            map->optimistic[map->optimistic_count++] = own->optimistic[i];
    if (replacement != NULL)
        add_keyspace(map, replacement);
    bool is_valid = cluster_map_check(map) == ERR_OK;
    if (is_valid) {
        // Unlike agreement_learn, this accepts a map of the same epoch.
        agreement_switch_cluster(node->agreement, node->effects, map);
        peering_on_amended_map(node->peering, node->effects);
    }
    cluster_map_release(map);
    free(map);
    return is_valid;
}

static void set_state(const struct node_parts *node, uint32_t keyspace,
                      enum subscription_state state)
{
    subscription_note(&node->peering->gossip.overlay, node->effects,
                      &(struct subscription){.keyspace = keyspace, .state = state});
}

static bool have_same_settings(const struct optimistic_keyspace *a,
                               const struct optimistic_keyspace *b)
{
    struct buf first, second;
    buf_init(&first, SETTINGS_BYTES_MAX);
    buf_init(&second, SETTINGS_BYTES_MAX);
    optimistic_keyspace_encode(&first, a);
    optimistic_keyspace_encode(&second, b);
    bool are_equal = slice_equal(buf_slice(&first), buf_slice(&second));
    buf_release(&first);
    buf_release(&second);
    return are_equal;
}

static enum subscription_state state_of(const struct node_parts *node, uint32_t keyspace)
{
    return subscription_state_of(&node->peering->gossip.overlay, keyspace, slice_of(NULL, 0));
}

// Renames the copy of a deleted keyspace to NAME.deleted-ID.
static bool free_name(const struct node_parts *node, struct optimistic_keyspace deleted)
{
    enum { KEPT_BYTES = KEYSPACE_NAME_BYTES_MAX - sizeof ".deleted-4294967295" + 1 };
    enum subscription_state state = state_of(node, deleted.id);
    struct buf name;
    if (state == SUBSCRIPTION_HELD || subscription_is_incomplete(state))
        return false;
    buf_init(&name, 2 * sizeof deleted.name);
    buf_append_format(&name, "%.*s.deleted-%u", (int)KEPT_BYTES, deleted.name, deleted.id);
    memset(deleted.name, 0, sizeof deleted.name);
    memcpy(deleted.name, name.bytes, name.length);
    buf_release(&name);
    return amend_map(node, deleted.id, &deleted);
}

bool guest_keyspaces_adopt(const struct node_parts *node,
                           const struct optimistic_keyspace *keyspace)
{
    const struct optimistic_keyspace *held =
        cluster_map_optimistic_named(&node->agreement->map, slice_of_text(keyspace->name));
    bool is_current = held != NULL && have_same_settings(held, keyspace);
    if (held != NULL && held->id != keyspace->id && !free_name(node, *held))
        return false;
    // A rollback can undo a deletion.
    if (state_of(node, keyspace->id) == SUBSCRIPTION_GONE) {
        set_state(node, keyspace->id, SUBSCRIPTION_NONE);
        is_current = false;
    }
    if (!is_current && !amend_map(node, keyspace->id, keyspace))
        return false;
    if (state_of(node, keyspace->id) == SUBSCRIPTION_DELETED)
        set_state(node, keyspace->id, SUBSCRIPTION_HELD);
    return true;
}

bool guest_keyspaces_keep_deleted(const struct node_parts *node, const struct replica *replica)
{
    struct knowledge own = {0};
    if (replica == NULL)
        return false;
    guest_dots_of_person(&replica->space.known, replica->space.setting.person, &own);
    bool has_unconfirmed =
        replica->space.queue.writes.count > 0 || !knowledge_contains(&replica->space.stable, &own);
    knowledge_release(&own);
    if (has_unconfirmed)
        set_state(node, replica->keyspace, SUBSCRIPTION_DELETED);
    return has_unconfirmed;
}

// Before its first checkpoint, a replica shows none of the decisions that await one (rule R42).
void guest_keyspaces_finish_download(const struct node_parts *node, const struct replica *replica,
                                     bool lacks_decisions)
{
    if (guest_request_copy_state(&node->peering->gossip, replica) == SUBSCRIPTION_DOWNLOADING &&
        !checkpoint_is_awaited(&replica->space))
        set_state(node, replica->keyspace,
                  lacks_decisions ? SUBSCRIPTION_PAUSED : SUBSCRIPTION_HELD);
}

void guest_keyspaces_resume(const struct node_parts *node, const struct replica *replica)
{
    if (guest_request_copy_state(&node->peering->gossip, replica) == SUBSCRIPTION_PAUSED &&
        !checkpoint_is_awaited(&replica->space))
        set_state(node, replica->keyspace, SUBSCRIPTION_HELD);
}

bool guest_keyspaces_is_paused(const struct cluster_map *map, const struct replica *replica)
{
    const struct optimistic_keyspace *keyspace =
        replica != NULL ? cluster_map_optimistic(map, replica->keyspace) : NULL;
    return keyspace != NULL && keyspace->is_paused;
}

void guest_keyspaces_remove(const struct node_parts *node, uint32_t keyspace)
{
    peering_allow_removal(node->peering, keyspace);
    (void)amend_map(node, keyspace, NULL);
}

const struct replica *guest_keyspaces_granted_by(const struct gossip *gossip,
                                                 const struct replica *control)
{
    return replica_find_named(gossip, keyspace_grant_id(slice_of_text(control->channel)),
                              slice_of(NULL, 0));
}

const char *guest_keyspaces_name(const struct cluster_map *map, const struct replica *replica)
{
    const struct optimistic_keyspace *keyspace =
        replica_is_keyspace(replica) ? cluster_map_optimistic(map, replica->keyspace)
                                     : keyspace_grant_find(map, slice_of_text(replica->channel));
    return keyspace != NULL ? keyspace->name : replica->channel;
}
