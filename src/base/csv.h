// Reads and writes CSV (RFC 4180) with any one-byte separator, from memory or from a stream.
//
// Any input is safe to read, and takes linear time and the memory for one row. A cell written
// by csv_append is read back unchanged. Input that cannot be split into rows with certainty, such
// as an unclosed quote, stops the reader with an error.
//
// Formula guard: spreadsheets evaluate a cell that starts with =, +, - or @, so csv_append puts an
// apostrophe before it. The reader removes that apostrophe unless `keeps_guards` is set. Set it for
// files from other programs, in which the apostrophe is data.
//
// The reader does not validate UTF-8 or compare the number of cells between rows.
#ifndef BRUSIO_BASE_CSV_H
#define BRUSIO_BASE_CSV_H

#include "base/input.h"

#define CSV_CELLS_MAX 256
#define CSV_ROW_BYTES_MAX ((size_t)32 << 20)

struct csv {
    struct input *input; // the stream to read, borrowed; NULL when reading from `text`
    struct slice text;   // the unread part of in-memory input, borrowed
    uint8_t separator;
    bool keeps_guards;
    size_t line; // line number of the next row, starting at 1

    // The current row.
    struct buf room;
    size_t row_line; // line number at which the row starts
    size_t cell_count;
    struct slice cells[CSV_CELLS_MAX]; // the cells' contents, which point into `room`
    bool quoted[CSV_CELLS_MAX];
    // Set if a cell has text after its closing quote, as in `"Heroes" and others`. Such a cell is
    // kept verbatim.
    bool has_stray_quote;

    // Why csv_next returned false: ERR_OK at the end of the input. `row_line` is the failing line.
    enum err error;
    struct errmsg problem;
};

// The `text` or `input` that is passed to these functions must stay valid until csv_release.
void csv_init(struct csv *csv, struct slice text, char separator);
void csv_init_input(struct csv *csv, struct input *input, char separator);
void csv_release(struct csv *csv);

// Reads the next row. Returns false at the end of the input or on an error; check `csv->error`.
bool csv_next(struct csv *csv);

// Returns true if `cell` equals the lower-case `name`. Case and surrounding whitespace are ignored,
// and `_` and `-` match a space.
bool csv_is_named(struct slice cell, const char *name);

// Returns true if the current row is the header row, and then stores the indexes of the wanted
// columns in `columns`.
typedef bool csv_columns(const struct csv *csv, size_t columns[]);

// Searches the first ten non-empty rows for the header, trying comma, semicolon, tab and `|` as the
// separator. On success the header is the current row, and the caller must release `csv`.
bool csv_begin(struct csv *csv, struct slice text, csv_columns *take_columns, size_t columns[]);

// Returns `cell` without the apostrophe that csv_append puts before a spreadsheet formula. The
// result points into `cell`.
struct slice csv_without_guard(struct slice cell);

// Appends a cell, in quotes if needed, and with an apostrophe before text that a spreadsheet would
// evaluate as a formula. The output is valid with a comma, semicolon or tab as the separator.
void csv_append(struct buf *out, struct slice cell);

#endif
