#include "people/invitation.h"

#include "people/copy.h"

enum { INVITATION_FORMAT = 1 };

void invitation_encode(struct buf *out, const struct invitation *invitation)
{
    buf_append_u8(out, INVITATION_FORMAT);
    buf_append(out, invitation->hash.bytes, SHA256_BYTES);
    buf_append_varint(out, invitation->created_ms);
    buf_append_varint(out, invitation->expires_ms);
    buf_append_varint(out, invitation->role);
    buf_append_varint(out, invitation->channel_count);
    for (unsigned i = 0; i < invitation->channel_count; i++)
        channel_name_encode(out, &invitation->channels[i]);
    buf_append_counted(out, slice_of_text(invitation->name));
    buf_append_varint(out, invitation->has_person);
    buf_append(out, invitation->person, PERSON_ID_BYTES);
    buf_append_varint(out, invitation->revocations);
    buf_append_varint(out, invitation->is_redeemed);
    buf_append(out, invitation->redeemer.bytes, SHA256_BYTES);
}

enum err invitation_decode(struct slice value, struct invitation *out)
{
    struct cursor in = cursor_of(value);
    uint8_t format = cursor_u8(&in);
    if (format != INVITATION_FORMAT)
        return format > INVITATION_FORMAT ? ERR_VERSION : ERR_CORRUPT;
    cursor_copy(&in, out->hash.bytes, SHA256_BYTES);
    out->created_ms = cursor_varint_max(&in, REQUEST_EXPIRY_MS_MAX);
    out->expires_ms = cursor_varint_max(&in, REQUEST_EXPIRY_MS_MAX / 2);
    out->role = (enum channel_role)cursor_varint_max(&in, CHANNEL_ROLE_COUNT - 1);
    out->channel_count = (unsigned)cursor_varint_max(&in, INVITATION_CHANNELS_MAX);
    for (unsigned i = 0; !in.failed && i < out->channel_count; i++)
        channel_name_decode(&in, &out->channels[i]);
    struct slice name = cursor_counted(&in);
    in.failed |= !person_name_copy(name, out->name);
    out->has_person = cursor_varint_max(&in, 1) == 1;
    cursor_copy(&in, out->person, PERSON_ID_BYTES);
    out->revocations = cursor_varint(&in);
    out->is_redeemed = cursor_varint_max(&in, out->has_person) == 1;
    cursor_copy(&in, out->redeemer.bytes, SHA256_BYTES);
    return cursor_finish(&in) == ERR_OK && out->role != CHANNEL_ROLE_NONE ? ERR_OK : ERR_CORRUPT;
}
