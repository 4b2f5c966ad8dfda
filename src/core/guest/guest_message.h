// The messages of the guest protocol, generated from guest_messages.def.
//
// They are separate from the messages between nodes (wire/message.h), so nothing that arrives on
// the guest port can reach the code for the cluster map, strong keyspaces or gossip (rule R22).
#ifndef BRUSIO_CORE_GUEST_GUEST_MESSAGE_H
#define BRUSIO_CORE_GUEST_GUEST_MESSAGE_H

#include "model/stamp.h"

// A node refuses the guests and members of earlier versions.
#define GUEST_PROTOCOL_VERSION 5u

// The result of sending operations over a guest connection. If the operations have different
// results, the highest value is reported.
enum guest_outcome {
    GUEST_ACCEPTED,
    GUEST_REFUSED, // the receiver did not apply some operations, but may do so later
    GUEST_OVER_QUOTA,
    GUEST_DENIED, // the channel does not exist, or the sender has no access to it
    GUEST_MALFORMED
};

enum guest_message_kind {
#define GUEST_MESSAGE(name, NAME, fields) GUEST_##NAME,
#include "core/guest/guest_messages.def"
#undef GUEST_MESSAGE
    GUEST_MESSAGE_KIND_COUNT
};

#define F_NONE uint8_t nothing;
#define F_U64(field) uint64_t field;
#define F_TAIL(field) uint64_t field;
#define F_FLAG(field) bool field;
#define F_STAMP(field) struct stamp field;
#define F_SLICE(field) struct slice field;
#define GUEST_MESSAGE(name, NAME, fields)                                                          \
    struct guest_message_##name {                                                                  \
        fields                                                                                     \
    };
#include "core/guest/guest_messages.def"
#undef GUEST_MESSAGE
#undef F_NONE
#undef F_U64
#undef F_TAIL
#undef F_FLAG
#undef F_STAMP
#undef F_SLICE

struct guest_message {
    enum guest_message_kind kind;
    union {
#define GUEST_MESSAGE(name, NAME, fields) struct guest_message_##name name;
#include "core/guest/guest_messages.def"
#undef GUEST_MESSAGE
    };
};

void guest_message_encode(struct buf *out, const struct guest_message *message);
// Decodes a message, which may be arbitrary bytes. The slices in `out` point into `bytes`.
WARN_UNUSED enum err guest_message_decode(struct slice bytes, struct guest_message *out);

#endif
