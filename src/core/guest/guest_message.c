#include "core/guest/guest_message.h"

#define F_NONE buf_append_u8(out, body->nothing);
#define F_U64(field) buf_append_varint(out, body->field);
#define F_TAIL(field)                                                                              \
    if (body->field != 0)                                                                          \
        buf_append_varint(out, body->field - 1);
#define F_FLAG(field) buf_append_u8(out, body->field);
#define F_STAMP(field) stamp_encode(out, body->field);
#define F_SLICE(field) buf_append_counted(out, body->field);
#define GUEST_MESSAGE(name, NAME, fields)                                                          \
    static void encode_##name(struct buf *out, const struct guest_message_##name *body)            \
    {                                                                                              \
        fields                                                                                     \
    }
#include "core/guest/guest_messages.def"
#undef GUEST_MESSAGE
#undef F_NONE
#undef F_U64
#undef F_TAIL
#undef F_FLAG
#undef F_STAMP
#undef F_SLICE

void guest_message_encode(struct buf *out, const struct guest_message *message)
{
    buf_append_u8(out, (uint8_t)message->kind);
    switch (message->kind) {
#define GUEST_MESSAGE(name, NAME, fields)                                                          \
    case GUEST_##NAME:                                                                             \
        encode_##name(out, &message->name);                                                        \
        break;
#include "core/guest/guest_messages.def"
#undef GUEST_MESSAGE
    case GUEST_MESSAGE_KIND_COUNT:
        break;
    }
}

#define F_NONE body->nothing = (uint8_t)cursor_varint_max(in, 0);
#define F_U64(field) body->field = cursor_varint(in);
#define F_TAIL(field) body->field = cursor_left(in) > 0 ? cursor_varint_max(in, INT64_MAX) + 1 : 0;
#define F_FLAG(field) body->field = cursor_varint_max(in, 1) == 1;
#define F_STAMP(field) body->field = stamp_decode(in);
#define F_SLICE(field) body->field = cursor_counted(in);
#define GUEST_MESSAGE(name, NAME, fields)                                                          \
    static void decode_##name(struct cursor *in, struct guest_message_##name *body)                \
    {                                                                                              \
        fields                                                                                     \
    }
#include "core/guest/guest_messages.def"
#undef GUEST_MESSAGE

enum err guest_message_decode(struct slice bytes, struct guest_message *out)
{
    struct cursor in = cursor_of(bytes);
    uint8_t kind = cursor_u8(&in);
    if (in.failed || kind >= GUEST_MESSAGE_KIND_COUNT)
        return ERR_INVALID;
    out->kind = (enum guest_message_kind)kind;
    switch (out->kind) {
#define GUEST_MESSAGE(name, NAME, fields)                                                          \
    case GUEST_##NAME:                                                                             \
        decode_##name(&in, &out->name);                                                            \
        break;
#include "core/guest/guest_messages.def"
#undef GUEST_MESSAGE
    case GUEST_MESSAGE_KIND_COUNT:
        break;
    }
    return cursor_finish(&in);
}
