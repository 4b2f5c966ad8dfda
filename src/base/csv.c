#include "base/csv.h"

#include "base/text.h"

enum { HEADER_ROWS_MAX = 10 };

// The position of the parser within the bytes that are in memory.
struct scan {
    struct slice text;
    size_t at;
    size_t line_breaks; // line breaks inside the row's quoted cells
};

void csv_init(struct csv *csv, struct slice text, char separator)
{
    *csv = (struct csv){.text = text, .separator = (uint8_t)separator, .line = 1};
    buf_init(&csv->room, CSV_ROW_BYTES_MAX);
}

void csv_init_input(struct csv *csv, struct input *input, char separator)
{
    csv_init(csv, slice_of(NULL, 0), separator);
    csv->input = input;
}

void csv_release(struct csv *csv)
{
    buf_release(&csv->room);
}

// Returns true if the cell starts like a spreadsheet formula, ignoring leading apostrophes.
// csv_append adds one apostrophe to such a cell, and the reader removes one. A cell that already
// starts with an apostrophe, such as '=x, is therefore read back unchanged.
static bool is_formula(struct slice cell)
{
    size_t first = 0;
    while (first < cell.length && cell.bytes[first] == '\'')
        first++;
    return first < cell.length && cell.bytes[first] != 0 &&
           strchr("=+-@", cell.bytes[first]) != NULL;
}

struct slice csv_without_guard(struct slice cell)
{
    bool guarded = slice_begins(cell, slice_of_text("'")) && is_formula(cell);
    return guarded ? slice_of(cell.bytes + 1, cell.length - 1) : cell;
}

static bool take(struct scan *scan, uint8_t byte)
{
    bool found = scan->at < scan->text.length && scan->text.bytes[scan->at] == byte;
    scan->at += found;
    return found;
}

static void skip_spaces(struct scan *scan)
{
    while (take(scan, ' '))
        continue;
}

static bool at_cell_end(const struct csv *csv, const struct scan *scan)
{
    if (scan->at == scan->text.length)
        return true;
    uint8_t byte = scan->text.bytes[scan->at];
    return byte == csv->separator || byte == '\n' || byte == '\r';
}

// Appends the contents of a quoted cell to `csv->room`, starting just after the opening quote.
// Returns false if there is no closing quote.
static bool read_quoted(struct csv *csv, struct scan *scan)
{
    size_t from = scan->at;
    while (scan->at < scan->text.length) {
        uint8_t byte = scan->text.bytes[scan->at++];
        scan->line_breaks += byte == '\n' || byte == '\r';
        if (byte == '\r')
            take(scan, '\n');
        if (byte != '"')
            continue;
        buf_append(&csv->room, scan->text.bytes + from, scan->at - 1 - from);
        from = scan->at; // if the quote is doubled, the second quote is kept as data
        if (!take(scan, '"'))
            return true;
    }
    return false;
}

// Appends the next cell to `room`. Returns false if it opens a quote that is not closed properly.
static bool read_cell(struct csv *csv, struct scan *scan, bool *quoted)
{
    struct scan start = *scan;
    size_t room_length = csv->room.length;
    skip_spaces(scan);
    *quoted = take(scan, '"');
    if (*quoted) {
        if (!read_quoted(csv, scan))
            return false;
        skip_spaces(scan);
        if (at_cell_end(csv, scan))
            return true;
        // More text follows the closing quote. If that quote is on a later line than the opening
        // quote, it most likely opens another cell, and this cell was never closed.
        if (scan->line_breaks > start.line_breaks)
            return false;
        *quoted = false;
        csv->has_stray_quote = true;
        csv->room.length = room_length;
    }
    while (!at_cell_end(csv, scan))
        scan->at++;
    buf_append(&csv->room, scan->text.bytes + start.at, scan->at - start.at);
    return true;
}

static enum err read_row(struct csv *csv, struct scan *scan)
{
    size_t ends[CSV_CELLS_MAX];
    size_t count = 0;
    buf_clear(&csv->room);
    csv->has_stray_quote = false;
    do {
        size_t from = csv->room.length;
        bool quoted = false;
        if (!read_cell(csv, scan, &quoted))
            return errmsg_set(&csv->problem, ERR_INVALID,
                              "a quote is not closed; close it, and write a quote inside a quoted "
                              "cell as \"\"");
        if (count < CSV_CELLS_MAX) {
            csv->quoted[count] = quoted;
            ends[count++] = csv->room.length;
        } else if (csv->room.length > from) { // spreadsheets pad rows with empty cells
            return errmsg_set(&csv->problem, ERR_TOO_LARGE,
                              "the row has too many cells; the limit is %d", CSV_CELLS_MAX);
        }
    } while (take(scan, csv->separator));
    take(scan, '\r');
    take(scan, '\n');
    csv->cell_count = count;
    for (size_t i = 0, from = 0; i < count; from = ends[i++]) {
        struct slice cell =
            ends[i] > from ? slice_of(csv->room.bytes + from, ends[i] - from) : slice_of(NULL, 0);
        csv->cells[i] = csv->keeps_guards ? cell : csv_without_guard(cell);
    }
    return ERR_OK;
}

// Parses one row from the buffered input. A row that reaches the end of the buffered bytes may be
// incomplete, so it is parsed again with twice as many bytes.
static enum err read_whole_row(struct csv *csv, struct scan *scan)
{
    for (size_t wanted = 1;; wanted = 2 * scan->text.length) {
        wanted = wanted > CSV_ROW_BYTES_MAX ? CSV_ROW_BYTES_MAX + 1 : wanted;
        *scan =
            (struct scan){.text = csv->input != NULL ? input_peek(csv->input, wanted) : csv->text};
        enum err error = scan->text.length > 0 ? read_row(csv, scan) : ERR_OK;
        if (scan->at > CSV_ROW_BYTES_MAX)
            return errmsg_set(&csv->problem, ERR_TOO_LARGE,
                              "the row is longer than the limit of %zu MiB%s",
                              CSV_ROW_BYTES_MAX >> 20,
                              error == ERR_INVALID ? "; check it for an unclosed quote" : "");
        if (scan->at < scan->text.length || csv->input == NULL)
            return error;
        if (scan->text.length < wanted) {
            if (csv->input->error == ERR_OK)
                return error;
            csv->problem = csv->input->problem;
            return csv->input->error;
        }
    }
}

bool csv_next(struct csv *csv)
{
    struct scan scan;
    if (csv->error != ERR_OK)
        return false;
    csv->row_line = csv->line;
    csv->error = read_whole_row(csv, &scan);
    if (csv->error != ERR_OK || scan.at == 0)
        return false;
    csv->line += scan.line_breaks + 1;
    if (csv->input != NULL)
        input_skip(csv->input, scan.at);
    else
        csv->text = slice_of(csv->text.bytes + scan.at, csv->text.length - scan.at);
    return true;
}

static bool find_header(struct csv *csv, csv_columns *take_columns, size_t columns[])
{
    for (size_t rows = 0; rows < HEADER_ROWS_MAX && csv_next(csv); rows += csv->room.length > 0)
        if (take_columns(csv, columns))
            return true;
    return false;
}

// Tries each separator, and picks the one that finds a header in the earliest row. With a wrong
// separator, a value in a later row could be mistaken for the header.
bool csv_begin(struct csv *csv, struct slice text, csv_columns *take_columns, size_t columns[])
{
    char best = '\0';
    size_t best_line = SIZE_MAX;
    for (const char *separator = ",;\t|"; *separator != '\0' && best_line > 1; separator++) {
        csv_init(csv, text, *separator);
        if (find_header(csv, take_columns, columns) && csv->row_line < best_line) {
            best = *separator;
            best_line = csv->row_line;
        }
        csv_release(csv);
    }
    if (best == '\0')
        return false;
    csv_init(csv, text, best);
    return find_header(csv, take_columns, columns);
}

bool csv_is_named(struct slice cell, const char *name)
{
    struct slice trimmed = text_trim(cell);
    size_t length = strlen(name);
    for (size_t i = 0; i < trimmed.length && i < length; i++) {
        uint8_t byte = trimmed.bytes[i];
        if (text_lower(byte == '_' || byte == '-' ? ' ' : byte) != (uint8_t)name[i])
            return false;
    }
    return trimmed.length == length;
}

static bool needs_quotes(struct slice cell)
{
    for (size_t i = 0; i < cell.length; i++)
        if (cell.bytes[i] < ' ' || cell.bytes[i] == '"' || cell.bytes[i] == ',' ||
            cell.bytes[i] == ';')
            return true;
    return text_trim(cell).length < cell.length;
}

void csv_append(struct buf *out, struct slice cell)
{
    if (!needs_quotes(cell) && !is_formula(cell)) {
        buf_append_slice(out, cell);
        return;
    }
    buf_append_u8(out, '"');
    if (is_formula(cell))
        buf_append_u8(out, '\'');
    for (size_t i = 0; i < cell.length; i++) {
        if (cell.bytes[i] == '"')
            buf_append_u8(out, '"');
        buf_append_u8(out, cell.bytes[i]);
    }
    buf_append_u8(out, '"');
}
