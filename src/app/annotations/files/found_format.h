// The file formats of `annotate import` and `annotate export`, and their recognition.
#ifndef BRUSIO_APP_ANNOTATIONS_FILES_FOUND_FORMAT_H
#define BRUSIO_APP_ANNOTATIONS_FILES_FOUND_FORMAT_H

#include "app/annotations/annotation.h"
#include "app/annotations/files/found.h"

// A file to import, in the forms that the readers need.
struct found_file {
    struct slice bytes; // borrowed
    struct slice text;  // in UTF-8, without a byte-order mark; empty for a binary format
    json_t *json;       // owned; NULL unless the text is JSON. JSON Lines become an array
    struct buf room;    // holds `text` if it had to be converted
};

// Decodes `bytes`. `path` appears in advice on converting the file. Call found_file_close
// afterwards, even after an error.
WARN_UNUSED enum err found_file_open(struct found_file *file, struct slice bytes, const char *path,
                                     struct errmsg *problem);
void found_file_close(struct found_file *file);

// Returns ERR_TOO_LARGE unless the process can allocate `bytes` more. Allocation failures abort the
// process, so an import calls this before it grows.
WARN_UNUSED enum err found_check_memory(size_t bytes, struct errmsg *problem);

// A file that is being exported. The caller may write out and clear `bytes` between notes.
struct found_output {
    struct slice channel; // borrowed
    struct buf bytes;
    json_t *held; // owned; notes that a format can write only at the end
    size_t written;
    size_t incomplete; // written notes that lost something which the format cannot represent
};

void found_output_init(struct found_output *output, struct slice channel);
void found_output_release(struct found_output *output);

struct found_format {
    const char *name; // for messages
    const char *unit; // what a note's `place` counts: "line", "item"
    bool (*knows)(const struct found_file *file);
    void (*read)(const struct found_file *file, struct found *found);

    // All three are NULL for a format that is only read. Head and tail are optional.
    void (*write_head)(struct found_output *output);
    void (*write_note)(struct found_output *output, const struct annotation *annotation);
    void (*write_tail)(struct found_output *output);
    const char *capacity; // for messages: which notes the format holds, if not all
    const char *losses;   // for messages: what `incomplete` notes lose
};

extern const struct found_format found_bookmarks;
extern const struct found_format found_hypothesis;
extern const struct found_format found_pinboard;
extern const struct found_format found_bookmark_tree;
extern const struct found_format found_table;
extern const struct found_format found_tab_table; // like found_table, but writes tabs
extern const struct found_format found_link_list;
extern const struct found_format found_collection;
extern const struct found_format found_web_annotations;

// Returns NULL if the file has none of these formats.
const struct found_format *found_format_of(const struct found_file *file);

#endif
