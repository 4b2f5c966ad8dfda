// The file formats of `annotate import` and `annotate export`, and the detection of a file's
// format.
#ifndef BRUSIO_APP_ANNOTATIONS_FILES_NOTE_FORMAT_H
#define BRUSIO_APP_ANNOTATIONS_FILES_NOTE_FORMAT_H

#include "app/annotations/annotation.h"
#include "app/annotations/files/importer.h"

// A file to import, as raw bytes, as decoded text and as parsed JSON.
struct source_file {
    struct slice bytes; // the raw content; not owned
    struct slice text;  // in UTF-8, without a byte-order mark; empty for a binary format
    json_t *json;       // owned; NULL unless the text is JSON. JSON Lines become an array
    struct buf room;    // holds `text` if it had to be converted
};

// Decodes `bytes` to UTF-8 text, and parses the text if it is JSON. The character set is that of a
// byte-order mark, or `charset` if the user has named one and it is not NULL, or the one that HTML
// declares, or UTF-8. `path` is used only in error messages. Call source_file_close afterwards,
// even after an error.
WARN_UNUSED enum err source_file_open(struct source_file *file, struct slice bytes,
                                      const char *charset, const char *path,
                                      struct errmsg *problem);
void source_file_close(struct source_file *file);

// Returns ERR_TOO_LARGE unless the process can allocate `bytes` more. Allocation failures abort the
// process, so an import calls this function before each large allocation.
WARN_UNUSED enum err source_check_memory(size_t bytes, struct errmsg *problem);

// A file that is being exported. The caller may write out and clear `bytes` between notes.
struct export_output {
    struct slice channel; // name of the exported channel; not owned
    struct buf bytes;
    json_t *held; // owned; notes that a format can write only at the end
    size_t written;
    size_t incomplete; // number of notes written with data loss, such as a truncated text
};

void export_output_init(struct export_output *output, struct slice channel);
void export_output_release(struct export_output *output);

struct note_format {
    const char *name; // the format's name in messages, such as "HTML bookmarks"
    const char *unit; // what a note's `place` counts: "line", "item"
    bool (*recognizes)(const struct source_file *file);
    void (*read)(const struct source_file *file, struct importer *importer);

    // The write_* functions are NULL for an import-only format. write_head and write_tail are
    // optional.
    void (*write_head)(struct export_output *output);
    void (*write_note)(struct export_output *output, const struct annotation *annotation);
    void (*write_tail)(struct export_output *output);
    const char *capacity; // warning text: which notes the format holds, if it cannot hold all
    const char *losses;   // warning text: the parts of a note that the format cannot hold
};

extern const struct note_format format_bookmarks;
extern const struct note_format format_hypothesis;
extern const struct note_format format_pinboard;
extern const struct note_format format_bookmark_tree;
extern const struct note_format format_table;
extern const struct note_format format_tab_table; // like format_table, but writes tabs
extern const struct note_format format_link_list;
extern const struct note_format format_collection;
extern const struct note_format format_web_annotations;

// Detects the format of a file to import. Returns NULL if no supported format matches.
const struct note_format *note_format_of(const struct source_file *file);

#endif
