#include "front/http/server/event_buffer.h"

#include "base/check.h"
#include "json/members.h"

#include <stdio.h>

static void drop_oldest(struct event_buffer *buffer)
{
    struct buf *oldest = &buffer->events[(buffer->last - buffer->kept + 1) % EVENT_BUFFER_MAX];
    buffer->bytes -= oldest->length;
    buffer->kept--;
    buf_release(oldest);
}

void event_buffer_release(struct event_buffer *buffer)
{
    while (buffer->kept > 0)
        drop_oldest(buffer);
}

void event_buffer_add(struct event_buffer *buffer, const char *name, json_t *data)
{
    if (buffer->kept == EVENT_BUFFER_MAX)
        drop_oldest(buffer);
    struct buf *event = &buffer->events[++buffer->last % EVENT_BUFFER_MAX];
    struct event_topic *topic = &buffer->topics[buffer->last % EVENT_BUFFER_MAX];
    const char *channel = json_string_value(json_object_get(data, "channel"));
    *topic = (struct event_topic){.name = name};
    snprintf(topic->channel, sizeof topic->channel, "%s", channel != NULL ? channel : "");
    buffer->kept++;
    buf_init(event, EVENT_BUFFER_BYTES_MAX);
    buf_append_format(event, "event: %s\ndata: ", name);
    members_write(event, data);
    buf_append_slice(event, slice_of_text("\n\n"));
    CHECK(!event->overflown);
    buffer->bytes += event->length;
    while (buffer->bytes > EVENT_BUFFER_BYTES_MAX)
        drop_oldest(buffer);
}

void event_buffer_add_for(struct event_buffer *buffer, const char *name, json_t *data,
                          struct slice audience)
{
    CHECK(audience.length <= EVENT_AUDIENCE_BYTES);
    event_buffer_add(buffer, name, data);
    memcpy(buffer->topics[buffer->last % EVENT_BUFFER_MAX].audience, audience.bytes,
           audience.length);
}

enum err event_buffer_after(const struct event_buffer *buffer, uint64_t after, struct slice *text)
{
    if (after >= buffer->last)
        return ERR_NOT_FOUND;
    if (buffer->last - after > buffer->kept)
        return ERR_TOO_LARGE;
    *text = buf_slice(&buffer->events[(after + 1) % EVENT_BUFFER_MAX]);
    return ERR_OK;
}

const struct event_topic *event_buffer_topic(const struct event_buffer *buffer, uint64_t number)
{
    CHECK(number <= buffer->last && buffer->last - number < buffer->kept);
    return &buffer->topics[number % EVENT_BUFFER_MAX];
}
