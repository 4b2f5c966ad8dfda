#include "people/entry.h"

#include "base/check.h"
#include "people/copy.h"

enum { ROOT_FORMAT = 1 };

const char *entry_prefix(enum entry_kind kind)
{
    static const char *const prefixes[] = {
        [ENTRY_ROOT] = "root",         [ENTRY_COUNT] = "count",
        [ENTRY_REVISION] = "revision", [ENTRY_PERSON] = "person/",
        [ENTRY_DEVICE] = "device/",    [ENTRY_INVITATION] = "invitation/",
        [ENTRY_CHANNEL] = "channel/",  [ENTRY_MODERATION] = "moderation/",
        [ENTRY_RECEIPT] = "receipt/",  [ENTRY_REVOKED] = "revoked/",
        [ENTRY_AUTHOR] = "author",     [ENTRY_SIGN_OUTS] = "sign-outs/",
        [ENTRY_UNKNOWN] = ""};
    return prefixes[kind];
}

static void append(struct entry_key *key, struct slice bytes)
{
    CHECK(bytes.length <= ENTRY_KEY_BYTES_MAX - key->length);
    if (bytes.length > 0)
        memcpy(key->bytes + key->length, bytes.bytes, bytes.length);
    key->length += bytes.length;
}

struct entry_key entry_key_of(enum entry_kind kind, struct slice rest)
{
    struct entry_key key = {.length = 0};
    append(&key, slice_of_text(entry_prefix(kind)));
    append(&key, rest);
    return key;
}

struct entry_key entry_key_of_id(enum entry_kind kind, uint64_t id)
{
    uint8_t bytes[sizeof id];
    for (unsigned i = 0; i < sizeof bytes; i++)
        bytes[i] = (uint8_t)(id >> (56 - 8 * i));
    return entry_key_of(kind, slice_of(bytes, sizeof bytes));
}

struct entry_key entry_key_of_moderation(const struct moderation *moderation)
{
    struct entry_key key = entry_key_of(ENTRY_MODERATION, slice_of_text(moderation->channel.name));
    const uint8_t separator[] = {'/', (uint8_t)moderation->record.kind};
    append(&key, slice_of(separator, sizeof separator));
    append(&key, control_record_subject(&moderation->record));
    return key;
}

enum entry_kind entry_kind_of(struct slice key, struct slice *rest)
{
    *rest = key;
    for (enum entry_kind kind = 0; kind < ENTRY_UNKNOWN && key.length <= ENTRY_KEY_BYTES_MAX;
         kind++) {
        struct slice prefix = slice_of_text(entry_prefix(kind));
        bool has_rest = prefix.bytes[prefix.length - 1] == '/';
        if (slice_begins(key, prefix) && has_rest == (key.length > prefix.length)) {
            *rest = slice_of(key.bytes + prefix.length, key.length - prefix.length);
            return kind;
        }
    }
    return ENTRY_UNKNOWN;
}

void registry_root_encode(struct buf *out, const struct registry_root *root)
{
    buf_append_u8(out, ROOT_FORMAT);
    buf_append(out, root->control.bytes, sizeof root->control.bytes);
    buf_append(out, root->authority.bytes, sizeof root->authority.bytes);
    buf_append(out, root->beacon_key, sizeof root->beacon_key);
}

enum err registry_root_decode(struct slice value, struct registry_root *out)
{
    struct cursor in = cursor_of(value);
    uint8_t format = cursor_u8(&in);
    if (format != ROOT_FORMAT)
        return format > ROOT_FORMAT ? ERR_VERSION : ERR_CORRUPT;
    cursor_copy(&in, out->control.bytes, sizeof out->control.bytes);
    cursor_copy(&in, out->authority.bytes, sizeof out->authority.bytes);
    cursor_copy(&in, out->beacon_key, sizeof out->beacon_key);
    return cursor_finish(&in) == ERR_OK ? ERR_OK : ERR_CORRUPT;
}

void moderation_encode(struct buf *out, const struct moderation *moderation)
{
    buf_append_varint(out, moderation->channel.generation);
    control_record_encode(out, &moderation->record);
}

enum err moderation_decode(struct slice rest, struct slice value, struct moderation *out)
{
    const uint8_t *slash = memchr(rest.bytes, '/', rest.length);
    struct cursor key = cursor_of(rest);
    struct cursor in = cursor_of(value);
    struct slice channel = cursor_bytes(&key, slash != NULL ? (size_t)(slash - rest.bytes) : 0);
    cursor_u8(&key);
    enum control_kind kind = cursor_u8(&key);
    out->channel = (struct channel_name){.generation = cursor_varint_max(&in, INT64_MAX)};
    if (key.failed || in.failed || !keyspace_name_is_valid(channel) ||
        (kind != CONTROL_BAN && kind != CONTROL_HIDE))
        return ERR_CORRUPT;
    memcpy(out->channel.name, channel.bytes, channel.length);
    enum err error = control_record_decode(kind, slice_of(key.next, cursor_left(&key)),
                                           slice_of(in.next, cursor_left(&in)), &out->record);
    return error == ERR_INVALID ? ERR_CORRUPT : error;
}

enum err entry_decode_number(struct slice value, uint64_t *out)
{
    struct cursor in = cursor_of(value);
    *out = cursor_varint_max(&in, INT64_MAX);
    return cursor_finish(&in) == ERR_OK ? ERR_OK : ERR_CORRUPT;
}

enum err entry_decode_sign_outs(struct slice value, struct sign_outs *out)
{
    struct cursor in = cursor_of(value);
    sign_outs_decode(&in, out);
    return cursor_finish(&in) == ERR_OK ? ERR_OK : ERR_CORRUPT;
}

enum err entry_decode_person(struct slice rest, struct slice value, struct person *out)
{
    return rest.length == PERSON_ID_BYTES ? person_decode(rest.bytes, value, out) : ERR_CORRUPT;
}
