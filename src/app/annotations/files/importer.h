// The shared reader behind every import format.
//
// A format splits its file into notes and hands their fields to this module. Three rules hold for
// every format:
//  1. Every row reaches the `take` callback, as a note or with a `fault` that says why it is
//     unusable.
//  2. Every non-empty field is stored in the note, counted in `unused_fields`, or named in one of
//     the note's warnings.
//  3. A note with a privacy flag, such as "shared", is private unless the value clearly means
//     public.
//
// Readers accept any bytes. They do not open files, validate links or enforce the limits of an
// annotation; import_plan.h validates links and enforces limits.
#ifndef BRUSIO_APP_ANNOTATIONS_FILES_IMPORTER_H
#define BRUSIO_APP_ANNOTATIONS_FILES_IMPORTER_H

#include "app/annotations/files/import_loss.h"
#include "app/annotations/files/loose_time.h"

#include <jansson.h>

// Fields longer than this are truncated while reading. They are far too long for an annotation
// anyway.
#define IMPORTER_TEXT_BYTES_MAX ((size_t)1 << 20)

// The prefixes of annotation and author ids in Brusio's own exports.
#define ANNOTATION_URN "urn:brusio:annotation:"
#define AUTHOR_URN "urn:brusio:author:"

// One bookmark or annotation, as the imported file has it. The texts are not validated.
struct source_note {
    size_t place;      // the line or item number, from 1
    const char *fault; // why the row cannot be read, such as "has too many cells"; or NULL
    struct buf name;   // the id that the source program assigned, if any
    struct buf parent; // the `name` of the note that this one replies to
    // The ID of the annotation from which Brusio has exported this bookmark, if any.
    struct buf original;
    struct buf link;
    struct buf title; // title of the linked page
    struct buf quote; // passage quoted from the linked page
    struct buf text;
    struct buf via;      // the original author
    struct buf tags;     // a sequence of length-prefixed strings
    struct buf warnings; // its losses, as importer_append_warning encodes them
    bool is_private;
    bool has_password; // the row has a password field, which may be empty
    bool has_rating;
    uint8_t rating;           // 0 to 5
    uint64_t created_ms;      // Unix time; 0 if the file has none
    uint64_t modified_ms;     // Unix time; 0 if the file has none
    uint64_t created_wall_ms; // `wall_ms` (loose_time.h) of the creation time
    bool has_local_time;      // the time that dates the note has no time zone in the file
    struct buf bad_time;      // the first timestamp that could not be parsed
    bool has_ambiguous_date;  // `bad_time` is ambiguous, like 01/02/2026
};

// Callback for each note that is read. `note` is valid only during the call. Returning an error
// stops the reader.
typedef enum err importer_take(void *context, const struct source_note *note,
                               struct errmsg *problem);

// A note has only one link, one title and so on, but several input fields may supply each. This
// struct holds the best candidate field so far.
struct importer_choice {
    size_t rank; // preference of the field's name; the lowest rank wins
    struct buf name;
    struct buf value;
};
enum { IMPORTER_CHOICES = 6 };

struct importer {
    struct source_note note; // the current note
    struct importer_choice choices[IMPORTER_CHOICES];
    importer_take *take;
    void *context;
    enum date_order date_order; // day first or month first, for all dates in the file
    json_t *unused_fields;      // maps a field name to the number of values that were not stored
    json_t *lost_fields;        // the same for the fields that are not just metadata
    struct buf elsewhere;       // the URL of further notes that the file refers to but omits
    enum err error;             // once set, no more notes are delivered and the import must fail
    struct errmsg problem;
};

void importer_init(struct importer *importer, importer_take *take, void *context);
void importer_release(struct importer *importer);

// Starts an empty note. importer_end passes it to the `take` callback.
void importer_begin(struct importer *importer, size_t place);
void importer_end(struct importer *importer);

// Passes an unreadable row to the `take` callback. `fault` is the reason, a string literal.
void importer_reject(struct importer *importer, size_t place, const char *fault);

// Records a loss in the current note. The import's report prefixes the text with the note's
// position, as in "line 3 has an invalid rating".
void importer_warn(struct importer *importer, enum import_loss loss, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

// Appends a loss to a list of warnings: one byte for its kind, and the length-prefixed text.
void importer_append_warning(struct buf *warnings, enum import_loss loss, const char *text);

// Counts one value of the field `name` that was not imported. That is a loss, unless
// field_is_metadata.
void importer_count_unused(struct importer *importer, struct slice name);
// Counts one value that was not imported, but is no loss whatever its name.
void importer_count_metadata(struct importer *importer, struct slice name);

// Appends as much of `text` as fits into `out`.
void importer_append(struct buf *out, struct slice text);
// Like importer_append, but starts a new line first unless `out` or `text` is empty.
void importer_append_line(struct buf *out, struct slice text);

// Adds one tag to the current note, without the tag's surrounding whitespace. Ignores an empty tag.
void importer_add_tag(struct importer *importer, struct slice tag);
// Splits `list` at each `separator` and adds the parts as tags.
void importer_split_tags(struct importer *importer, struct slice list, uint8_t separator);
// Adds the tags of a list in an unknown notation: a JSON or Python array, or optionally quoted tags
// separated by commas, `|` or semicolons.
void importer_add_tags(struct importer *importer, struct slice list);

// Parses a time. If it is invalid, records it as the note's `bad_time` and returns zeros.
struct loose_time importer_read_time(struct importer *importer, const struct buf *text);

// Sets the note's rating to `value` out of `best`, scaled to 0 to 5 stars. Warns if the result has
// to be rounded.
void importer_set_rating(struct importer *importer, double value, double best);
// Parses a rating such as "4", "4.5", "8/10", "80%" or a row of stars, or warns that it is invalid.
void importer_parse_rating(struct importer *importer, struct slice text);

#endif
