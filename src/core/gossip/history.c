#include "core/gossip/history.h"

void history_release(struct history *history)
{
    knowledge_release(&history->known);
    *history = (struct history){.is_restoring = false};
}

void history_key_encode(struct buf *out, const struct signing_key *owner)
{
    control_key_encode(out, owner, CONTROL_NONE, slice_of_text("history"));
}

void history_encode(struct buf *out, const struct history *history)
{
    buf_append_varint(out, history->is_restoring);
    buf_append_u64_be(out, history->cluster.high);
    buf_append_u64_be(out, history->cluster.low);
    buf_append_varint(out, history->epoch);
    buf_append_u64_be(out, history->notes);
    buf_append_u64_be(out, history->control);
    knowledge_encode(out, &history->known);
}

enum err history_decode(struct slice bytes, struct history *out)
{
    struct cursor in = cursor_of(bytes);
    history_release(out);
    out->is_restoring = cursor_varint_max(&in, 1) == 1;
    out->cluster.high = cursor_u64_be(&in);
    out->cluster.low = cursor_u64_be(&in);
    out->epoch = cursor_varint(&in);
    out->notes = cursor_u64_be(&in);
    out->control = cursor_u64_be(&in);
    knowledge_decode(&in, &out->known);
    if (cursor_finish(&in) == ERR_OK)
        return ERR_OK;
    history_release(out);
    return ERR_INVALID;
}

// Of conflicting versions, one that ends the restore wins.
static bool take_version(void *context, const struct space_version *version)
{
    struct history *history = context;
    return history_decode(version->value, history) != ERR_OK || history->is_restoring;
}

void history_read(struct replica *control, struct history *out)
{
    struct buf key;
    history_release(out);
    if (control == NULL)
        return;
    buf_init(&key, CONTROL_KEY_BYTES_MAX);
    history_key_encode(&key, &control->space.setting.owner);
    if (space_read(&control->space, buf_slice(&key), SPACE_LATEST, take_version, out) != ERR_OK)
        history_release(out);
    buf_release(&key);
}

enum err history_capture(const struct gossip *gossip, const struct cluster_map *map,
                         struct replica *control, struct history *out)
{
    const struct optimistic_keyspace *family =
        cluster_map_optimistic_named(map, slice_of_text(KEYSPACE_ANNOTATIONS));
    struct slice name = slice_of_text(control->channel);
    uint32_t keyspace = family != NULL ? family->id : 0;
    const struct replica *notes = replica_find_named(gossip, keyspace, name);
    history_read(control, out);
    out->is_restoring = true;
    out->cluster = cluster_map_root(map);
    out->epoch = map->epoch;
    out->notes =
        control_space_id(cluster_map_root(map), keyspace, name, control_generation(gossip, name));
    out->control = control->space.id;
    enum err error = knowledge_merge(&out->known, &control->space.known);
    return error == ERR_OK && notes != NULL ? knowledge_merge(&out->known, &notes->space.known)
                                            : error;
}

bool history_knows(const struct gossip *gossip, const struct replica *notes, struct dot dot)
{
    struct history history = {.is_restoring = false};
    history_read(control_find(gossip, slice_of_text(notes->channel)), &history);
    bool knows = knowledge_has(&notes->space.known, dot) || knowledge_has(&history.known, dot);
    history_release(&history);
    return knows;
}
