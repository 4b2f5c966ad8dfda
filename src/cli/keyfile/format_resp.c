// Keys as Redis commands, the input of `redis-cli --pipe`.
//
// A command is either a RESP array of bulk strings or an inline command: one line of words, with
// the quoting of redis-cli. Only commands that replace a whole key can be imported: those that set
// a string unconditionally, and the series of element_commands.h.
#include "cli/keyfile/key_format.h"

#include "base/csv.h"
#include "base/integer.h"
#include "base/text.h"
#include "cli/keyfile/element_commands.h"
#include "redis_format/words.h"

enum {
    COUNT_LINE_BYTES_MAX = 16,
    LINE_BYTES_MAX = 33 << 20, // enough for the largest value with every byte written as \xFF
    COMMAND_BYTES_MAX = CHUNK_BYTES_MAX + LONG_KEY_BYTES_MAX + 4096,
};

struct resp_parser {
    struct key_reader *reader;
    uint64_t line;      // the line number of the next unread byte
    struct buf word;    // the word of an inline command that is being read
    struct buf command; // the length-prefixed words of the current command
    size_t count;
};

static bool resp_recognizes(struct slice start)
{
    start = text_trim(start);
    return (start.length > 1 && start.bytes[0] == '*' && text_is_digit(start.bytes[1])) ||
           text_begins(start, "set ") || text_begins(start, "setex ") ||
           text_begins(start, "psetex ") || text_begins(start, "del ") ||
           text_begins(start, "select 0");
}

static void consume(struct resp_parser *parser, struct slice bytes)
{
    for (size_t i = 0; i < bytes.length; i++)
        parser->line += bytes.bytes[i] == '\n';
    input_skip(&parser->reader->input, bytes.length);
}

static enum err unsupported(struct resp_parser *parser)
{
    return errmsg_set(&parser->reader->problem, ERR_INVALID,
                      "only SET KEY VALUE [EX|PX|EXAT|PXAT TIME], SETEX, PSETEX and collections "
                      "as 'export' writes them can be imported; send other commands to a Redis "
                      "port with 'redis-cli --pipe'");
}

static enum err too_large(struct resp_parser *parser)
{
    return errmsg_set(
        &parser->reader->problem, ERR_TOO_LARGE,
        "the command is too long; a key has at most %u KiB, and a value at most %u MiB",
        LONG_KEY_BYTES_MAX >> 10, VALUE_BYTES_MAX >> 20);
}

static enum err add_word(struct resp_parser *parser, struct slice word)
{
    parser->count++;
    buf_append_counted(&parser->command, word);
    return parser->command.overflown ? too_large(parser) : ERR_OK;
}

// --- RESP arrays

static enum err resp_malformed(struct resp_parser *parser)
{
    return errmsg_set(&parser->reader->problem, ERR_INVALID,
                      "the command is truncated, or a length in it does not match the data");
}

// Reads a RESP length line such as "$12". Sets `line_end` to the line ending that it used.
static bool read_count(struct resp_parser *parser, char kind, size_t *count, struct slice *line_end)
{
    struct slice text = input_peek(&parser->reader->input, COUNT_LINE_BYTES_MAX);
    size_t at = 1;
    if (text.length == 0 || text.bytes[0] != (uint8_t)kind)
        return false;
    for (*count = 0;
         at < text.length && at < COUNT_LINE_BYTES_MAX - 2 && text_is_digit(text.bytes[at]); at++)
        *count = *count * 10 + (size_t)(text.bytes[at] - '0');
    struct slice rest = slice_of(text.bytes + at, text.length - at);
    *line_end = slice_of_text(slice_begins(rest, slice_of_text("\r")) ? "\r\n" : "\n");
    if (at == 1 || !slice_begins(rest, *line_end))
        return false;
    consume(parser, slice_of(text.bytes, at + line_end->length));
    return true;
}

// Reads a RESP bulk string. Its data must be followed by the same line ending (CRLF or LF) as its
// "$N" line. This check detects a file whose line endings were converted, which corrupts values
// that contain line breaks.
static enum err read_bulk_string(struct resp_parser *parser)
{
    size_t length;
    struct slice line_end;
    if (!read_count(parser, '$', &length, &line_end))
        return resp_malformed(parser);
    if (length > VALUE_BYTES_MAX)
        return too_large(parser);
    struct slice text = input_peek(&parser->reader->input, length + line_end.length);
    if (text.length == length && length > 0 && text.bytes[length - 1] != '\n')
        line_end.length = 0; // an editor removed the file's last line ending
    if (text.length < length + line_end.length ||
        !slice_equal(slice_of(text.bytes + length, line_end.length), line_end))
        return resp_malformed(parser);
    enum err error = add_word(parser, slice_of(text.bytes, length));
    consume(parser, slice_of(text.bytes, length + line_end.length));
    return error;
}

static enum err read_resp_array(struct resp_parser *parser)
{
    size_t count;
    struct slice line_end;
    if (!read_count(parser, '*', &count, &line_end))
        return resp_malformed(parser);
    enum err error = ERR_OK;
    while (error == ERR_OK && parser->count < count)
        error = read_bulk_string(parser);
    return error;
}

// --- inline commands

// Returns the next line, including its line ending. A very long line may be cut short, but the
// result is then still longer than LINE_BYTES_MAX.
static struct slice peek_line(struct input *input)
{
    for (size_t searched = 0;;) {
        struct slice text = input_peek(input, searched + 1);
        if (text.length == searched || searched > LINE_BYTES_MAX)
            return text;
        const uint8_t *end = memchr(text.bytes + searched, '\n', text.length - searched);
        if (end != NULL)
            return slice_of(text.bytes, (size_t)(end + 1 - text.bytes));
        searched = text.length;
    }
}

static enum err read_inline(struct resp_parser *parser)
{
    struct slice line = peek_line(&parser->reader->input);
    struct slice rest = text_trim(line);
    enum err error = line.length > LINE_BYTES_MAX ? too_large(parser) : ERR_OK;
    bool is_comment = text_begins(rest, "#");
    if (is_comment)
        key_reader_warn(parser->reader, KEY_WARNING_NOT_DATA);
    while (error == ERR_OK && !is_comment && words_remain(&rest)) {
        buf_clear(&parser->word);
        if (words_take(&rest, &parser->word))
            error = add_word(parser, buf_slice(&parser->word));
        else
            error = errmsg_set(&parser->reader->problem, ERR_INVALID,
                               "a quote is not closed, or text follows the closing quote");
    }
    consume(parser, line);
    return error;
}

// --- converting a command to a row

static struct slice word_at(const struct resp_parser *parser, size_t index)
{
    struct cursor in = cursor_of(buf_slice(&parser->command));
    for (size_t i = 0; i < index; i++)
        (void)cursor_counted(&in);
    return cursor_counted(&in);
}

// One accepted syntax of a Redis command, with the word positions of its arguments. The key is
// always the first argument.
struct form {
    const char *command;
    size_t count;
    const char *option; // the required fourth word, such as "ex", or NULL
    size_t value;
    size_t time; // the position of the expiry argument, or 0 if there is none
    enum key_role time_role;
};

static const struct form *find_form(const struct resp_parser *parser)
{
    static const struct form forms[] = {
        {"set", 3, NULL, 2, 0, KEY_ROLE_NONE},         {"set", 5, "ex", 2, 4, KEY_ROLE_TTL_S},
        {"set", 5, "px", 2, 4, KEY_ROLE_TTL_MS},       {"set", 5, "exat", 2, 4, KEY_ROLE_EXPIRES_S},
        {"set", 5, "pxat", 2, 4, KEY_ROLE_EXPIRES_MS}, {"setex", 4, NULL, 3, 2, KEY_ROLE_TTL_S},
        {"psetex", 4, NULL, 3, 2, KEY_ROLE_TTL_MS},
    };
    for (const struct form *form = forms; form < forms + sizeof forms / sizeof *forms; form++)
        if (form->count == parser->count && csv_is_named(word_at(parser, 0), form->command) &&
            (form->option == NULL || csv_is_named(word_at(parser, 3), form->option)))
            return form;
    return NULL;
}

static enum err convert_command(struct resp_parser *parser)
{
    // Redis append-only files and dump tools begin by selecting the default database.
    if (parser->count == 0 || (parser->count == 2 && csv_is_named(word_at(parser, 0), "select") &&
                               csv_is_named(word_at(parser, 1), "0")))
        return ERR_OK;
    const struct form *form = find_form(parser);
    enum err error = form != NULL
                         ? element_commands_finish(parser->reader)
                         : element_commands_read(parser->reader, buf_slice(&parser->command));
    if (error != ERR_OK || form == NULL)
        return error == ERR_NOT_FOUND ? unsupported(parser) : error;
    int64_t time;
    if (form->time > 0 && (!integer_read(word_at(parser, form->time), &time) || time <= 0))
        return errmsg_set(&parser->reader->problem, ERR_INVALID,
                          "the expiry time must be a positive integer");
    const struct key_field fields[] = {
        {slice_of_text("key"), KEY_ROLE_KEY, KEY_FIELD_BYTES, word_at(parser, 1)},
        {slice_of_text("value"), KEY_ROLE_VALUE, KEY_FIELD_BYTES, word_at(parser, form->value)},
        {slice_of_text("time"), form->time_role, KEY_FIELD_BYTES, word_at(parser, form->time)},
    };
    return key_reader_row(parser->reader, fields, form->time > 0 ? 3 : 2, KEY_ORIGIN_UNKNOWN);
}

static enum err read_commands(struct key_reader *reader)
{
    struct resp_parser parser = {.reader = reader, .line = 1};
    enum err error = ERR_OK;
    reader->has_commands = true;
    buf_init(&parser.word, LINE_BYTES_MAX);
    buf_init(&parser.command, COMMAND_BYTES_MAX);
    for (struct slice next; error == ERR_OK && (next = input_peek(&reader->input, 1)).length > 0;) {
        reader->line = parser.line;
        parser.count = 0;
        buf_clear(&parser.command);
        error = next.bytes[0] == '*' ? read_resp_array(&parser) : read_inline(&parser);
        if (error == ERR_OK)
            error = convert_command(&parser);
    }
    buf_release(&parser.word);
    buf_release(&parser.command);
    return error != ERR_OK ? error : element_commands_finish(reader);
}

// --- writing

static void write_resp_command(struct buf *out, const struct snapshot_entry *entry)
{
    char time[INTEGER_TEXT_BYTES_MAX];
    struct buf command;
    buf_init(&command, SIZE_MAX);
    buf_append_counted(&command, slice_of_text("SET"));
    buf_append_counted(&command, entry->key);
    buf_append_counted(&command, entry->value);
    if (entry->expiry_ms != 0) {
        buf_append_counted(&command, slice_of_text("PXAT"));
        buf_append_counted(&command,
                           slice_of(time, integer_write((int64_t)entry->expiry_ms, time)));
    }
    element_commands_append(out, buf_slice(&command));
    buf_release(&command);
}

const struct key_format key_format_resp = {.extension = ".resp",
                                           .header = "",
                                           .recognizes = resp_recognizes,
                                           .read = read_commands,
                                           .write = write_resp_command,
                                           .write_chunk = element_commands_write};
