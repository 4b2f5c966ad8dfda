#include "adapter/net/net_frames.h"

#include "base/check.h"

// An emptied buffer that has grown past this is given back.
enum { KEPT_BYTES_MAX = 256 << 10 };

void net_frames_init(struct net_frames *frames)
{
    buf_init(&frames->bytes, NET_FRAME_BYTES_MAX + NET_READ_BYTES_MAX);
    frames->taken = 0;
}

void net_frames_release(struct net_frames *frames)
{
    buf_release(&frames->bytes);
    frames->taken = 0;
}

size_t net_frames_left(const struct net_frames *frames)
{
    CHECK(frames->taken <= frames->bytes.length);
    return frames->bytes.length - frames->taken;
}

// The length that the next frame states; 0 if that has not arrived.
static uint32_t next_length(const struct net_frames *frames)
{
    if (net_frames_left(frames) < NET_FRAME_HEAD_BYTES)
        return 0;
    struct cursor head =
        cursor_of(slice_of(frames->bytes.bytes + frames->taken, NET_FRAME_HEAD_BYTES));
    return cursor_u32_be(&head);
}

size_t net_frames_missing(const struct net_frames *frames)
{
    uint32_t length = next_length(frames);
    size_t whole = NET_FRAME_HEAD_BYTES + (size_t)length;
    size_t left = net_frames_left(frames);
    return length > 0 && length <= MESSAGE_BYTES_MAX && whole > left ? whole - left : 0;
}

uint8_t *net_frames_room(struct net_frames *frames, size_t length)
{
    CHECK(length > 0 && length <= NET_READ_BYTES_MAX);
    struct buf *bytes = &frames->bytes;
    // A frame moves to the front while it is still short, and gets all its room at once.
    if (frames->taken > 0)
        buf_consume(bytes, frames->taken);
    frames->taken = 0;
    if (bytes->length == 0 && bytes->capacity > KEPT_BYTES_MAX)
        buf_release(bytes);
    size_t wanted = net_frames_missing(frames) + length;
    uint8_t *room = buf_extend(bytes, wanted);
    CHECK(room != NULL);
    bytes->length -= wanted;
    return room;
}

void net_frames_added(struct net_frames *frames, size_t length)
{
    CHECK(length <= frames->bytes.capacity - frames->bytes.length);
    frames->bytes.length += length;
}

struct slice net_frames_take(struct net_frames *frames, size_t length)
{
    CHECK(length <= net_frames_left(frames));
    struct slice taken = slice_of(frames->bytes.bytes + frames->taken, length);
    frames->taken += length;
    return taken;
}

enum err net_frames_next(struct net_frames *frames, struct slice *message)
{
    size_t left = net_frames_left(frames);
    if (left < NET_FRAME_HEAD_BYTES)
        return ERR_RETRY;
    uint32_t length = next_length(frames);
    if (length == 0 || length > MESSAGE_BYTES_MAX)
        return ERR_INVALID;
    if (left - NET_FRAME_HEAD_BYTES < length)
        return ERR_RETRY;
    (void)net_frames_take(frames, NET_FRAME_HEAD_BYTES);
    *message = net_frames_take(frames, length);
    return ERR_OK;
}
