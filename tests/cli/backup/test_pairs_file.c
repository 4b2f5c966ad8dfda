#include "cli/backup/pairs_file.h"
#include "testing.h"

struct seen {
    size_t count;
    struct buf text; // "line:key=value;", with "@expiry" before the last if it has one
};

static bool see(void *context, uint64_t line, const struct snapshot_entry *pair)
{
    struct seen *seen = context;
    seen->count++;
    buf_append_format(&seen->text, "%llu:", (unsigned long long)line);
    buf_append_slice(&seen->text, pair->key);
    buf_append_u8(&seen->text, '=');
    buf_append_slice(&seen->text, pair->value);
    if (pair->expiry_ms != 0)
        buf_append_format(&seen->text, "@%llu", (unsigned long long)pair->expiry_ms);
    buf_append_u8(&seen->text, ';');
    return true;
}

// Reads `text`, which gives `expected`, or an error at `line`.
static void expect(enum pairs_format format, struct slice text, const char *expected, uint64_t line)
{
    struct seen seen = {.count = 0};
    struct errmsg detail;
    uint64_t at = 0;
    buf_init(&seen.text, 1000);
    enum err error = pairs_read(text, format, see, &seen, &at, &detail);
    assert_int_equal(error, line == 0 ? ERR_OK : ERR_INVALID);
    if (line != 0)
        assert_int_equal(at, line);
    else
        assert_true(slice_equal(buf_slice(&seen.text), slice_of_text(expected)));
    buf_release(&seen.text);
}

TEST(test_pairs_file__is_known_by_its_name)
{
    assert_int_equal(pairs_format_of("a.CSV"), PAIRS_TABLE);
    assert_int_equal(pairs_format_of("a.tsv"), PAIRS_TABLE);
    assert_int_equal(pairs_format_of("a.csv.resp"), PAIRS_COMMANDS);
    assert_int_equal(pairs_format_of("csv"), PAIRS_NONE);
    assert_int_equal(pairs_format_of("-"), PAIRS_NONE);
}

TEST(test_pairs_file__what_was_written_is_read_as_it_was)
{
    static const char *const texts[] = {"plain",  "",     " blank ", "a,b;c\td", "\"quoted\"",
                                        "a\r\nb", "=1+1", "'=1+1",   "'",        "''=1",
                                        "-",      "\xff", " \"x\"",  "\xc3\xbc", "'-5"};
    for (int format = PAIRS_TABLE; format <= PAIRS_COMMANDS; format++) {
        for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
            struct buf file;
            struct buf expected;
            struct seen seen = {.count = 0};
            struct errmsg detail;
            uint64_t line;
            buf_init(&file, 1000);
            buf_init(&expected, 1000);
            buf_init(&seen.text, 1000);
            pairs_begin(&file, (enum pairs_format)format);
            const struct snapshot_entry pair = {.key = slice_of_text("k"),
                                                .value = slice_of_text(texts[i]),
                                                .expiry_ms = i % 2 * 1700000000001};
            pairs_append(&file, (enum pairs_format)format, &pair);
            assert_int_equal(
                pairs_read(buf_slice(&file), (enum pairs_format)format, see, &seen, &line, &detail),
                ERR_OK);
            buf_append_format(&expected, "%d:k=%s%s;", format == PAIRS_TABLE ? 2 : 1, texts[i],
                              i % 2 == 0 ? "" : "@1700000000001");
            assert_true(slice_equal(buf_slice(&seen.text), buf_slice(&expected)));
            buf_release(&seen.text);
            buf_release(&expected);
            buf_release(&file);
        }
    }
}

TEST(test_pairs_file__tables_as_people_save_them)
{
    expect(PAIRS_TABLE, slice_of_text("My keys\n\n Value ;KEY\n1;a\n\n;;\n\"2;\";b\n"),
           "4:a=1;7:b=2;;", 0);
    expect(PAIRS_TABLE, slice_of_text("\xef\xbb\xbfkey\tvalue\r\na\t1"), "2:a=1;", 0);
    expect(PAIRS_TABLE, slice_of("k\0e\0y\0,\0v\0a\0l\0u\0e\0\n\0a\0,\0001\0", 26), "2:a=1;", 0);
    expect(PAIRS_TABLE, slice_of_text("key,value,encoding\nYQ==,MQ==,base64\n"), "2:a=1;", 0);
    expect(PAIRS_TABLE, slice_of_text("key,value,encoding\na,1,\na,1,hex\n"), "", 3);
    expect(PAIRS_TABLE, slice_of_text("a,1\nb,2\n"), "", 1);
    expect(PAIRS_TABLE, slice_of_text("key,expires,value\na, ,1\nb,1970-01-01T00:00:01Z,2\n"),
           "2:a=1;3:b=2@1000;", 0);
    expect(PAIRS_TABLE, slice_of_text("key,expires,value\na,soon,1\n"), "", 2);
}

TEST(test_pairs_file__commands_are_whole_and_set)
{
    expect(PAIRS_COMMANDS, slice_of_text("*3\r\n$3\r\nset\r\n$1\r\na\r\n$1\r\n1\r\n"), "1:a=1;", 0);
    expect(PAIRS_COMMANDS, slice_of_text("*3\r\n$3\r\nSET\r\n$1\r\na\r\n$9\r\n1\r\n"), "", 1);
    expect(PAIRS_COMMANDS,
           slice_of_text("*5\r\n$3\r\nSET\r\n$1\r\na\r\n$1\r\n1\r\n$2\r\nEX\r\n$1\r\n9\r\n"), "",
           1);
    expect(PAIRS_COMMANDS, slice_of_text("*2\r\n$3\r\nGET\r\n$1\r\na\r\n"), "", 1);
    expect(PAIRS_COMMANDS, slice_of_text("SET a 1\r\n"), "", 1);
}
