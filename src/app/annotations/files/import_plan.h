// Turns the notes of an imported file into annotations of the importing user.
//
// Every note becomes a valid annotation or is named in the import's report, with the reason. The
// report also lists every change, such as a truncation, that was made to an imported note.
//
// Invariants
//  1. The text consists of the title, the quotation (prefixed with "> ") and the comment, separated
//     by blank lines. A note without content gets the link's file name, or the link, as its text.
//  2. The id is a hash of the author and the note's id in the file. Without an id, it is a hash of
//     the link, the creation time and the original author; without a time, the text is hashed too.
//     Importing a file twice therefore creates nothing the second time, in any time zone.
//  3. A note from a Brusio export keeps its id if the importing user wrote it. Otherwise it gets
//     the id that annotation_id_adopted assigns. Replies keep their parents.
//  4. A note that was edited in the file replaces its stored version, unless that version was
//     edited later in the channel.
//  5. Private notes are skipped unless `with_private` is set. These are notes that are marked
//     private, that link to a local file, that contain a URL with credentials, or that have a
//     password field.
//  6. A bookmark that Brusio has exported creates no annotation in a channel that has its original.
//
// This module does no I/O.
#ifndef BRUSIO_APP_ANNOTATIONS_FILES_IMPORT_PLAN_H
#define BRUSIO_APP_ANNOTATIONS_FILES_IMPORT_PLAN_H

#include "app/annotations/files/note_format.h"

#define IMPORT_PLAN_ROWS_MAX 5000000

// What an import reports to the user. The arrays hold sentences such as "line 7 has no link".
struct import_report {
    json_t *left_out;
    json_t *private_notes;
    json_t *warnings;            // problems with notes that were imported nevertheless
    json_t *unused_fields;       // maps a field name to the number of values not imported
    size_t present;              // exported bookmarks whose annotation the channel still has
    struct buf elsewhere;        // URL of further notes that the file links to but does not contain
    struct import_losses losses; // those of the entries above that drop or change data
};

// Records that the file continues at `url`, unless that is empty.
void import_report_continuation(struct import_report *report, struct slice url);

struct import_plan {
    uint8_t author[ANNOTATION_AUTHOR_BYTES];
    struct slice channel; // name of the target channel; not owned
    uint64_t now_ms;
    bool with_private;          // set by the caller to import private notes too
    enum date_order date_order; // set by the caller; DATE_ORDER_UNKNOWN detects it from the file
    struct import_report report;
    size_t count; // number of annotations to import

    const char *unit; // the word for a position in the report, such as "line" or "item"
    size_t rows;
    json_t *present_ids; // maps each id in the channel to whether a tag there contains a comma
    bool has_stored;     // the channel has annotations of the importing user
    struct buf entries;  // an array with one entry per id, in the file or in the channel
    json_t *indexes;     // maps an id to its index in `entries`
    struct buf order;    // an array of the indexes of the file's entries, in file order
};

void import_plan_init(struct import_plan *plan, const uint8_t author[ANNOTATION_AUTHOR_BYTES],
                      struct slice channel, uint64_t now_ms);
void import_plan_release(struct import_plan *plan);

// Registers an annotation that the target channel already has. Call it before import_plan_take.
WARN_UNUSED enum err import_plan_add_stored(struct import_plan *plan,
                                            const struct annotation *stored,
                                            struct errmsg *problem);

// Reads all notes of the imported file into `plan`. After an error, such as an ambiguous date, the
// caller must not import any part of the plan.
WARN_UNUSED enum err import_plan_take(struct import_plan *plan, const struct note_format *format,
                                      const struct source_file *file, struct errmsg *problem);

// Sets `out` to the annotation at `index`, which must be less than `plan->count`. `out` points into
// the plan.
void import_plan_get(const struct import_plan *plan, size_t index, struct annotation *out);

#endif
