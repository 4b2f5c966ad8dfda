#include "front/http/server/event_buffer.h"

#include "base/check.h"
#include "json/members.h"
#include "testing.h"

#include <stdlib.h>

static void add(struct event_buffer *buffer, uint64_t number)
{
    json_t *data = json_object();
    members_put_number(data, "n", number);
    event_buffer_add(buffer, "x", data);
}

TEST(test_event_buffer__keeps_the_newest_events)
{
    struct event_buffer *buffer = memory_zeroed(1, sizeof *buffer);
    struct slice text;
    assert_int_equal(event_buffer_after(buffer, 0, &text), ERR_NOT_FOUND);
    for (uint64_t i = 1; i <= EVENT_BUFFER_MAX + 1; i++)
        add(buffer, i);
    assert_int_equal(event_buffer_after(buffer, 0, &text), ERR_TOO_LARGE);
    assert_int_equal(event_buffer_after(buffer, 1, &text), ERR_OK);
    assert_true(slice_equal(text, slice_of_text("event: x\ndata: {\"n\":2}\n\n")));
    assert_int_equal(event_buffer_after(buffer, EVENT_BUFFER_MAX, &text), ERR_OK);
    assert_int_equal(event_buffer_after(buffer, EVENT_BUFFER_MAX + 1, &text), ERR_NOT_FOUND);
    event_buffer_release(buffer);
    free(buffer);
}

TEST(test_event_buffer__is_bounded_in_bytes)
{
    struct event_buffer *buffer = memory_zeroed(1, sizeof *buffer);
    struct slice text;
    enum { LARGE = EVENT_BUFFER_BYTES_MAX / 4 };
    char *large = memory_new(LARGE);
    memset(large, 'x', LARGE);
    for (int i = 0; i < 10; i++) {
        json_t *data = json_object();
        members_put(data, "text", json_stringn(large, LARGE));
        event_buffer_add(buffer, "x", data);
        assert_true(buffer->bytes <= EVENT_BUFFER_BYTES_MAX);
    }
    assert_int_equal(buffer->kept, 3);
    assert_int_equal(event_buffer_after(buffer, 6, &text), ERR_TOO_LARGE);
    assert_int_equal(event_buffer_after(buffer, 7, &text), ERR_OK);
    event_buffer_release(buffer);
    free(buffer);
    free(large);
}
