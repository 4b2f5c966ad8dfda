#include "core/effect/parcel_stream.h"
#include "testing.h"

// Sends a message in two fragments, and returns the length of what is delivered.
static size_t deliver(struct parcel_stream *stream, const char *first, const char *second)
{
    for (unsigned i = 0; i < 2; i++) {
        const struct message message = {.kind = MESSAGE_PIECE,
                                        .piece = {.position = stream->position,
                                                  .last = i == 1,
                                                  .bytes = slice_of_text(i == 0 ? first : second)}};
        assert_true(parcel_stream_take(stream, &message));
    }
    size_t length = parcel_stream_whole(stream).length;
    if (length > 0)
        parcel_stream_go_on(stream);
    return length;
}

TEST(test_parcel_stream__a_message_over_the_limit_is_dropped_and_not_truncated)
{
    struct parcel_stream stream;
    parcel_stream_init(&stream);
    stream.message.max = 8;
    assert_int_equal(deliver(&stream, "1234", "56789"), 0);
    assert_int_equal(deliver(&stream, "123456789", "0"), 0);
    assert_int_equal(deliver(&stream, "1234", "5678"), 8);
    parcel_stream_release(&stream);
}
