// GET /v1/devices: one entry for each keyspace of an invited device or a roaming peer.
//
// The devices come from the keyspaces' control channels, so they are listed even if they have never
// synchronized. The roaming peers and all progress come from core/gossip/sync_table.h.
#include "base/text.h"
#include "core/gossip/keyspace_grant.h"
#include "core/gossip/sync_table.h"
#include "front/http/server/handlers.h"
#include "front/http/server/node_json.h"
#include "front/http/server/target.h"
#include "json/members.h"

#include <inttypes.h>

enum { PAGE_KEYS = 256 };

struct listing {
    const struct cluster_map *map;
    const struct gossip *gossip;
    json_t *entries;
};

static void put_progress(json_t *entry, const struct sync_record *record, const struct space *space)
{
    uint64_t known = knowledge_dots(&space->known);
    members_put(entry, "last_synced", members_new_time(record->time_ms));
    members_put_number(entry, "unsent", record->unsent);
    members_put_number(entry, "behind", known > record->received ? known - record->received : 0);
}

// Returns the new entry, which the listing owns.
static json_t *add_entry(struct listing *listing, uint64_t peer, const struct replica *replica,
                         const char *access)
{
    const struct sync_record *release = sync_table_find(listing->gossip, peer, 0);
    const struct sync_record *progress = sync_table_find(listing->gossip, peer, replica->space.id);
    json_t *entry = json_object();
    members_put(entry, "id", json_sprintf("%016" PRIx64, peer));
    members_put(entry, "keyspace",
                json_sprintf("%s%s%s",
                             cluster_map_optimistic(listing->map, replica->keyspace)->name,
                             replica_is_keyspace(replica) ? "" : "/", replica->channel));
    members_put(entry, "access", json_string(access));
    if (release != NULL)
        members_put(entry, "release", json_string(release->release));
    if (progress != NULL)
        put_progress(entry, progress, &replica->space);
    members_append(listing->entries, entry);
    return entry;
}

static void add_device(struct listing *listing, const struct replica *replica,
                       struct replica *control, struct cursor subject)
{
    uint64_t device = cursor_u64_be(&subject);
    struct control_access access = control_access_of_device(control, device);
    struct slice author = slice_of(access.author, sizeof access.author);
    struct control_record name;
    struct buf person;
    json_t *entry =
        add_entry(listing, device, replica,
                  access.role == CHANNEL_ROLE_NONE ? "revoked" : channel_role_name(access.role));
    if (control_read(control, CONTROL_NAME, author, &name))
        members_put(entry, "name", json_string(name.name));
    buf_init(&person, 2 * author.length);
    text_append_hex(&person, author);
    members_put(entry, "person", members_new_string("", buf_slice(&person)));
    buf_release(&person);
}

static enum err add_devices(struct listing *listing, uint32_t keyspace)
{
    const struct replica *replica =
        replica_find_named(listing->gossip, keyspace, slice_of(NULL, 0));
    struct replica *control =
        replica != NULL ? keyspace_grant_control(listing->gossip, replica) : NULL;
    struct list_cursor cursor = {0};
    struct list_entry entry;
    uint8_t last[KEY_BYTES_MAX];
    struct buf page;
    enum err error = ERR_OK;
    buf_init(&page, (size_t)PAGE_KEYS * 2 * KEY_BYTES_MAX);
    while (control != NULL && cursor.slot < SLOTS && error == ERR_OK) {
        buf_clear(&page);
        error = space_list(&control->space, slice_of(NULL, 0), &cursor, PAGE_KEYS, &page);
        if (cursor.key.length > 0)
            cursor.key.bytes = memmove(last, cursor.key.bytes, cursor.key.length);
        for (struct cursor in = cursor_of(buf_slice(&page)); list_entry_next(&in, &entry);)
            if (control_key_kind(entry.key) == CONTROL_DEVICE)
                add_device(listing, replica, control, cursor_of(control_key_subject(entry.key)));
    }
    buf_release(&page);
    return error;
}

static void add_roaming_peer(struct listing *listing, const struct sync_record *record)
{
    const struct replica *replica = replica_find(listing->gossip, record->space);
    const struct peer *peer = peers_find(&listing->gossip->peers, record->peer);
    if (replica == NULL || cluster_map_node_of_store(listing->map, record->peer) != NULL)
        return;
    json_t *entry = add_entry(listing, record->peer, replica, "roaming");
    if (peer != NULL && peer->address[0] != '\0')
        members_put(entry, "name", address_to_json(peer->address));
}

void handle_devices(struct exchange *exchange)
{
    const struct cluster_map *map = target_map(exchange);
    const struct gossip *gossip = map != NULL ? target_epidemic(exchange) : NULL;
    if (gossip == NULL)
        return;
    struct listing listing = {.map = map, .gossip = gossip, .entries = json_array()};
    enum err error = host_status(exchange->front->host).roams ? ERR_ROAMING : ERR_OK;
    for (unsigned i = 0; i < map->optimistic_count && error == ERR_OK; i++)
        error = add_devices(&listing, map->optimistic[i].id);
    if (error != ERR_OK) {
        json_decref(listing.entries);
        exchange_fail_reply(exchange, &(struct reply){.error = error});
        return;
    }
    for (const struct sync_record *record = NULL;
         (record = sync_table_next(gossip, record)) != NULL;)
        if (!record->is_device)
            add_roaming_peer(&listing, record);
    json_t *answer = exchange_success();
    members_put(answer, "devices", listing.entries);
    exchange_answer(exchange, 200, answer);
}
