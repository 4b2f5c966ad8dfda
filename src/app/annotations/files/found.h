// The shared reader behind every import format.
//
// A format splits its file into notes and hands their fields to this module. Three rules hold for
// every format:
//  1. Every row reaches the consumer, either as a note or with a `fault` that says why it is not.
//  2. Every non-empty field is stored in the note, counted in `unused_fields`, or named in one of
//     the note's warnings.
//  3. A note with a privacy mark is private unless the mark clearly says that it is public.
//
// Readers accept any bytes. They do not open files, validate links or enforce the limits of an
// annotation; adoption.h does the last two.
#ifndef BRUSIO_APP_ANNOTATIONS_FILES_FOUND_H
#define BRUSIO_APP_ANNOTATIONS_FILES_FOUND_H

#include "app/annotations/files/found_date.h"
#include "base/buf.h"

#include <jansson.h>

// Longer fields are truncated while reading. They are far too long for an annotation anyway.
#define FOUND_TEXT_BYTES_MAX ((size_t)1 << 20)

// The prefixes of ids in Brusio's own exports.
#define FOUND_ANNOTATION_URN "urn:brusio:annotation:"
#define FOUND_AUTHOR_URN "urn:brusio:author:"

// One bookmark or annotation, as the file has it. The texts are not validated.
struct found_note {
    size_t place;      // the line or item number, from 1
    const char *fault; // why the row cannot be read, such as "has too many cells"; or NULL
    struct buf name;   // the id that the source program assigned, if any
    struct buf parent; // the `name` of the note that this one replies to
    struct buf link;
    struct buf title; // of the linked page
    struct buf quote; // from the linked page
    struct buf text;
    struct buf via;      // the original author
    struct buf tags;     // a sequence of counted strings
    struct buf warnings; // a sequence of counted strings, such as "has an invalid rating"
    bool is_private;
    bool has_rating;
    uint8_t rating;       // 0 to 5
    uint64_t created_ms;  // Unix time; 0 if the file has none
    uint64_t modified_ms; // likewise
    struct buf bad_time;  // the first timestamp that could not be parsed
    bool is_open_date;    // `bad_time` is ambiguous, like 01/02/2026
};

// Borrows `note` for the call. Returns an error to stop the reader.
typedef enum err found_take(void *context, const struct found_note *note, struct errmsg *problem);

// The best candidate so far for a field that a note has only once, such as its link.
struct found_choice {
    size_t rank; // lower is better
    struct buf name;
    struct buf value;
};
enum { FOUND_CHOICES = 6 };

struct found {
    struct found_note note; // the current note
    struct found_choice choices[FOUND_CHOICES];
    found_take *take;
    void *context;
    enum date_order date_order; // of all dates in the file, if known
    json_t *unused_fields;      // maps a field name to the number of values that were not stored
    struct buf elsewhere;       // the URL of further notes that the file refers to but omits
    enum err error;             // once set, no more notes are delivered and the import must fail
    struct errmsg problem;
};

void found_init(struct found *found, found_take *take, void *context);
void found_release(struct found *found);

// Starts an empty note. found_end delivers it to the consumer.
void found_begin(struct found *found, size_t place);
void found_end(struct found *found);

// Delivers a row that cannot be read. `fault` is a string literal.
void found_reject(struct found *found, size_t place, const char *fault);

// Adds a warning to the current note. The text follows "line 3 " in the report.
void found_warn(struct found *found, const char *format, ...) __attribute__((format(printf, 2, 3)));

// Counts one value of the field `name` as not stored.
void found_count_unused(struct found *found, struct slice name);

// Appends as much of `text` as fits into `out`.
void found_append(struct buf *out, struct slice text);
// Like found_append, but starts a new line first unless `out` or `text` is empty.
void found_append_line(struct buf *out, struct slice text);

// Adds one tag without its surrounding whitespace. Ignores an empty tag.
void found_add_tag(struct found *found, struct slice tag);
// Adds the tags between the separators of `list`.
void found_split_tags(struct found *found, struct slice list, uint8_t separator);
// Adds the tags of a list in an unknown notation: a JSON or Python array, or optionally quoted tags
// separated by commas, `|` or semicolons.
void found_add_tags(struct found *found, struct slice list);

// Parses `text` into `*time_ms` (found_time.h), or records it as the note's `bad_time`.
void found_set_time(struct found *found, uint64_t *time_ms, struct slice text);

// Converts `value` out of `best` to a whole number of stars, and warns if that changes it.
void found_set_rating(struct found *found, double value, double best);
// Parses a rating such as "4", "4.5", "8/10", "80%" or a row of stars, or warns that it is invalid.
void found_parse_rating(struct found *found, struct slice text);

#endif
