// Bytes of a Redis client, read at once and in pieces: the same commands, or the same problem, and
// arguments that lie within what there is.
#include "base/check.h"
#include "front/resp/connection/command_reader.h"

// Reads all commands in pieces of so many bytes; what it found, as one sum.
static uint64_t read_all(struct slice input, size_t piece, bool is_stranger)
{
    struct command_reader reader;
    uint64_t sum = 0;
    size_t begin = 0;
    size_t there = 0;
    enum command_state state = COMMAND_PARTIAL;
    command_reader_init(&reader);
    reader.bytes_max = 160;
    while (state != COMMAND_BROKEN && !(state == COMMAND_PARTIAL && there == input.length)) {
        there = piece < input.length - there ? there + piece : input.length;
        do {
            struct slice left = slice_of(input.bytes + begin, there - begin);
            state = command_reader_read(&reader, left, is_stranger);
            size_t skipped = 0;
            if (state == COMMAND_OVERSIZED)
                state = command_reader_skip(&reader, left, &skipped);
            CHECK(skipped <= left.length);
            begin += skipped;
            if (state == COMMAND_OVERSIZED) {
                sum = sum * 31 + begin;
                continue;
            }
            if (state != COMMAND_WHOLE)
                break;
            CHECK(reader.length > 0 && reader.length <= left.length);
            for (size_t i = 0; i < reader.arguments.count; i++) {
                struct slice word = reader.arguments.items[i];
                for (size_t at = 0; at < word.length; at++)
                    sum = sum * 31 + word.bytes[at];
                sum = sum * 31 + 256;
            }
            sum = sum * 31 + 257;
            begin += reader.length;
            command_reader_next(&reader);
        } while (begin < there);
        if (begin == input.length)
            break;
    }
    if (state == COMMAND_BROKEN)
        sum = sum * 31 + (uint64_t)reader.problem.text[20];
    command_reader_release(&reader);
    return sum;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    if (length < 2)
        return 0;
    struct slice input = slice_of(bytes + 1, length - 1);
    size_t piece = 1 + bytes[0] / 2;
    bool is_stranger = (bytes[0] & 1) != 0;
    CHECK(read_all(input, input.length, is_stranger) == read_all(input, piece, is_stranger));
    return 0;
}
