#include "core/guest/guest_directory.h"

#include "core/gossip/control.h"

// A member's address for guests is stored under this prefix followed by the member's persistent
// node ID. The key has the kind CONTROL_NONE, so readers of access records in the same channel
// ignore it.
static const char subject_prefix[] = "guest-address/";

static void encode_key(struct buf *out, const struct space *catalog, uint64_t store_id)
{
    buf_clear(out);
    control_key_encode(out, &catalog->setting.owner, CONTROL_NONE, slice_of_text(subject_prefix));
    buf_append_u64_be(out, store_id);
}

static bool copy_address(void *context, const struct space_version *version)
{
    (void)address_copy(context, version->value);
    return false;
}

static bool publish(struct guest_local *local, struct replica *catalog, struct slice key)
{
    struct space_write write = {.key = key,
                                .value = slice_of_text(local->config.address),
                                .author = &local->config.control_secret};
    struct space_written written;
    if (space_write(&catalog->space, local->effects, &write, &written) != ERR_OK)
        return false;
    deferred_written(local->gossip, local->effects, catalog, &written);
    return true;
}

void guest_directory_refresh(struct guest_local *local)
{
    const struct agreement *agreement = local->node.agreement;
    struct replica *catalog = control_find(local->gossip, slice_of_text(CONTROL_CATALOG));
    // `mark` detects a change of the stored addresses or of the cluster map. The revision and the
    // epoch only grow, so their sum changes whenever one of them does.
    uint64_t mark = catalog != NULL ? catalog->space.revision + agreement->map.epoch : 0;
    struct buf key;
    if (mark == local->directory_mark || catalog == NULL)
        return;
    local->directory_mark = mark;
    buf_init(&key, CONTROL_KEY_BYTES_MAX);
    for (unsigned i = 0; i < agreement->map.node_count; i++) {
        const struct map_node *node = &agreement->map.nodes[i];
        char address[ADDRESS_BYTES_MAX + 1] = "";
        encode_key(&key, &catalog->space, node->store_id);
        if (space_read(&catalog->space, buf_slice(&key), SPACE_LATEST, copy_address, address) !=
            ERR_OK)
            address[0] = '\0';
        if (node->store_id == agreement->identity.store_id &&
            strcmp(address, local->config.address) != 0) {
            memcpy(address, local->config.address, sizeof address);
            if (!publish(local, catalog, buf_slice(&key)))
                local->directory_mark = 0;
        }
        local->addresses_changed |= strcmp(address, local->addresses.of[node->id]) != 0;
        memcpy(local->addresses.of[node->id], address, sizeof address);
    }
    buf_release(&key);
}
