// Any bytes decode to a valid map or to an error that leaves nothing behind; every map has one
// encoding, and a copy encodes to the same bytes. A map of an old release is migrated to that
// encoding when it is decoded.
#include "base/check.h"
#include "model/cluster_map.h"

static struct cluster_map map;
static struct cluster_map copy;

static void check_encoding(const struct cluster_map *decoded, struct slice expected)
{
    struct buf again;
    buf_init(&again, CLUSTER_MAP_BYTES_MAX);
    cluster_map_encode(&again, decoded);
    CHECK(slice_equal(buf_slice(&again), expected));
    buf_release(&again);
}

// The bytes must be a valid map. Formats before 3 have no cluster version.
static bool needs_migration(struct slice bytes)
{
    enum { FORMAT_WITH_VERSION = 3, VARINTS_BEFORE_VERSION = 5 };
    struct cursor in = cursor_of(bytes);
    if (cursor_u8(&in) < FORMAT_WITH_VERSION)
        return true;
    (void)cursor_bytes(&in, sizeof(struct cluster_id));
    for (unsigned i = 0; i < VARINTS_BEFORE_VERSION; i++)
        (void)cursor_varint(&in);
    return cursor_varint(&in) < LEVEL_OLDEST;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    struct slice encoded = slice_of(bytes, length);
    cluster_map_init(&map);
    if (cluster_map_decode(encoded, &map) != ERR_OK) {
        CHECK(map.node_count == 0 && map.keyspace_count == 0);
        return 0;
    }
    struct buf migrated;
    buf_init(&migrated, CLUSTER_MAP_BYTES_MAX);
    if (needs_migration(encoded)) {
        cluster_map_encode(&migrated, &map);
        encoded = buf_slice(&migrated);
        cluster_map_release(&map);
        CHECK(cluster_map_decode(encoded, &map) == ERR_OK);
    }
    CHECK(cluster_map_check(&map) == ERR_OK);
    check_encoding(&map, encoded);
    cluster_map_init(&copy);
    cluster_map_copy(&copy, &map);
    cluster_map_release(&map);
    check_encoding(&copy, encoded);
    cluster_map_release(&copy);
    buf_release(&migrated);
    return 0;
}
