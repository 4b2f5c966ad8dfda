#include "core/guest/guest_view.h"

#include "base/check.h"
#include "base/hash.h"

#include <stdlib.h>

// An encoded view (a guest's part of the cluster map) consists of this text, the encoded map, and a
// signature over both.
static const char domain[] = "brusio guest view 1";

// The cluster version whose map encoding the guest peers of all releases can read.
enum { VIEW_LEVEL = 12 };

// That encoding has no lineage, so the upper bits of the generation carry the time of the restore.
enum { GENERATION_BITS = 16 };

bool guest_view_is_same_cluster(const struct cluster_map *a, const struct cluster_map *b)
{
    return cluster_id_equal(a->cluster, b->cluster) &&
           a->generation >> GENERATION_BITS == b->generation >> GENERATION_BITS;
}

static void copy_family(struct cluster_map *view, const struct optimistic_keyspace *family)
{
    view->optimistic[view->optimistic_count++] = *family;
    if (family->id >= view->next_keyspace_id)
        view->next_keyspace_id = family->id + 1;
}

// Copies the fields of `map` that guests may see into the empty map `view`. Fields are copied one
// by one, so that a field added later stays private by default. The cluster version (`level`) is
// set to a constant, so that a guest can read the view of a cluster that runs a newer release.
static void copy_public_fields(struct cluster_map *view, const struct cluster_map *map,
                               const struct guest_addresses *addresses)
{
    view->cluster = cluster_map_root(map);
    view->generation = (map->lineage.restored_ms << GENERATION_BITS) + map->generation;
    view->epoch = map->epoch;
    view->voters = node_bit(map->nodes[0].id);
    view->lease_ms = LEASE_MS_DEFAULT;
    view->level = VIEW_LEVEL;
    view->node_count = map->node_count;
    for (unsigned i = 0; i < map->node_count; i++) {
        const struct map_node *member = &map->nodes[i];
        struct map_node *node = &view->nodes[i];
        *node = (struct map_node){
            .id = member->id, .state = NODE_UP, .store_id = member->id, .level = VIEW_LEVEL};
        memcpy(node->key, member->key, sizeof node->key);
        memcpy(node->peer_address, addresses->of[member->id], sizeof node->peer_address);
    }
    for (unsigned i = 0; i < map->optimistic_count; i++) {
        const struct optimistic_keyspace *family = &map->optimistic[i];
        if (family->has_owner || strcmp(family->name, KEYSPACE_ANNOTATIONS) == 0)
            copy_family(view, family);
    }
}

enum err guest_view_encode(struct buf *out, const struct cluster_map *map,
                           const struct guest_addresses *addresses,
                           const struct signing_secret *authority)
{
    struct cluster_map *view = memory_zeroed(1, sizeof *view);
    size_t start = out->length;
    copy_public_fields(view, map, addresses);
    bool is_complete = view->optimistic_count == 2;
    if (is_complete) {
        buf_append_slice(out, slice_of_text(domain));
        cluster_map_encode(out, view);
        struct signature signature =
            signing_sign(authority, slice_of(out->bytes + start, out->length - start));
        buf_append(out, signature.bytes, sizeof signature.bytes);
    }
    free(view);
    return is_complete ? ERR_OK : ERR_NOT_FOUND;
}

enum err guest_view_decode(struct slice bytes, const struct signing_key *authority,
                           struct cluster_map *out)
{
    struct slice head = slice_of_text(domain);
    struct signature signature;
    if (bytes.length < head.length + SIGNATURE_BYTES || bytes.length > GUEST_VIEW_BYTES_MAX ||
        !slice_begins(bytes, head))
        return ERR_INVALID;
    struct slice body = slice_of(bytes.bytes, bytes.length - SIGNATURE_BYTES);
    memcpy(signature.bytes, bytes.bytes + body.length, SIGNATURE_BYTES);
    if (!signing_verify(authority, body, &signature))
        return ERR_DENIED;
    return cluster_map_decode(slice_of(body.bytes + head.length, body.length - head.length), out);
}

uint64_t guest_view_hash(struct slice bytes)
{
    return hash64(bytes, 0);
}
