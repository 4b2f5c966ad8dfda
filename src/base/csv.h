// Reads and writes CSV (RFC 4180) with any one-byte separator, from memory or from a stream.
//
// Promise: any bytes are safe to read, in linear time and with memory for one row. A cell written
// by csv_append is read back unchanged. Input that cannot be split into rows with certainty, such
// as an unclosed quote, stops the reader with an error.
//
// Formula guard: spreadsheets evaluate a cell that starts with =, +, - or @, so csv_append puts an
// apostrophe before it. The reader removes that apostrophe unless `keeps_guards` is set. Set it for
// files from other programs, in which the apostrophe is data.
//
// It does not validate UTF-8 or compare the number of cells between rows.
#ifndef BRUSIO_BASE_CSV_H
#define BRUSIO_BASE_CSV_H

#include "base/input.h"

#define CSV_CELLS_MAX 256
#define CSV_ROW_BYTES_MAX ((size_t)32 << 20)

struct csv {
    struct input *input; // borrowed; NULL when reading from `text`
    struct slice text;   // borrowed; the unread part
    uint8_t separator;
    bool keeps_guards;
    size_t line; // of the next row, from 1

    // The current row.
    struct buf room;
    size_t row_line; // the line on which it starts
    size_t cell_count;
    struct slice cells[CSV_CELLS_MAX]; // borrow from `room`
    bool quoted[CSV_CELLS_MAX];
    bool has_stray_quote; // a cell such as `"Heroes" and others` was kept with its quotes

    // Why csv_next returned false: ERR_OK at the end of the input. `row_line` is the failing line.
    enum err error;
    struct errmsg problem;
};

// Both functions borrow their source until csv_release.
void csv_init(struct csv *csv, struct slice text, char separator);
void csv_init_input(struct csv *csv, struct input *input, char separator);
void csv_release(struct csv *csv);

// Reads the next row. Returns false at the end of the input or on an error; check `csv->error`.
bool csv_next(struct csv *csv);

// Returns true if `cell` equals the lower-case `name`. Case and surrounding whitespace are ignored,
// and `_` and `-` match a space.
bool csv_is_named(struct slice cell, const char *name);

// Returns true if the current row is the header, and then stores the column indexes in `columns`.
typedef bool csv_columns(const struct csv *csv, size_t columns[]);

// Searches the first ten non-empty rows for the header, trying comma, semicolon, tab and `|` as the
// separator. On success the header is the current row, and the caller must release `csv`.
bool csv_begin(struct csv *csv, struct slice text, csv_columns *take_columns, size_t columns[]);

// Returns `cell` without the apostrophe that csv_append would have added. The result borrows.
struct slice csv_without_guard(struct slice cell);

// Appends a cell, with quotes and a formula guard where needed, for a comma, semicolon or tab file.
void csv_append(struct buf *out, struct slice cell);

#endif
