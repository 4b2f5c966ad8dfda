#include "cli/backup/cut.h"

#include "base/base64.h"
#include "base/check.h"
#include "cli/util/interrupt.h"
#include "cli/session/node_clients.h"
#include "model/slot.h"

#include <inttypes.h>
#include <stdlib.h>

enum { PATH_BYTES = 96, SLOT_BYTES = SLOTS / 8, SNAPSHOT_ID_BYTES = 32, TRIES = 8, PAUSE_MS = 250 };

struct slots {
    uint8_t bits[SLOT_BYTES];
};

// The part of the snapshot that one node provides.
struct share {
    struct client client; // connects only to the node that provides this share
    char snapshot[SNAPSHOT_ID_BYTES];
    uint64_t node;
    uint32_t *ids;       // the id of each keyspace
    struct slots *slots; // per keyspace: the slots to read from this node
};

struct cut {
    struct session *session;
    const char *const *names;
    size_t count;
    struct share shares[NODES_MAX];
    size_t share_count;
    struct slots *covered; // per keyspace: the slots already assigned to a node
    bool is_aligned;       // the shares must show the same moment
};

static bool has_slot(const struct slots *slots, unsigned slot)
{
    return (slots->bits[slot / 8] >> slot % 8 & 1) != 0;
}

static uint64_t count_slots(const struct slots *slots)
{
    uint64_t count = 0;
    for (unsigned slot = 0; slot < SLOTS; slot++)
        count += has_slot(slots, slot);
    return count;
}

// --- one node's part of the snapshot

static json_t *snapshot_request(const struct cut *cut)
{
    json_t *body = json_object();
    json_t *names = json_array();
    json_t *without = json_array();
    for (size_t i = 0; i < cut->count; i++)
        json_array_append_new(names, json_string(cut->names[i]));
    for (size_t i = 0; i < cut->share_count; i++)
        json_array_append_new(without, json_integer((json_int_t)cut->shares[i].node));
    json_object_set_new(body, "keyspaces", names);
    json_object_set_new(body, "without", without);
    return body;
}

// Parses the node's reply to a snapshot request. Assigns to `share` the hash slots that the node
// offers and that are not yet assigned to another node.
static enum err read_slots(struct cut *cut, struct share *share, const json_t *answer,
                           struct errmsg *detail)
{
    const json_t *keyspaces = json_object_get(answer, "keyspaces");
    const char *id = json_string_value(json_object_get(answer, "snapshot"));
    if (id == NULL || strlen(id) >= sizeof share->snapshot ||
        json_array_size(keyspaces) != cut->count)
        return errmsg_set(detail, ERR_CORRUPT, "the server's response contains no snapshot");
    memcpy(share->snapshot, id, strlen(id) + 1);
    share->node = (uint64_t)json_integer_value(json_object_get(answer, "node"));
    for (size_t i = 0; i < cut->count; i++) {
        const json_t *keyspace = json_array_get(keyspaces, i);
        const char *text = json_string_value(json_object_get(keyspace, "slots"));
        struct buf bits;
        buf_init(&bits, SLOT_BYTES);
        enum err error = text == NULL ? ERR_INVALID : base64_read(&bits, slice_of_text(text));
        bool good = error == ERR_OK && bits.length == SLOT_BYTES;
        share->ids[i] = (uint32_t)json_integer_value(json_object_get(keyspace, "id"));
        for (size_t at = 0; good && at < SLOT_BYTES; at++) {
            share->slots[i].bits[at] = bits.bytes[at] & (uint8_t)~cut->covered[i].bits[at];
            cut->covered[i].bits[at] |= bits.bytes[at];
        }
        buf_release(&bits);
        if (!good)
            return errmsg_set(detail, ERR_CORRUPT, "the server's response contains no slot map");
    }
    return ERR_OK;
}

static void end_share(struct share *share)
{
    char path[PATH_BYTES];
    struct errmsg ignored;
    snprintf(path, sizeof path, "/v1/snapshots/%s", share->snapshot);
    // If this DELETE request fails, the snapshot times out on the node.
    if (share->snapshot[0] != '\0' &&
        client_ask_json(&share->client, METHOD_DELETE, path, NULL, NULL, &ignored) != ERR_OK)
        share->snapshot[0] = '\0';
    client_release(&share->client);
    free(share->ids);
    free(share->slots);
}

// Starts a snapshot on a node. Takes ownership of `client`, also on error.
static enum err add_share(struct cut *cut, struct client *client, struct errmsg *detail)
{
    struct share *share = &cut->shares[cut->share_count];
    json_t *body = snapshot_request(cut);
    json_t *answer = NULL;
    *share = (struct share){.client = *client,
                            .ids = memory_zeroed(cut->count + 1, sizeof *share->ids),
                            .slots = memory_zeroed(cut->count + 1, sizeof *share->slots)};
    enum err error =
        client_ask_json(&share->client, METHOD_POST, "/v1/snapshots", body, &answer, detail);
    if (error == ERR_OK) {
        cut->share_count++;
        error = read_slots(cut, share, answer, detail);
    } else {
        end_share(share);
    }
    json_decref(body);
    json_decref(answer);
    return error;
}

static bool is_complete(const struct cut *cut)
{
    for (size_t i = 0; i < cut->count; i++)
        if (count_slots(&cut->covered[i]) < SLOTS)
            return false;
    return true;
}

static void drop_shares(struct cut *cut)
{
    for (size_t i = 0; i < cut->share_count; i++)
        end_share(&cut->shares[i]);
    cut->share_count = 0;
    memset(cut->covered, 0, (cut->count + 1) * sizeof *cut->covered);
}

// --- simultaneous snapshots on several nodes

static enum err pause_writes(struct node_clients *members, struct errmsg *detail)
{
    enum err error = members->all
                         ? ERR_OK
                         : errmsg_set(detail, ERR_UNAVAILABLE, "a node has no valid HTTP address");
    for (size_t i = 0; i < members->count && error == ERR_OK; i++)
        error = client_ask_json(&members->clients[i], METHOD_POST, "/v1/hold", NULL, NULL, detail);
    return error;
}

// Resumes the writes that were paused for the snapshot. Returns true if every node stayed paused
// until now.
static bool resume_writes(struct node_clients *members)
{
    bool lasted = true;
    for (size_t i = 0; i < members->count; i++) {
        struct errmsg ignored;
        json_t *answer = NULL;
        lasted &= client_ask_json(&members->clients[i], METHOD_DELETE, "/v1/hold", NULL, &answer,
                                  &ignored) == ERR_OK &&
                  json_is_true(json_object_get(answer, "lasted"));
        json_decref(answer);
    }
    return lasted;
}

static enum err add_shares(struct cut *cut, struct node_clients *members, struct errmsg *detail)
{
    enum err last = ERR_OK;
    for (size_t i = 0; i < members->count && !is_complete(cut); i++) {
        struct client client;
        const struct target *target = &members->clients[i].target;
        enum err error = node_client_open(cut->session, target->endpoints[0], &client, detail);
        if (error == ERR_OK)
            error = add_share(cut, &client, detail);
        if (error != ERR_OK)
            last = error;
    }
    if (is_complete(cut))
        return ERR_OK;
    return last != ERR_OK ? last
                          : errmsg_set(detail, ERR_UNAVAILABLE,
                                       "cannot take a snapshot: some slots have no reachable "
                                       "in-sync replica; see 'brusio nodes'");
}

static size_t count_used_shares(const struct cut *cut)
{
    size_t used = 0;
    for (size_t i = 0; i < cut->share_count; i++) {
        bool is_used = false;
        for (size_t j = 0; j < cut->count && !is_used; j++)
            is_used = count_slots(&cut->shares[i].slots[j]) > 0;
        used += is_used;
    }
    return used;
}

static enum err add_aligned_shares(struct cut *cut, struct node_clients *members,
                                   struct errmsg *detail)
{
    struct errmsg why = {"a node did not stay paused until all snapshots had begun"};
    enum err pause_error = pause_writes(members, &why);
    enum err error = add_shares(cut, members, detail);
    bool is_aligned = resume_writes(members) && pause_error == ERR_OK;
    if (error != ERR_OK || is_aligned || count_used_shares(cut) == 1)
        return error;
    return errmsg_set(detail, ERR_UNAVAILABLE,
                      "cannot take the snapshots of several nodes at one moment: %.300s; this "
                      "command must reach the HTTP address of every running node in 'brusio nodes'",
                      why.text);
}

static enum err try_all(struct cut *cut, struct errmsg *detail)
{
    struct node_clients *members;
    enum err error = node_clients_open(cut->session, &members, detail);
    if (error != ERR_OK)
        return error;
    error = cut->is_aligned ? add_aligned_shares(cut, members, detail)
                            : add_shares(cut, members, detail);
    node_clients_close(members);
    return error;
}

// --- the whole snapshot

// Starts a snapshot on the client's current node only. One node is enough if it stores every hash
// slot.
static enum err try_one(struct cut *cut, struct errmsg *detail)
{
    const struct client *asked = &cut->session->client;
    struct client client;
    enum err error =
        node_client_open(cut->session, asked->target.endpoints[asked->current], &client, detail);
    return error == ERR_OK ? add_share(cut, &client, detail) : error;
}

static enum err begin_cut(struct session *session, const char *const *names, size_t count,
                          bool is_aligned, struct cut **out, struct errmsg *detail)
{
    struct cut *cut = memory_zeroed(1, sizeof *cut);
    cut->session = session;
    cut->names = names;
    cut->count = count;
    cut->is_aligned = is_aligned;
    cut->covered = memory_zeroed(count + 1, sizeof *cut->covered);
    enum err error = count == 0 ? ERR_OK : try_one(cut, detail);
    for (unsigned i = 0; i < TRIES && !interrupt_seen(); i++) {
        bool is_rejected = error == ERR_DENIED || error == ERR_FORBIDDEN || error == ERR_INVALID;
        if ((error == ERR_OK && is_complete(cut)) || is_rejected)
            break;
        if (i > 1)
            interrupt_sleep(PAUSE_MS);
        drop_shares(cut);
        error = try_all(cut, detail);
    }
    if (error == ERR_OK && !is_complete(cut))
        error = errmsg_set(detail, ERR_TIMEOUT, "interrupted");
    if (error != ERR_OK) {
        cut_end(cut);
        return error;
    }
    *out = cut;
    return ERR_OK;
}

enum err cut_begin(struct session *session, const char *const *names, size_t count,
                   struct cut **out, struct errmsg *detail)
{
    return begin_cut(session, names, count, true, out, detail);
}

enum err cut_begin_unaligned(struct session *session, const char *const *names, size_t count,
                             struct cut **out, struct errmsg *detail)
{
    return begin_cut(session, names, count, false, out, detail);
}

void cut_end(struct cut *cut)
{
    drop_shares(cut);
    free(cut->covered);
    free(cut);
}

// --- reading

struct reading {
    const struct cut *cut;
    const struct share *share;
    cut_visit *visit;
    void *context;
    uint64_t left; // slots not yet read from this node and the remaining nodes
    size_t keyspace;
    unsigned slot; // the slot of the previous entry
};

// Visits an entry unless its hash slot is read from another node. Entries arrive ordered by
// keyspace and slot, so a change of either means that one slot is finished.
static enum err take_entry(struct reading *reading, const struct snapshot_entry *entry,
                           struct errmsg *detail)
{
    const struct share *share = reading->share;
    unsigned slot = slot_of_key(entry->key);
    size_t i = 0;
    while (i < reading->cut->count && share->ids[i] != entry->keyspace)
        i++;
    if (i == reading->cut->count)
        return errmsg_set(detail, ERR_CORRUPT, "the server sent a keyspace that was not requested");
    if (!has_slot(&share->slots[i], slot))
        return ERR_OK;
    if (i != reading->keyspace || slot != reading->slot)
        reading->left -= reading->left > 0;
    reading->keyspace = i;
    reading->slot = slot;
    return reading->visit(reading->context, i, entry, reading->left, detail);
}

static enum err take_page(struct reading *reading, struct slice page, bool *is_last,
                          struct errmsg *detail)
{
    struct cursor in = cursor_of(page);
    struct snapshot_entry entry;
    enum err error = ERR_OK;
    *is_last = cursor_u8(&in) == 1;
    while (error == ERR_OK && snapshot_entry_next(&in, &entry))
        error = take_entry(reading, &entry, detail);
    if (error == ERR_OK && in.failed)
        error = errmsg_set(detail, ERR_CORRUPT, "the server sent a damaged snapshot page");
    return error;
}

static enum err read_share(struct reading *reading, struct share *share, struct errmsg *detail)
{
    enum err error = ERR_OK;
    bool is_last = false;
    reading->share = share;
    for (uint64_t page = 1; !is_last && error == ERR_OK; page++) {
        char path[PATH_BYTES];
        struct answer answer;
        struct request request = {.method = METHOD_GET, .path = path};
        snprintf(path, sizeof path, "/v1/snapshots/%s?page=%" PRIu64, share->snapshot, page);
        answer_init(&answer);
        error = interrupt_seen() ? errmsg_set(detail, ERR_TIMEOUT, "interrupted")
                                 : client_ask(&share->client, &request, &answer, detail);
        if (error == ERR_OK)
            error = take_page(reading, buf_slice(&answer.body), &is_last, detail);
        answer_release(&answer);
    }
    return error;
}

enum err cut_read(struct cut *cut, cut_visit *visit, void *context, struct errmsg *detail)
{
    struct reading reading = {.cut = cut, .visit = visit, .context = context, .slot = SLOTS};
    enum err error = ERR_OK;
    uint64_t unread = cut->count * SLOTS;
    for (size_t i = 0; i < cut->share_count && error == ERR_OK; i++) {
        reading.left = unread;
        for (size_t j = 0; j < cut->count; j++)
            unread -= count_slots(&cut->shares[i].slots[j]);
        error = read_share(&reading, &cut->shares[i], detail);
    }
    return error;
}
