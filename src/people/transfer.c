#include "people/transfer.h"

#include "core/gossip/history.h"

// The members take over a restored author key within this time. It then expires, so that an
// operator can give a node another key.
enum { AUTHOR_MS = 10 * 60 * 1000 };

// Resets the channel's generation (deletion count) to 0 for a backup. Returns false if the channel
// has been deleted since the entry was written.
static bool reset_generation(const struct gossip *gossip, struct channel_name *channel)
{
    bool exists = channel->generation >= control_generation(gossip, slice_of_text(channel->name));
    channel->generation = 0;
    return exists;
}

static bool restore_generation(const struct gossip *gossip, struct channel_name *channel)
{
    channel->generation = control_generation(gossip, slice_of_text(channel->name));
    return true;
}

typedef bool channel_conversion(const struct gossip *gossip, struct channel_name *channel);

static enum err convert_person(const struct gossip *gossip, channel_conversion *convert,
                               struct slice rest, struct slice value, struct buf *out)
{
    struct person person;
    unsigned kept = 0;
    enum err error = entry_decode_person(rest, value, &person);
    if (error != ERR_OK)
        return error;
    for (unsigned i = 0; i < person.grant_count; i++)
        if (convert(gossip, &person.grants[i].channel))
            person.grants[kept++] = person.grants[i];
    person.grant_count = kept;
    person_encode(out, &person);
    return ERR_OK;
}

static enum err convert_moderation(const struct gossip *gossip, channel_conversion *convert,
                                   struct slice rest, struct slice value, struct buf *out)
{
    struct moderation moderation;
    enum err error = moderation_decode(rest, value, &moderation);
    if (error == ERR_OK && convert(gossip, &moderation.channel) && moderation.record.active)
        moderation_encode(out, &moderation);
    return error;
}

static enum err append_converted(struct buf *batch, const struct gossip *gossip,
                                 channel_conversion *convert, struct slice key, struct slice value)
{
    struct slice rest;
    struct buf converted;
    enum err error = ERR_OK;
    enum entry_kind kind = entry_kind_of(key, &rest);
    buf_init(&converted, ENTRY_VALUE_BYTES_MAX);
    if (kind == ENTRY_PERSON)
        error = convert_person(gossip, convert, rest, value, &converted);
    else if (kind == ENTRY_MODERATION)
        error = convert_moderation(gossip, convert, rest, value, &converted);
    else if (kind == ENTRY_ROOT || kind == ENTRY_DEVICE || kind == ENTRY_SIGN_OUTS)
        buf_append_slice(&converted, value);
    if (converted.length > 0) {
        buf_append_counted(batch, key);
        buf_append_counted(batch, buf_slice(&converted));
    }
    buf_release(&converted);
    return error;
}

enum err transfer_append(struct buf *batch, const struct gossip *gossip, struct slice key,
                         struct slice value)
{
    return append_converted(batch, gossip, reset_generation, key, value);
}

enum err transfer_restore_generations(struct buf *batch, const struct gossip *gossip)
{
    struct buf saved = *batch;
    struct cursor in = cursor_of(buf_slice(&saved));
    buf_init(batch, saved.max);
    while (!in.failed && cursor_left(&in) > 0) {
        struct slice key = cursor_counted(&in);
        struct slice value = cursor_counted(&in);
        in.failed |= append_converted(batch, gossip, restore_generation, key, value) != ERR_OK;
    }
    buf_release(&saved);
    return in.failed ? ERR_INVALID : ERR_OK;
}

enum err transfer_append_histories(struct buf *out, const struct gossip *gossip,
                                   const struct cluster_map *map)
{
    struct history history = {.is_restoring = false};
    struct buf value;
    enum err error = ERR_OK;
    buf_init(&value, VALUE_BYTES_MAX);
    buf_append(out, gossip->author->bytes, SIGNING_SECRET_BYTES);
    for (struct list *at = gossip->replicas.next; at != &gossip->replicas && error == ERR_OK;
         at = at->next) {
        struct replica *control = LIST_ITEM(at, struct replica, link);
        if (!control->space.setting.has_owner || control->leaving ||
            strcmp(control->channel, CONTROL_CATALOG) == 0)
            continue;
        error = history_capture(gossip, map, control, &history);
        buf_clear(&value);
        history_encode(&value, &history);
        // A channel without a history is still restored, so one that does not fit is left out.
        if (out->length + value.length + 2 * sizeof control->channel > out->max)
            continue;
        buf_append_counted(out, slice_of_text(control->channel));
        buf_append_counted(out, buf_slice(&value));
    }
    history_release(&history);
    buf_release(&value);
    return error;
}

// --- restoring

enum err transfer_read_histories(struct slice bytes, struct buf *batch, struct cursor *channels)
{
    struct history history = {.is_restoring = false};
    struct cursor in = cursor_of(bytes);
    buf_append_counted(batch, slice_of_text(entry_prefix(ENTRY_AUTHOR)));
    buf_append_counted(batch, cursor_bytes(&in, SIGNING_SECRET_BYTES));
    *channels = in;
    while (!in.failed && cursor_left(&in) > 0)
        if (!keyspace_name_is_valid(cursor_counted(&in)) ||
            history_decode(cursor_counted(&in), &history) != ERR_OK)
            in.failed = true;
    history_release(&history);
    return in.failed ? ERR_INVALID : ERR_OK;
}

// Returns whether a person's entry from a backup is valid. Raises `*highest` to the person's serial
// number.
static bool check_person(struct slice rest, struct slice value, uint64_t *highest)
{
    struct person person;
    if (entry_decode_person(rest, value, &person) != ERR_OK)
        return false;
    struct signing_key author = signing_key_of(&person.secret);
    uint8_t id[PERSON_ID_BYTES];
    space_fingerprint(&author, id);
    if (person.number > *highest)
        *highest = person.number;
    return memcmp(id, person.id, sizeof id) == 0;
}

static bool check_entry(enum entry_kind kind, struct slice rest, struct slice value,
                        uint64_t *highest)
{
    struct registry_root root;
    struct moderation moderation;
    switch (kind) {
    case ENTRY_ROOT:
        return registry_root_decode(value, &root) == ERR_OK;
    case ENTRY_PERSON:
        return check_person(rest, value, highest);
    case ENTRY_SIGN_OUTS:
        return rest.length == PERSON_ID_BYTES &&
               entry_decode_sign_outs(value, &(struct sign_outs){0}) == ERR_OK;
    case ENTRY_AUTHOR:
        return value.length == SIGNING_SECRET_BYTES;
    case ENTRY_DEVICE:
        return rest.length == CONTROL_DEVICE_BYTES && value.length == PERSON_ID_BYTES;
    case ENTRY_MODERATION:
        return moderation_decode(rest, value, &moderation) == ERR_OK;
    default:
        return false;
    }
}

// Raises the stored count of people to `highest`, the highest restored serial number. The count is
// not taken from the backup, because it could then miss people who were added while the backup was
// being read.
static void raise_count(struct draft *draft, uint64_t highest)
{
    struct entry_key key = entry_key_of(ENTRY_COUNT, slice_of(NULL, 0));
    struct slice value;
    uint64_t count = 0;
    if (draft_get(draft, &key, &value) && entry_decode_number(value, &count) != ERR_OK)
        count = 0;
    if (highest > count)
        buf_append_varint(draft_put(draft, &key, 0), highest);
}

enum err change_restore(struct draft *draft, void *argument, struct errmsg *detail)
{
    struct cursor in = cursor_of(*(const struct slice *)argument);
    uint64_t highest = 0;
    for (unsigned count = 0; cursor_left(&in) > 0; count++) {
        struct slice rest;
        struct slice stored;
        enum entry_kind kind = entry_kind_of(cursor_counted(&in), &rest);
        struct slice value = cursor_counted(&in);
        if (in.failed || count == TRANSFER_ENTRIES_MAX || !check_entry(kind, rest, value, &highest))
            return errmsg_set(detail, ERR_INVALID,
                              "the batch is damaged, or a newer release wrote it");
        struct entry_key key = entry_key_of(kind, rest);
        if (!draft_get(draft, &key, &stored))
            buf_append_slice(
                draft_put(draft, &key, kind == ENTRY_AUTHOR ? draft->now_ms + AUTHOR_MS : 0),
                value);
        else if (kind != ENTRY_SIGN_OUTS && !slice_equal(stored, value))
            return errmsg_set(
                detail, ERR_EXISTS,
                "cannot restore people and moderation records: the cluster already has "
                "different ones");
    }
    raise_count(draft, highest);
    return ERR_OK;
}
