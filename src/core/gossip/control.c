#include "core/gossip/control.h"

struct replica *control_find(const struct gossip *gossip, struct slice channel)
{
    return gossip->control_family == 0
               ? NULL
               : replica_find_named(gossip, gossip->control_family, channel);
}

// Callback for each concurrent version of a record, which keeps the version with the highest
// sequence number. `context` is the best record so far, and also supplies the kind and subject for
// decoding.
static bool keep_highest(void *context, const struct space_version *version)
{
    struct control_record *best = context;
    struct control_record record;
    if (control_record_decode(best->kind, control_record_subject(best), version->value, &record) ==
            ERR_OK &&
        record.sequence > best->sequence)
        *best = record;
    return true;
}

bool control_read(struct replica *control, enum control_kind kind, struct slice subject,
                  struct control_record *out)
{
    struct buf key;
    *out = control_record_of(kind, subject);
    if (control == NULL)
        return false;
    buf_init(&key, CONTROL_KEY_BYTES_MAX);
    control_key_encode(&key, &control->setting.space.owner, kind, subject);
    enum err error = space_read(&control->space, buf_slice(&key), SPACE_LATEST, keep_highest, out);
    buf_release(&key);
    return error == ERR_OK && out->sequence > 0;
}

bool control_is_active(struct replica *control, enum control_kind kind, struct slice subject)
{
    struct control_record record;
    return control_read(control, kind, subject, &record) && record.active;
}

static bool is_revoked(struct replica *control, struct slice author)
{
    struct control_record grant;
    return control_read(control, CONTROL_GRANT, author, &grant) && grant.role == CHANNEL_ROLE_NONE;
}

struct control_access control_access_of_author(struct replica *control,
                                               const uint8_t author[CONTROL_AUTHOR_BYTES])
{
    struct control_access access = {.role = CHANNEL_ROLE_NONE};
    struct slice subject = slice_of(author, CONTROL_AUTHOR_BYTES);
    struct control_record grant;
    memcpy(access.author, author, CONTROL_AUTHOR_BYTES);
    if (!control_read(control, CONTROL_GRANT, subject, &grant))
        return access;
    access.number = grant.number;
    if (!control_is_active(control, CONTROL_BAN, subject))
        access.role = grant.role;
    return access;
}

struct control_access control_access_of_device(struct replica *control, uint64_t device)
{
    const struct control_record wanted = control_record_of_device(device);
    struct control_record record;
    if (!control_read(control, CONTROL_DEVICE, control_record_subject(&wanted), &record))
        return (struct control_access){.role = CHANNEL_ROLE_NONE};
    struct control_access access = control_access_of_author(control, record.author);
    if (!record.active)
        access.role = CHANNEL_ROLE_NONE;
    return access;
}

bool control_hides(struct replica *control, struct slice key, bool is_stable)
{
    if (control == NULL || key.length != CONTROL_NOTE_BYTES)
        return false;
    struct slice author = slice_of(key.bytes, CONTROL_AUTHOR_BYTES);
    return control_is_active(control, CONTROL_BAN, author) ||
           control_is_active(control, CONTROL_HIDE, key) ||
           (!is_stable && is_revoked(control, author));
}

uint64_t control_generation(const struct gossip *gossip, struct slice channel)
{
    struct control_record deletion;
    struct replica *catalog = control_find(gossip, slice_of_text(CONTROL_CATALOG));
    return keyspace_name_is_valid(channel) &&
                   control_read(catalog, CONTROL_DELETION, channel, &deletion)
               ? deletion.sequence
               : 0;
}

uint64_t control_space_id(struct cluster_id cluster, uint32_t keyspace, struct slice channel,
                          uint64_t generation)
{
    struct buf name;
    buf_init(&name, channel.length + 16);
    buf_append_slice(&name, channel);
    if (generation > 0) {
        buf_append_u8(&name, 0); // no channel name contains this byte
        buf_append_u64_be(&name, generation);
    }
    uint64_t id = space_id_of(cluster.high, cluster.low, keyspace, buf_slice(&name));
    buf_release(&name);
    return id;
}
