// Tables of keys: CSV and TSV.
//
// The header names the columns and determines the separator. Brusio writes the columns key, value,
// encoding and expires. If the key or the value is not text, both are written in Base64 and the
// encoding column is "base64". A table with those four columns is treated as a Brusio export. The
// reader removes spreadsheet formula guards (leading apostrophes, base/csv.h) only from exports.
//
// In a row of a collection, the value is a JSON array (element_json.h) and the encoding is the
// type. The word "base64" follows if the key is in Base64, and "more" if the next row continues it.
#include "cli/keyfile/key_format.h"

#include "base/base64.h"
#include "base/csv.h"
#include "base/text.h"
#include "base/utc_time.h"
#include "base/utf8.h"
#include "cli/keyfile/element_json.h"

struct table {
    struct key_reader *reader;
    // A CSV reader that stays on the header row, so that the column names remain available.
    struct csv header;
    char numbered_names[CSV_CELLS_MAX][sizeof "column 256"]; // for columns without a name
    struct key_field fields[CSV_CELLS_MAX];
    size_t required_cells; // a row needs this many cells to reach the key and value columns
    bool is_export;
    bool is_padded; // the header has spaces around its names, so the rows probably do too
};

// --- the header

// Sets `columns[role]` to the 1-based position of the column with that role (key, value and so on),
// or to 0 if there is none. Returns whether the row names both a key column and a value column.
static bool find_columns(const struct csv *csv, size_t columns[])
{
    memset(columns, 0, (KEY_ROLE_NONE + 1) * sizeof *columns);
    for (size_t i = 0; i < csv->cell_count; i++)
        columns[key_role_of(csv->cells[i])] = i + 1;
    return columns[KEY_ROLE_KEY] + columns[KEY_ROLE_KEY_BASE64] > 0 &&
           columns[KEY_ROLE_VALUE] + columns[KEY_ROLE_VALUE_BASE64] > 0;
}

static bool csv_recognizes(struct slice start)
{
    struct csv csv;
    size_t columns[KEY_ROLE_NONE + 1];
    bool found = csv_begin(&csv, start, find_columns, columns);
    if (found)
        csv_release(&csv);
    return found;
}

static bool has_spaces_around(struct slice cell)
{
    return text_trim(cell).length < cell.length;
}

static void describe_columns(struct table *table, const size_t columns[])
{
    table->is_export = columns[KEY_ROLE_ENCODING] > 0 && columns[KEY_ROLE_EXPIRES] > 0;
    for (size_t i = 0; i < table->header.cell_count; i++) {
        struct key_field *field = &table->fields[i];
        field->name = text_trim(table->header.cells[i]);
        field->role = key_role_of(field->name);
        table->is_padded |=
            field->role <= KEY_ROLE_TTL_MS && has_spaces_around(table->header.cells[i]);
        if (field->role <= KEY_ROLE_VALUE_BASE64)
            table->required_cells = i + 1;
        if (field->name.length == 0) {
            snprintf(table->numbered_names[i], sizeof table->numbered_names[i], "column %u",
                     (uint8_t)i + 1u);
            field->name = slice_of_text(table->numbered_names[i]);
        }
    }
}

// --- reading rows

// Returns whether the row has only whitespace. In a Brusio export, an unquoted cell of spaces
// counts as data, because earlier Brusio releases did not quote keys that consist of spaces.
static bool is_blank(const struct table *table, const struct csv *csv)
{
    for (size_t i = 0; i < csv->cell_count; i++) {
        bool is_data = csv->quoted[i] || (table->is_export && csv->cell_count > 1);
        if ((is_data ? csv->cells[i] : text_trim(csv->cells[i])).length > 0)
            return false;
    }
    return true;
}

// Concatenated files repeat the header row, possibly after another byte-order mark.
static bool repeats_header(const struct table *table, const struct csv *csv)
{
    static const char mark[] = "\xef\xbb\xbf";
    bool same = csv->cell_count == table->header.cell_count;
    for (size_t i = 0; i < csv->cell_count && same; i++) {
        struct slice cell = csv->cells[i];
        if (slice_begins(cell, slice_of_text(mark)))
            cell = slice_of(cell.bytes + strlen(mark), cell.length - strlen(mark));
        same = slice_equal(cell, table->header.cells[i]);
    }
    return same;
}

static bool contains_any(struct slice text, const char *bytes)
{
    for (; *bytes != '\0' && text.length > 0; bytes++)
        if (memchr(text.bytes, *bytes, text.length) != NULL)
            return true;
    return false;
}

// Markdown and psql draw a line such as `---|---` or `---+---` under the header.
static bool is_ruler(const struct table *table, const struct csv *csv)
{
    if (csv->separator != '|' || csv->row_line != table->header.line)
        return false;
    for (size_t i = 0; i < csv->room.length; i++)
        if (!contains_any(slice_of(csv->room.bytes + i, 1), "-+: "))
            return false;
    return true;
}

// Returns whether the cell contains a backslash escape such as \t or \N, which PostgreSQL and MySQL
// write in their tab-separated formats.
static bool has_escape(struct slice cell)
{
    for (size_t i = 0; i + 1 < cell.length; i++)
        if (cell.bytes[i] == '\\' && contains_any(slice_of(cell.bytes + i + 1, 1), "\\ntrN"))
            return true;
    return false;
}

// Removes a cell's formula guard: the leading apostrophe that an export adds so that spreadsheets
// do not evaluate the cell. An export also quotes such cells, but a spreadsheet drops the quotes
// when it saves the file. In an unquoted cell, the apostrophe is therefore ambiguous and may cause
// a warning.
static struct slice remove_guard(const struct table *table, struct slice cell, bool quoted)
{
    struct slice unguarded = csv_without_guard(cell);
    if (unguarded.length == cell.length || (table->is_export && quoted))
        return unguarded;
    // A cell such as '-Xmx2g' ends with an apostrophe too. Treat the pair as data, not as a guard.
    bool is_enclosed = cell.bytes[cell.length - 1] == '\'';
    bool removes = table->is_export && !is_enclosed;
    if (table->is_export || !is_enclosed)
        key_reader_warn(table->reader,
                        removes ? KEY_WARNING_GUARD_REMOVED : KEY_WARNING_GUARD_KEPT);
    return removes ? unguarded : cell;
}

// Returns the text of a key or value cell. Warns about spaces, quotes and backslashes that other
// programs might interpret differently.
static struct slice interpret_cell(const struct table *table, const struct csv *csv, size_t index)
{
    struct slice cell = csv->cells[index];
    bool quoted = csv->quoted[index];
    if (!quoted && has_spaces_around(cell) && table->is_padded) {
        key_reader_warn(table->reader, KEY_WARNING_SPACES_REMOVED);
        cell = text_trim(cell);
    } else if (!quoted && has_spaces_around(cell) && !table->is_export) {
        key_reader_warn(table->reader, KEY_WARNING_SPACES_KEPT);
    }
    if (csv->separator == '\t' && !table->is_export) {
        if (quoted && !table->header.quoted[index] && !contains_any(cell, "\t\r\n\""))
            key_reader_warn(table->reader, KEY_WARNING_QUOTES_REMOVED);
        if (has_escape(cell))
            key_reader_warn(table->reader, KEY_WARNING_BACKSLASH_KEPT);
    }
    return remove_guard(table, cell, quoted);
}

static bool is_total_label(struct slice cell)
{
    return (csv_is_named(cell, "total") && cell.bytes[0] == 'T') ||
           csv_is_named(cell, "grand total");
}

static enum err check_shape(const struct table *table, const struct csv *csv)
{
    struct key_reader *reader = table->reader;
    size_t filled = csv->cell_count;
    while (filled > 0 && csv->cells[filled - 1].length == 0)
        filled--;
    if (csv->has_stray_quote && csv->separator != '\t')
        return errmsg_set(&reader->problem, ERR_INVALID,
                          "text follows a closing quote; quote the whole cell, and write a quote "
                          "inside it as \"\"");
    if (csv->cell_count < table->required_cells || filled > table->header.cell_count)
        return errmsg_set(
            &reader->problem, ERR_INVALID, "the row has %zu cell%s, but the header has %zu; %s",
            csv->cell_count, csv->cell_count == 1 ? "" : "s", table->header.cell_count,
            filled > table->header.cell_count ? "quote cells that contain the separator"
                                              : "each row needs a key and a value");
    if (!table->is_export && is_total_label(csv->cells[0]))
        key_reader_warn(reader, KEY_WARNING_TOTAL_ROW);
    if (csv->has_stray_quote)
        key_reader_warn(reader, KEY_WARNING_QUOTES_KEPT);
    if (csv->cell_count != table->header.cell_count)
        key_reader_warn(reader, KEY_WARNING_CELL_COUNT);
    return ERR_OK;
}

static enum err read_row(struct table *table, const struct csv *csv)
{
    table->reader->line = csv->row_line;
    if (is_blank(table, csv) || csv->row_line == table->header.row_line)
        return ERR_OK;
    if (csv->row_line < table->header.row_line || repeats_header(table, csv) ||
        is_ruler(table, csv)) {
        key_reader_warn(table->reader, KEY_WARNING_NOT_DATA);
        return ERR_OK;
    }
    enum err error = check_shape(table, csv);
    if (error != ERR_OK)
        return error;
    size_t count =
        csv->cell_count < table->header.cell_count ? csv->cell_count : table->header.cell_count;
    for (size_t i = 0; i < count; i++)
        table->fields[i].content = table->fields[i].role <= KEY_ROLE_VALUE_BASE64
                                       ? interpret_cell(table, csv, i)
                                       : text_trim(csv->cells[i]);
    return key_reader_row(table->reader, table->fields, count,
                          table->is_export ? KEY_ORIGIN_BRUSIO : KEY_ORIGIN_UNKNOWN);
}

static enum err read_rows(struct table *table)
{
    struct csv csv;
    enum err error = ERR_OK;
    csv_init_input(&csv, &table->reader->input, (char)table->header.separator);
    csv.keeps_guards = true;
    while (error == ERR_OK && csv_next(&csv))
        error = read_row(table, &csv);
    if (csv.error != ERR_OK) {
        table->reader->line = csv.row_line;
        table->reader->problem = csv.problem;
        error = csv.error;
    }
    csv_release(&csv);
    return error;
}

static enum err read_table(struct key_reader *reader)
{
    struct table table = {.reader = reader};
    size_t columns[KEY_ROLE_NONE + 1];
    struct slice start = input_peek(&reader->input, KEY_FORMAT_START_BYTES);
    if (!csv_begin(&table.header, start, find_columns, columns))
        return errmsg_set(&reader->problem, ERR_INVALID,
                          "the table has no header; add a first row that names the columns, such "
                          "as key,value");
    describe_columns(&table, columns);
    enum err error = read_rows(&table);
    csv_release(&table.header);
    return error;
}

// --- writing

// NUL is valid UTF-8, but spreadsheets and text tools do not preserve it.
static bool is_text(struct slice bytes)
{
    return utf8_is_valid(bytes) &&
           (bytes.length == 0 || memchr(bytes.bytes, 0, bytes.length) == NULL);
}

// Base64 may begin with `+`, which spreadsheets treat as a formula. csv_append escapes it.
static void append_base64_cell(struct buf *out, struct slice bytes)
{
    struct buf text;
    buf_init(&text, SIZE_MAX);
    base64_append(&text, bytes);
    csv_append(out, buf_slice(&text));
    buf_release(&text);
}

// Returns whether a key can be written as text. The empty key is written as Base64 instead, so that
// an import can distinguish it from a blank cell.
static bool is_plain_key(struct slice key)
{
    return key.length > 0 && is_text(key);
}

static void end_row(struct buf *out, uint64_t expiry_ms)
{
    if (expiry_ms != 0)
        utc_time_append(out, expiry_ms);
    buf_append_slice(out, slice_of_text("\r\n"));
}

static void write_row(struct buf *out, const struct snapshot_entry *entry, char separator)
{
    bool plain = is_plain_key(entry->key) && is_text(entry->value);
    void (*append_cell)(struct buf *, struct slice) = plain ? csv_append : append_base64_cell;
    append_cell(out, entry->key);
    buf_append_u8(out, (uint8_t)separator);
    append_cell(out, entry->value);
    buf_append_format(out, "%c%s%c", separator, plain ? "" : "base64", separator);
    end_row(out, entry->expiry_ms);
}

static void write_chunk(struct buf *out, const struct snapshot_entry *entry,
                        struct element_decoder *decoder, char separator)
{
    bool plain = is_plain_key(entry->key);
    struct buf items;
    buf_init(&items, SIZE_MAX);
    element_json_write(&items, decoder);
    (plain ? csv_append : append_base64_cell)(out, entry->key);
    buf_append_u8(out, (uint8_t)separator);
    csv_append(out, buf_slice(&items));
    buf_append_format(out, "%c%s%s%s%c", separator, value_type_name(entry->type),
                      plain ? "" : " base64", decoder->header.is_last ? "" : " more", separator);
    end_row(out, entry->expiry_ms);
    buf_release(&items);
}

static void write_csv(struct buf *out, const struct snapshot_entry *entry)
{
    write_row(out, entry, ',');
}

static void write_tsv(struct buf *out, const struct snapshot_entry *entry)
{
    write_row(out, entry, '\t');
}

static void write_csv_chunk(struct buf *out, const struct snapshot_entry *entry,
                            struct element_decoder *decoder)
{
    write_chunk(out, entry, decoder, ',');
}

static void write_tsv_chunk(struct buf *out, const struct snapshot_entry *entry,
                            struct element_decoder *decoder)
{
    write_chunk(out, entry, decoder, '\t');
}

const struct key_format key_format_csv = {.extension = ".csv",
                                          .header = "key,value,encoding,expires\r\n",
                                          .recognizes = csv_recognizes,
                                          .read = read_table,
                                          .write = write_csv,
                                          .write_chunk = write_csv_chunk};

const struct key_format key_format_tsv = {.extension = ".tsv",
                                          .header = "key\tvalue\tencoding\texpires\r\n",
                                          .recognizes = csv_recognizes,
                                          .read = read_table,
                                          .write = write_tsv,
                                          .write_chunk = write_tsv_chunk};
