// Reassembles large messages from the fragments ("pieces") that one peer sends (parcel_queue.h).
//
// Invariants
//  1. All bytes before `position` have been received. Later fragments wait in `ahead`, sorted by
//     position, up to PARCEL_AHEAD_BYTES_MAX.
//  2. Each message is delivered once, in order, as soon as it is complete.
//  3. `sequence` is the highest sequence number of any fragment before `position`. Completed
//     messages are delivered under this number. When the sender used the number, all of those
//     messages were still in transit.
#ifndef BRUSIO_CORE_EFFECT_PARCEL_STREAM_H
#define BRUSIO_CORE_EFFECT_PARCEL_STREAM_H

#include "base/buf.h"
#include "base/list.h"
#include "wire/message.h"

#define PARCEL_AHEAD_BYTES_MAX (1u << 20)

struct parcel_stream {
    uint64_t incarnation; // identifies the sending process; rises with each restart
    uint64_t number;      // identifies the stream; later streams have higher numbers
    uint64_t position;
    uint64_t sequence;
    struct list ahead; // fragments (struct piece) that arrived out of order
    size_t ahead_bytes;
    struct buf message;        // the message being assembled, or the last one delivered
    struct slice unfragmented; // a message that arrived in one piece; borrowed from the caller
    bool whole;
};

void parcel_stream_init(struct parcel_stream *stream);
void parcel_stream_release(struct parcel_stream *stream);

// Accepts a fragment. Returns false if it belongs to an earlier stream and must not be
// acknowledged. The fragment's bytes must stay valid until the complete messages are consumed.
bool parcel_stream_take(struct parcel_stream *stream, const struct message *message);

// Returns the byte position up to which the received stream has no gaps, including buffered
// fragments.
uint64_t parcel_stream_reach(const struct parcel_stream *stream);

// Returns the next complete message, or an empty slice if there is none. The slice is valid until
// the stream advances or accepts another fragment.
struct slice parcel_stream_whole(const struct parcel_stream *stream);

// Advances to the next message. One fragment can complete several messages by filling a gap.
void parcel_stream_go_on(struct parcel_stream *stream);

#endif
