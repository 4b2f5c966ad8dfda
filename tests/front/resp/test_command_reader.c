#include "front/resp/connection/command_reader.h"
#include "testing.h"

// Reads all commands of `text`, of which `piece` more bytes are there each time, and writes their
// arguments with a bar behind each and a line end behind a command.
static void read_all(const char *text, size_t piece, bool is_stranger, struct buf *out)
{
    struct command_reader reader;
    size_t length = strlen(text);
    size_t begin = 0;
    size_t there = 0;
    command_reader_init(&reader);
    reader.bytes_max = 100;
    buf_init(out, 4096);
    while (begin < length) {
        enum command_state state =
            command_reader_read(&reader, slice_of(text + begin, there - begin), is_stranger);
        size_t skipped = 0;
        if (state == COMMAND_OVERSIZED)
            state = command_reader_skip(&reader, slice_of(text + begin, there - begin), &skipped);
        begin += skipped;
        if (state == COMMAND_OVERSIZED) {
            buf_append_format(out, "oversized\n");
            continue;
        }
        if (state == COMMAND_BROKEN) {
            buf_append_format(out, "%s", reader.problem.text);
            break;
        }
        if (state == COMMAND_PARTIAL && there == length)
            break;
        if (state == COMMAND_PARTIAL) {
            assert_true(reader.missing > 0);
            there = there + piece < length ? there + piece : length;
            continue;
        }
        for (size_t i = 0; i < reader.arguments.count; i++) {
            buf_append_slice(out, reader.arguments.items[i]);
            buf_append_u8(out, '|');
        }
        buf_append_u8(out, '\n');
        begin += reader.length;
        command_reader_next(&reader);
    }
    buf_append_u8(out, 0);
    command_reader_release(&reader);
}

static void expect(const char *text, const char *commands)
{
    for (size_t piece = 1; piece <= strlen(text) + 1; piece++) {
        struct buf found;
        read_all(text, piece, false, &found);
        assert_string_equal((const char *)found.bytes, commands);
        buf_release(&found);
    }
}

TEST(test_command_reader__reads_arrays_in_any_pieces)
{
    expect("*2\r\n$3\r\nGET\r\n$1\r\na\r\n", "GET|a|\n");
    expect("*1\r\n$4\r\nPING\r\n*2\r\n$4\r\nECHO\r\n$4\r\na\r\nb\r\n", "PING|\nECHO|a\r\nb|\n");
    expect("*1\r\n$0\r\n\r\n*0\r\n*-1\r\n", "|\n\n\n");
    expect("*2\r\n$3\r\nGET\r\n$1\r\n", "");
}

TEST(test_command_reader__skips_oversized_commands)
{
#define LONG_ARGUMENT                                                                              \
    "$50\r\nPING\r\nPING\r\nPING\r\nPING\r\nPING\r\nPING\r\nPING\r\nPING\r\n$1\r\n"
    expect("*2\r\n" LONG_ARGUMENT LONG_ARGUMENT "GET a\r\n", "oversized\nGET|a|\n");
    expect("*3\r\n" LONG_ARGUMENT LONG_ARGUMENT "$0\r\n\r\nGET a\r\n", "oversized\nGET|a|\n");
    expect("*4\r\n$0\r\n\r\n$0\r\n\r\n$0\r\n\r\n$0\r\n\r\nGET a\r\n", "oversized\nGET|a|\n");
    expect("*3\r\n" LONG_ARGUMENT LONG_ARGUMENT "$x\r\n",
           "ERR Protocol error: invalid bulk length");
}

TEST(test_command_reader__reads_typed_lines)
{
    expect("set  a b\r\n\r\nget a\n", "set|a|b|\n\nget|a|\n");
    expect("set a \"b \\x41\\n\\\"\"\r\n", "set|a|b A\n\"|\n");
    expect("set a 'it\\'s \\n'\r\n", "set|a|it's \\n|\n");
    expect("set a \"b\r\n", "ERR Protocol error: unbalanced quotes in request");
    expect("set a \"b\"c\r\n", "ERR Protocol error: unbalanced quotes in request");
}

TEST(test_command_reader__says_what_is_broken)
{
    expect("*x\r\n", "ERR Protocol error: invalid multibulk length");
    expect("*1048577\r\n", "ERR Protocol error: invalid multibulk length");
    expect("*1\r\n:1\r\n", "ERR Protocol error: expected '$' before the length of an argument");
    expect("*1\r\n$-1\r\n", "ERR Protocol error: invalid bulk length");
    expect("*1\r\n$536870913\r\n", "ERR Protocol error: invalid bulk length");
}

TEST(test_command_reader__takes_little_of_strangers)
{
    struct buf found;
    read_all("*11\r\n", 5, true, &found);
    assert_string_equal((const char *)found.bytes,
                        "ERR Protocol error: unauthenticated multibulk length");
    buf_release(&found);
    read_all("*1\r\n$16385\r\n", 5, true, &found);
    assert_string_equal((const char *)found.bytes,
                        "ERR Protocol error: unauthenticated bulk length");
    buf_release(&found);
}

TEST(test_command_reader__ends_lines_that_are_too_long)
{
    static char text[COMMAND_LINE_BYTES_MAX + 2];
    struct command_reader reader;
    memset(text, 'a', sizeof text);
    command_reader_init(&reader);
    assert_int_equal(command_reader_read(&reader, slice_of(text, sizeof text), false),
                     COMMAND_BROKEN);
    command_reader_release(&reader);
}
