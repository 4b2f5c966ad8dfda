// CSV and TSV tables: the exports of Brusio, Hypothesis, Pocket, Instapaper and others, including
// files that a spreadsheet has saved again with another separator or a title above the header.
// Columns are recognized by name (importer_field.h). One of them must hold the links.
#include "app/annotations/files/importer_field.h"
#include "app/annotations/files/note_format.h"
#include "app/annotations/safe_text.h"

#include "base/csv.h"
#include "base/text.h"
#include "base/utc_time.h"
#include "json/members.h"

struct table {
    struct csv csv;
    struct buf header; // the column names as length-prefixed strings
    size_t column_count;
    struct slice names[CSV_CELLS_MAX]; // the column names; they point into `header`
    enum field_role roles[CSV_CELLS_MAX];
    bool is_own_export;
    bool has_quotes;
};

// --- the header

static size_t count_role(const struct csv *csv, enum field_role role)
{
    size_t count = 0;
    for (size_t i = 0; i < csv->cell_count; i++)
        count += field_role_of(csv->cells[i]) == role;
    return count;
}

// Returns true if the current row is the header. A header has at least `known_min[0]` recognized
// column names, including one for the link.
static bool is_header(const struct csv *csv, size_t known_min[])
{
    return count_role(csv, FIELD_LINK) > 0 &&
           csv->cell_count - count_role(csv, FIELD_UNKNOWN) >= known_min[0];
}

static bool has_column(const struct table *table, const char *name)
{
    for (size_t i = 0; i < table->column_count; i++)
        if (csv_is_named(table->names[i], name))
            return true;
    return false;
}

// Returns false if the table has no header row. Otherwise the caller must call close_table.
static bool open_table(struct table *table, struct slice text)
{
    struct csv *csv = &table->csv;
    // Prefer a header with at least two recognized column names, and fall back to a header with
    // one. Otherwise a title row such as "Link" could be mistaken for the real header below it.
    if (!csv_begin(csv, text, is_header, (size_t[]){2}) &&
        !csv_begin(csv, text, is_header, (size_t[]){1}))
        return false;
    buf_init(&table->header, 2 * CSV_ROW_BYTES_MAX);
    table->column_count = csv->cell_count;
    for (size_t i = 0; i < csv->cell_count; i++)
        buf_append_counted(&table->header, text_trim(csv->cells[i]));
    struct cursor in = cursor_of(buf_slice(&table->header));
    for (size_t i = 0; i < csv->cell_count; i++) {
        table->names[i] = cursor_counted(&in);
        table->roles[i] = field_role_of(table->names[i]);
    }
    table->has_quotes = count_role(csv, FIELD_QUOTE) > 0;
    table->is_own_export =
        has_column(table, "link") && has_column(table, "text") && has_column(table, "id");
    csv->keeps_guards = !table->is_own_export;
    if (table->column_count == 1)
        csv->separator = '\t'; // with a single column, do not split URLs at commas
    return true;
}

static void close_table(struct table *table)
{
    csv_release(&table->csv);
    buf_release(&table->header);
}

static bool table_recognizes(const struct source_file *file)
{
    struct table table;
    bool is_table = open_table(&table, file->text);
    if (is_table)
        close_table(&table);
    return is_table;
}

// --- rows

static bool is_empty_from(const struct csv *csv, size_t first)
{
    for (size_t i = first; i < csv->cell_count; i++)
        if (text_trim(csv->cells[i]).length > 0)
            return false;
    return true;
}

// Adds a cell of Brusio's own export, in which append_cell has made control characters visible.
static void add_original(struct importer *importer, struct slice name, struct slice cell)
{
    struct buf original;
    buf_init(&original, cell.length + 1);
    safe_text_append_original(&original, cell);
    importer_add_field(importer, name, buf_slice(&original));
    buf_release(&original);
}

static void read_cell(const struct table *table, size_t column, struct importer *importer)
{
    struct slice name = table->names[column];
    struct slice cell = table->csv.cells[column];
    if (!table->is_own_export || table->roles[column] != FIELD_TEXT)
        cell = text_trim(cell);
    // In a Hypothesis export (recognized by its quotation column), the "group" column decides who
    // may read the note. In other tables that column is only a category.
    if (table->has_quotes && csv_is_named(name, "group"))
        importer->note.is_private |= cell.length > 0 && !csv_is_named(cell, "public");
    else if (table->is_own_export)
        add_original(importer, name, cell);
    else
        importer_add_field(importer, name, cell);
}

static void read_row(const struct table *table, struct importer *importer)
{
    const struct csv *csv = &table->csv;
    // If a row has more cells than the header, an unquoted separator has shifted its columns.
    // Reject the row, because a misplaced "private" or "shared" cell could publish a private note.
    if (!is_empty_from(csv, table->column_count)) {
        importer_reject(importer, csv->row_line,
                        "has more cells than the header; quote cells that contain the separator");
        return;
    }
    importer_begin(importer, csv->row_line);
    for (size_t i = 0; i < table->column_count; i++)
        if (i < csv->cell_count)
            read_cell(table, i, importer);
        else if (table->roles[i] == FIELD_PASSWORD)
            importer->note.has_password = true;
        else
            importer->note.is_private |= field_role_is_mark(table->roles[i]);
    importer_end(importer);
}

// Detects whether the table's dates put the day or the month first. All dates are assumed to use
// the same order, so one date with a day above 12 decides it. Returns DATE_ORDER_UNKNOWN if there
// is no such date, or if two dates contradict each other.
static enum date_order detect_date_order(struct slice text)
{
    struct table table;
    bool seen[DATE_MONTH_FIRST + 1] = {false};
    if (!open_table(&table, text))
        return DATE_ORDER_UNKNOWN;
    while (csv_next(&table.csv))
        for (size_t i = 0; i < table.column_count && i < table.csv.cell_count; i++) {
            struct loose_date date;
            if ((table.roles[i] == FIELD_CREATED || table.roles[i] == FIELD_MODIFIED) &&
                loose_date_read(text_trim(table.csv.cells[i]), DATE_ORDER_UNKNOWN, &date) > 0)
                seen[date.shown] = true;
        }
    close_table(&table);
    if (seen[DATE_DAY_FIRST] == seen[DATE_MONTH_FIRST])
        return DATE_ORDER_UNKNOWN;
    return seen[DATE_DAY_FIRST] ? DATE_DAY_FIRST : DATE_MONTH_FIRST;
}

static void report_rows_above_header(const struct table *table, struct slice text,
                                     struct importer *importer)
{
    struct csv csv;
    csv_init(&csv, text, (char)table->csv.separator);
    while (csv_next(&csv) && csv.row_line < table->csv.row_line)
        if (!is_empty_from(&csv, 0))
            importer_count_metadata(importer, slice_of_text("(rows above the header)"));
    csv_release(&csv);
}

static void table_read(const struct source_file *file, struct importer *importer)
{
    struct table table;
    if (importer->date_order == DATE_ORDER_UNKNOWN)
        importer->date_order = detect_date_order(file->text);
    if (!open_table(&table, file->text))
        return;
    report_rows_above_header(&table, file->text, importer);
    while (importer->error == ERR_OK && csv_next(&table.csv))
        if (!is_empty_from(&table.csv, 0))
            read_row(&table, importer);
    if (table.csv.error != ERR_OK)
        importer->error = errmsg_set(&importer->problem, table.csv.error, "line %zu: %.400s",
                                     table.csv.row_line, table.csv.problem.text);
    close_table(&table);
}

// --- writing

static void append_cell(struct buf *out, struct slice text)
{
    struct buf shown;
    buf_init(&shown, SAFE_TEXT_BYTES(text.length) + 1);
    safe_text_append(&shown, text);
    csv_append(out, buf_slice(&shown));
    buf_release(&shown);
}

static bool is_plain_tag(struct slice tag)
{
    for (size_t i = 0; i < tag.length; i++)
        if (strchr(",;|[]\"'", tag.bytes[i]) != NULL)
            return false;
    return !slice_equal(tag, slice_of_text("no_tag"));
}

// Appends the annotation's tags as one cell, "a, b". Uses a JSON array instead if an import would
// misread that list, for example because a tag contains a comma.
static void append_tags(struct buf *out, const struct annotation *annotation)
{
    struct buf cell;
    json_t *array = json_array();
    bool are_plain = true;
    buf_init(&cell, IMPORTER_TEXT_BYTES_MAX);
    for (unsigned i = 0; i < annotation->tag_count; i++) {
        buf_append_slice(&cell, slice_of_text(i > 0 ? ", " : ""));
        buf_append_slice(&cell, annotation->tags[i]);
        members_append(array, members_new_string("", annotation->tags[i]));
        are_plain &= is_plain_tag(annotation->tags[i]);
    }
    if (!are_plain) {
        buf_clear(&cell);
        members_write(&cell, json_incref(array));
    }
    append_cell(out, buf_slice(&cell));
    json_decref(array);
    buf_release(&cell);
}

static void append_id(struct buf *out, const struct annotation_id *id)
{
    buf_append_slice(out, slice_of_text(ANNOTATION_URN));
    annotation_id_append(out, id);
}

static void write_row(struct export_output *output, const struct annotation *annotation,
                      uint8_t separator)
{
    struct buf *out = &output->bytes;
    append_cell(out, annotation->link);
    buf_append_u8(out, separator);
    append_cell(out, annotation->text);
    buf_append_u8(out, separator);
    append_tags(out, annotation);
    buf_append_u8(out, separator);
    if (annotation->has_rating)
        buf_append_u8(out, (uint8_t)('0' + annotation->rating));
    buf_append_u8(out, separator);
    if (annotation->via.length > 0) {
        append_cell(out, annotation->via);
    } else {
        buf_append_slice(out, slice_of_text(AUTHOR_URN));
        text_append_hex(out, slice_of(annotation->id.author, sizeof annotation->id.author));
    }
    buf_append_u8(out, separator);
    utc_time_append(out, annotation->created_ms);
    buf_append_u8(out, separator);
    utc_time_append(out, annotation->modified_ms);
    buf_append_u8(out, separator);
    append_id(out, &annotation->id);
    buf_append_u8(out, separator);
    if (annotation_is_reply(annotation))
        append_id(out, &annotation->replies_to);
    buf_append_slice(out, slice_of_text("\r\n"));
    output->written++;
}

// Writes the header row after a UTF-8 byte-order mark. Without the mark, spreadsheets assume a
// legacy code page.
static void write_header(struct export_output *output, uint8_t separator)
{
    const char *header =
        "\xef\xbb\xbfLink,Text,Tags,Rating,Author,Created,Modified,Id,Reply to\r\n";
    for (; *header != '\0'; header++)
        buf_append_u8(&output->bytes, *header == ',' ? separator : (uint8_t)*header);
}

static void write_csv_head(struct export_output *output)
{
    write_header(output, ',');
}

static void write_csv_note(struct export_output *output, const struct annotation *annotation)
{
    write_row(output, annotation, ',');
}

static void write_tsv_head(struct export_output *output)
{
    write_header(output, '\t');
}

static void write_tsv_note(struct export_output *output, const struct annotation *annotation)
{
    write_row(output, annotation, '\t');
}

const struct note_format format_table = {.name = "a table",
                                         .unit = "line",
                                         .recognizes = table_recognizes,
                                         .read = table_read,
                                         .write_head = write_csv_head,
                                         .write_note = write_csv_note};

const struct note_format format_tab_table = {.name = "a table",
                                             .unit = "line",
                                             .recognizes = table_recognizes,
                                             .read = table_read,
                                             .write_head = write_tsv_head,
                                             .write_note = write_tsv_note};
