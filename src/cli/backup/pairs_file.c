#include "cli/backup/pairs_file.h"

#include "base/base64.h"
#include "base/charset.h"
#include "base/csv.h"
#include "base/utc_time.h"
#include "base/utf8.h"

#include <strings.h>

enum { COMMAND_PARTS = 3, COMMAND_PARTS_MAX = 5, TIME_BYTES = 32 };

// --- writing

static bool ends_with(const char *path, const char *end)
{
    size_t length = strlen(path);
    size_t part = strlen(end);
    return length >= part && strcasecmp(path + length - part, end) == 0;
}

enum pairs_format pairs_format_of(const char *path)
{
    if (ends_with(path, ".csv") || ends_with(path, ".tsv"))
        return PAIRS_TABLE;
    return ends_with(path, ".resp") ? PAIRS_COMMANDS : PAIRS_NONE;
}

void pairs_begin(struct buf *out, enum pairs_format format)
{
    if (format == PAIRS_TABLE)
        buf_append_slice(out, slice_of_text("key,value,encoding,expires\r\n"));
}

// A zero, though UTF-8, is text to nobody.
static bool is_text(struct slice bytes)
{
    return utf8_is_valid(bytes) &&
           (bytes.length == 0 || memchr(bytes.bytes, 0, bytes.length) == NULL);
}

static void append_part(struct buf *out, struct slice part)
{
    buf_append_format(out, "$%zu\r\n", part.length);
    buf_append_slice(out, part);
    buf_append_slice(out, slice_of_text("\r\n"));
}

static void append_command(struct buf *out, const struct snapshot_entry *pair)
{
    struct buf time;
    buf_init(&time, TIME_BYTES);
    buf_append_format(&time, "%llu", (unsigned long long)pair->expiry_ms);
    buf_append_slice(out, slice_of_text(pair->expiry_ms != 0 ? "*5\r\n" : "*3\r\n"));
    append_part(out, slice_of_text("SET"));
    append_part(out, pair->key);
    append_part(out, pair->value);
    if (pair->expiry_ms != 0) {
        append_part(out, slice_of_text("PXAT"));
        append_part(out, buf_slice(&time));
    }
    buf_release(&time);
}

void pairs_append(struct buf *out, enum pairs_format format, const struct snapshot_entry *pair)
{
    bool plain = is_text(pair->key) && is_text(pair->value);
    if (format == PAIRS_COMMANDS) {
        append_command(out, pair);
        return;
    }
    if (plain) {
        csv_append(out, pair->key);
        buf_append_u8(out, ',');
        csv_append(out, pair->value);
    } else {
        base64_append(out, pair->key);
        buf_append_u8(out, ',');
        base64_append(out, pair->value);
    }
    buf_append_slice(out, slice_of_text(plain ? ",," : ",base64,"));
    if (pair->expiry_ms != 0)
        utc_time_append(out, pair->expiry_ms);
    buf_append_slice(out, slice_of_text("\r\n"));
}

// --- reading tables

enum column { KEY, VALUE, ENCODING, EXPIRES, COLUMNS };

// Whether the row in hand names the columns; where each is.
static bool take_columns(const struct csv *csv, size_t out[COLUMNS])
{
    static const char *const names[COLUMNS] = {"key", "value", "encoding", "expires"};
    for (size_t i = 0; i < COLUMNS; i++) {
        out[i] = 0;
        while (out[i] < csv->cell_count && !csv_is_named(csv->cells[out[i]], names[i]))
            out[i]++;
    }
    return out[KEY] < csv->cell_count && out[VALUE] < csv->cell_count;
}

static struct slice cell_of(const struct csv *csv, size_t column)
{
    return column < csv->cell_count ? csv->cells[column] : slice_of(NULL, 0);
}

static bool is_blank(const struct csv *csv)
{
    for (size_t i = 0; i < csv->cell_count; i++)
        if (charset_trim(csv->cells[i]).length > 0)
            return false;
    return true;
}

static enum err decode(struct slice *cell, struct buf *room)
{
    buf_clear(room);
    enum err error = base64_read(room, charset_trim(*cell));
    *cell = buf_slice(room);
    return error;
}

static enum err read_rows(struct csv *csv, const size_t columns[COLUMNS], pairs_visit *visit,
                          void *context, uint64_t *line, struct errmsg *detail)
{
    struct buf key_room;
    struct buf value_room;
    buf_init(&key_room, CSV_ROW_BYTES_MAX);
    buf_init(&value_room, CSV_ROW_BYTES_MAX);
    enum err error = ERR_OK;
    for (bool goes_on = true; goes_on && error == ERR_OK && csv_next(csv);) {
        struct snapshot_entry pair = {.key = cell_of(csv, columns[KEY]),
                                      .value = cell_of(csv, columns[VALUE])};
        struct slice encoding = charset_trim(cell_of(csv, columns[ENCODING]));
        struct slice expires = charset_trim(cell_of(csv, columns[EXPIRES]));
        *line = csv->row_line;
        if (is_blank(csv))
            continue;
        if (encoding.length > 0 &&
            (!csv_is_named(encoding, "base64") || decode(&pair.key, &key_room) != ERR_OK ||
             decode(&pair.value, &value_room) != ERR_OK))
            error = errmsg_set(
                detail, ERR_INVALID,
                "the encoding is base64, of key and value both, or nothing where they are text");
        else if (expires.length > 0 && utc_time_parse(expires, &pair.expiry_ms) != ERR_OK)
            error = errmsg_set(detail, ERR_INVALID,
                               "what expires says when, as 2026-03-01T12:30:00Z, or nothing");
        else if (csv->room.overflown)
            error = errmsg_set(detail, ERR_TOO_LARGE, "the row is too long");
        else
            goes_on = visit(context, csv->row_line, &pair);
    }
    buf_release(&key_room);
    buf_release(&value_room);
    return error;
}

static enum err read_table(struct slice bytes, pairs_visit *visit, void *context, uint64_t *line,
                           struct errmsg *detail)
{
    struct csv csv;
    struct buf room;
    struct slice text;
    size_t columns[COLUMNS];
    buf_init(&room, bytes.length * 2 + 1);
    enum err error = charset_read(bytes, &room, &text, detail);
    *line = 1;
    if (error == ERR_OK && !csv_begin(&csv, text, take_columns, columns)) {
        error = errmsg_set(detail, ERR_INVALID,
                           "a table names its columns first: 'key' and 'value', and perhaps "
                           "'encoding'");
    } else if (error == ERR_OK) {
        error = read_rows(&csv, columns, visit, context, line, detail);
        csv_release(&csv);
    }
    buf_release(&room);
    return error;
}

// --- reading commands

// A line such as "$12", whose first byte is `kind`.
static bool take_count(struct cursor *in, uint8_t kind, size_t *out)
{
    bool good = cursor_u8(in) == kind;
    uint8_t byte = cursor_u8(in);
    *out = 0;
    for (; good && byte >= '0' && byte <= '9' && *out < UINT32_MAX; byte = cursor_u8(in))
        *out = *out * 10 + (size_t)(byte - '0');
    return good && byte == '\r' && cursor_u8(in) == '\n' && !in->failed;
}

static bool take_line_end(struct cursor *in)
{
    return slice_equal(cursor_bytes(in, 2), slice_of_text("\r\n"));
}

static bool take_part(struct cursor *in, struct slice *out)
{
    size_t length;
    if (!take_count(in, '$', &length))
        return false;
    *out = cursor_bytes(in, length);
    return take_line_end(in);
}

// Decimal digits, and nothing else.
static bool read_time(struct slice text, uint64_t *out)
{
    *out = 0;
    for (size_t i = 0; i < text.length; i++) {
        uint8_t digit = (uint8_t)(text.bytes[i] - '0');
        if (digit > 9 || *out > UTC_TIME_MS_MAX)
            return false;
        *out = *out * 10 + digit;
    }
    return *out > 0 && *out <= UTC_TIME_MS_MAX;
}

static bool read_command(struct cursor *in, struct snapshot_entry *out)
{
    struct slice parts[COMMAND_PARTS_MAX];
    size_t count = 0;
    bool good =
        take_count(in, '*', &count) && (count == COMMAND_PARTS || count == COMMAND_PARTS_MAX);
    for (size_t i = 0; i < count && good; i++)
        good = take_part(in, &parts[i]);
    *out = (struct snapshot_entry){.key = good ? parts[1] : slice_of(NULL, 0),
                                   .value = good ? parts[2] : slice_of(NULL, 0)};
    return good && csv_is_named(parts[0], "set") &&
           (count == COMMAND_PARTS ||
            (csv_is_named(parts[3], "pxat") && read_time(parts[4], &out->expiry_ms)));
}

static enum err read_commands(struct slice bytes, pairs_visit *visit, void *context, uint64_t *line,
                              struct errmsg *detail)
{
    struct cursor in = cursor_of(bytes);
    bool goes_on = true;
    for (*line = 1; goes_on && cursor_left(&in) > 0; ++*line) {
        struct snapshot_entry pair;
        if (!read_command(&in, &pair))
            return errmsg_set(detail, ERR_INVALID,
                              "only whole commands SET KEY VALUE [PXAT TIME] are read here: "
                              "'redis-cli --pipe' sends others to a node's Redis port");
        goes_on = visit(context, *line, &pair);
    }
    return ERR_OK;
}

enum err pairs_read(struct slice text, enum pairs_format format, pairs_visit *visit, void *context,
                    uint64_t *line, struct errmsg *detail)
{
    return format == PAIRS_COMMANDS ? read_commands(text, visit, context, line, detail)
                                    : read_table(text, visit, context, line, detail);
}
