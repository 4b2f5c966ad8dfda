#include "core/gossip/presence.h"

#include "core/gossip/control.h"
#include "core/gossip/deferred.h"

// The key has the kind CONTROL_NONE, so readers of access records ignore it.
static void init_key(struct buf *out, const struct space *catalog, uint64_t device)
{
    buf_init(out, CONTROL_KEY_BYTES_MAX);
    control_key_encode(out, &catalog->setting.owner, CONTROL_NONE, slice_of_text("guest-seen/"));
    buf_append_u64_be(out, device);
}

static bool keep_latest(void *context, const struct space_version *version)
{
    uint64_t *latest_ms = context;
    struct cursor in = cursor_of(version->value);
    uint64_t seen_ms = cursor_varint(&in);
    if (seen_ms > *latest_ms)
        *latest_ms = seen_ms;
    return true;
}

uint64_t presence_ms(const struct gossip *gossip, uint64_t device)
{
    struct replica *catalog = control_find(gossip, slice_of_text(CONTROL_CATALOG));
    uint64_t seen_ms = 0;
    struct buf key;
    if (catalog == NULL)
        return 0;
    init_key(&key, &catalog->space, device);
    enum err error =
        space_read(&catalog->space, buf_slice(&key), SPACE_LATEST, keep_latest, &seen_ms);
    buf_release(&key);
    return error == ERR_OK ? seen_ms : 0;
}

void presence_record(struct gossip *gossip, struct effects *effects,
                     const struct signing_secret *control_key, uint64_t device)
{
    struct replica *catalog = control_find(gossip, slice_of_text(CONTROL_CATALOG));
    uint64_t now_ms = clocks_now_ms(&gossip->clocks, effects->now_us);
    uint64_t seen_ms = presence_ms(gossip, device);
    struct space_written written;
    struct buf key, value;
    // A time in the future came from a wrong clock, and is replaced as well.
    if (catalog == NULL || (now_ms > seen_ms ? now_ms - seen_ms : seen_ms - now_ms) < PRESENCE_MS)
        return;
    init_key(&key, &catalog->space, device);
    buf_init(&value, 2 * sizeof now_ms);
    buf_append_varint(&value, now_ms);
    struct space_write write = {
        .key = buf_slice(&key), .value = buf_slice(&value), .author = control_key};
    if (space_write(&catalog->space, effects, &write, &written) == ERR_OK)
        deferred_written(gossip, effects, catalog, &written);
    buf_release(&key);
    buf_release(&value);
}
