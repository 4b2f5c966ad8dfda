#include "core/gossip/control_record.h"

#include "base/check.h"
#include "base/text.h"

enum { FORMAT = 1, SUBJECT_OFFSET = SPACE_FINGERPRINT_BYTES + 1 };

const char *channel_role_name(enum channel_role role)
{
    static const char *const names[CHANNEL_ROLE_COUNT] = {"none", "read", "write", "moderate"};
    return names[role];
}

enum err channel_role_parse(struct slice name, enum channel_role *out)
{
    for (enum channel_role role = CHANNEL_ROLE_READ; role < CHANNEL_ROLE_COUNT; role++) {
        if (slice_equal(name, slice_of_text(channel_role_name(role)))) {
            *out = role;
            return ERR_OK;
        }
    }
    return ERR_INVALID;
}

static bool subject_is_valid(enum control_kind kind, struct slice subject)
{
    switch (kind) {
    case CONTROL_GRANT:
    case CONTROL_BAN:
    case CONTROL_NAME:
        return subject.length == CONTROL_AUTHOR_BYTES;
    case CONTROL_DEVICE:
        return subject.length == CONTROL_DEVICE_BYTES;
    case CONTROL_HIDE:
        return subject.length == CONTROL_NOTE_BYTES;
    case CONTROL_DELETION:
        return keyspace_name_is_valid(subject);
    default:
        return false;
    }
}

struct control_record control_record_of(enum control_kind kind, struct slice subject)
{
    CHECK(subject_is_valid(kind, subject));
    struct control_record record = {.kind = kind, .subject_bytes = (uint8_t)subject.length};
    memcpy(record.subject, subject.bytes, subject.length);
    return record;
}

struct control_record control_record_of_device(uint64_t device)
{
    struct control_record record = {.kind = CONTROL_DEVICE, .subject_bytes = CONTROL_DEVICE_BYTES};
    for (unsigned i = 0; i < CONTROL_DEVICE_BYTES; i++)
        record.subject[i] = (uint8_t)(device >> (56 - 8 * i));
    return record;
}

void control_key_encode(struct buf *out, const struct signing_key *owner, enum control_kind kind,
                        struct slice subject)
{
    uint8_t fingerprint[SPACE_FINGERPRINT_BYTES];
    space_fingerprint(owner, fingerprint);
    buf_append(out, fingerprint, sizeof fingerprint);
    buf_append_u8(out, (uint8_t)kind);
    buf_append_slice(out, subject);
}

struct slice control_key_subject(struct slice key)
{
    return slice_of(key.bytes + SUBJECT_OFFSET, key.length - SUBJECT_OFFSET);
}

enum control_kind control_key_kind(struct slice key)
{
    if (key.length <= SUBJECT_OFFSET)
        return CONTROL_NONE;
    enum control_kind kind = key.bytes[SUBJECT_OFFSET - 1];
    return subject_is_valid(kind, control_key_subject(key)) ? kind : CONTROL_NONE;
}

void control_record_encode(struct buf *out, const struct control_record *record)
{
    buf_append_u8(out, FORMAT);
    buf_append_varint(out, record->sequence);
    buf_append_u8(out, record->active);
    buf_append_u8(out, (uint8_t)record->role);
    buf_append_varint(out, record->number);
    buf_append(out, record->author, sizeof record->author);
    buf_append_counted(out, slice_of_text(record->name));
}

enum err control_record_decode(enum control_kind kind, struct slice subject, struct slice value,
                               struct control_record *out)
{
    struct cursor in = cursor_of(value);
    uint8_t format = cursor_u8(&in);
    if (format > FORMAT)
        return ERR_VERSION;
    uint64_t sequence = cursor_varint_max(&in, INT64_MAX);
    uint8_t active = cursor_u8(&in);
    uint8_t role = cursor_u8(&in);
    uint64_t number = cursor_varint_max(&in, CONTROL_NUMBER_MAX);
    struct slice author = cursor_bytes(&in, CONTROL_AUTHOR_BYTES);
    struct slice name = cursor_counted(&in);
    size_t at;
    const char *reason;
    if (cursor_finish(&in) != ERR_OK || format != FORMAT || !subject_is_valid(kind, subject) ||
        sequence == 0 || active > 1 || role >= CHANNEL_ROLE_COUNT ||
        name.length > CONTROL_NAME_BYTES_MAX || !text_is_clean(name, "", &at, &reason))
        return ERR_INVALID;
    *out = control_record_of(kind, subject);
    out->sequence = sequence;
    out->active = active == 1;
    out->role = role;
    out->number = (uint32_t)number;
    if (author.length > 0)
        memcpy(out->author, author.bytes, author.length);
    if (name.length > 0)
        memcpy(out->name, name.bytes, name.length);
    return ERR_OK;
}
