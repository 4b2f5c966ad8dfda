#include "core/guest/guest_access.h"

#include "base/rule.h"

_Static_assert(GUEST_AUTHOR_BYTES == CONTROL_AUTHOR_BYTES, "certificates name control's authors");

// Returns whether the grant belongs to the person that the peer's certificate names. The grant was
// found by device ID, which has only 64 bits and is too short to prove identity on its own.
static bool is_of_peer(const struct control_access *grant, const struct guest_identity *peer)
{
    return grant->number != 0 && memcmp(grant->author, peer->author, sizeof peer->author) == 0;
}

struct guest_access guest_access_of(const struct guest_local *local,
                                    const struct guest_identity *peer, uint64_t space)
{
    const struct guest_access denied = {.replica = NULL};
    const struct optimistic_keyspace *notes = guest_local_family(local, false);
    struct replica *replica = replica_find(local->gossip, space);
    if (replica == NULL || notes == NULL || replica->space.forgetting)
        return denied;
    struct guest_access access = {.replica = replica,
                                  .is_control = replica->space.setting.has_owner,
                                  .is_member = peer->role == GUEST_ROLE_MEMBER};
    if (!access.is_control && !replica_is_keyspace(replica) && replica->keyspace != notes->id)
        return denied;
    if (access.is_member)
        return access;
    // The operations of a keyspace are not signed, so only members pass them on (rule R44).
    if (!guest_local_is_member(local) &&
        (replica_is_keyspace(replica) || keyspace_grant_is(replica->channel)))
        return denied;
    struct replica *control = keyspace_grant_control(local->gossip, replica);
    access.grant = control_access_of_device(control, peer->device);
    bool is_granted = peer->role == GUEST_ROLE_GUEST && is_of_peer(&access.grant, peer) &&
                      (access.grant.role != CHANNEL_ROLE_NONE || !RULE(GUEST_REVOCATION));
    return is_granted || !RULE(GUEST_GRANT) ? access : denied;
}

struct replica *guest_access_next_control(const struct guest_local *local,
                                          const struct replica *previous)
{
    const struct list *replicas = &local->gossip->replicas;
    for (struct list *at = previous != NULL ? previous->link.next : replicas->next; at != replicas;
         at = at->next) {
        struct replica *replica = LIST_ITEM(at, struct replica, link);
        if (replica->space.setting.has_owner && !replica->leaving &&
            strcmp(replica->channel, CONTROL_CATALOG) != 0)
            return replica;
    }
    return NULL;
}

bool guest_access_is_partner(struct replica *control, uint64_t device)
{
    return !keyspace_grant_is(control->channel) &&
           control_access_of_device(control, device).role != CHANNEL_ROLE_NONE;
}

struct live_versions {
    struct space_item items[VERSIONS_LIVE_MAX];
    uint32_t count;
};

static bool collect_version(void *context, const struct space_version *version)
{
    struct live_versions *live = context;
    live->items[live->count++] =
        (struct space_item){.dot = version->dot, .id_head = sha256_head(&version->id)};
    return live->count < VERSIONS_LIVE_MAX;
}

static void append_record(struct buf *out, struct space *space, enum control_kind kind,
                          struct slice subject)
{
    struct live_versions live = {.count = 0};
    struct buf key;
    buf_init(&key, CONTROL_KEY_BYTES_MAX);
    control_key_encode(&key, &space->setting.owner, kind, subject);
    enum err error = space_read(space, buf_slice(&key), SPACE_LATEST, collect_version, &live);
    for (uint32_t i = 0; i < live.count && error == ERR_OK; i++) {
        struct operation operation;
        enum operation_form form;
        error = space_find(space, live.items[i].dot, live.items[i].id_head, &operation, &form);
        if (error == ERR_OK)
            operation_encode(out, &operation, form);
    }
    buf_release(&key);
}

void guest_access_append_records(struct buf *out, struct replica *control,
                                 const struct guest_identity *peer)
{
    const struct control_record device = control_record_of_device(peer->device);
    struct control_access grant = control_access_of_device(control, peer->device);
    struct slice author = slice_of(peer->author, sizeof peer->author);
    if (!is_of_peer(&grant, peer))
        return;
    append_record(out, &control->space, CONTROL_DEVICE, control_record_subject(&device));
    append_record(out, &control->space, CONTROL_GRANT, author);
    append_record(out, &control->space, CONTROL_BAN, author);
}
