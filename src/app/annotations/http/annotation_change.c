#include "app/annotations/http/annotation_change.h"

#include "app/annotations/http/author_names.h"
#include "core/gossip/keyspace_grant.h"

static bool take_control(const struct replica *replica, struct slice key,
                         struct annotation_change *out)
{
    out->control = control_key_kind(key);
    if (out->control == CONTROL_NONE || out->control == CONTROL_GRANT ||
        out->control == CONTROL_DEVICE)
        return false;
    struct slice subject = control_key_subject(key);
    out->is_name = out->control == CONTROL_NAME;
    if (out->control == CONTROL_DELETION) {
        memcpy(out->channel.name, subject.bytes, subject.length);
    } else {
        memcpy(out->channel.name, replica->channel, sizeof out->channel.name);
        memcpy(&out->id, subject.bytes, subject.length);
    }
    return true;
}

bool annotation_change_take(const struct host *host, const struct feed_change *change,
                            struct annotation_change *out)
{
    const struct replica *replica = replica_find(host_gossip(host), change->space);
    const struct cluster_map *map = host_map(host);
    const struct optimistic_keyspace *family =
        map == NULL ? NULL : cluster_map_optimistic_named(map, slice_of_text(ANNOTATION_FAMILY));
    if (replica == NULL || family == NULL || keyspace_grant_is(replica->channel))
        return false;
    *out = (struct annotation_change){.family = family->id};
    if (replica->setting.space.has_owner)
        return take_control(replica, change->key, out);
    if (replica->keyspace != family->id || annotation_key_decode(change->key, &out->id) != ERR_OK)
        return false;
    memcpy(out->channel.name, replica->channel, sizeof out->channel.name);
    out->is_name = strcmp(replica->channel, AUTHOR_NAMES_CHANNEL) == 0;
    return true;
}

const char *annotation_change_of_access(const struct host *host, const struct feed_change *change)
{
    const struct replica *replica = replica_find(host_gossip(host), change->space);
    if (replica == NULL || !replica->setting.space.has_owner || keyspace_grant_is(replica->channel))
        return NULL;
    enum control_kind kind = control_key_kind(change->key);
    return kind == CONTROL_GRANT || kind == CONTROL_DEVICE ? replica->channel : NULL;
}

struct request annotation_change_read(const struct annotation_change *change, struct buf *key)
{
    buf_init(key, ANNOTATION_KEY_BYTES);
    annotation_key_encode(key, &change->id);
    return (struct request){.kind = REQUEST_READ,
                            .keyspace = change->family,
                            .channel = slice_of_text(change->channel.name),
                            .key = buf_slice(key)};
}
