// Reads the input of `annotate import` into memory: a file, standard input, or a URL.
#ifndef BRUSIO_APP_ANNOTATIONS_CLI_IMPORT_SOURCE_H
#define BRUSIO_APP_ANNOTATIONS_CLI_IMPORT_SOURCE_H

#include "app/annotations/files/note_format.h"

#define IMPORT_SOURCE_BYTES_MAX ((size_t)1 << 30)

struct import_source {
    struct buf bytes;
    struct source_file file; // the decoded input; points into `bytes`
};

// `name` is a path, "-" or a URL. For a Web Annotation collection at a URL, all pages are fetched.
// A file that exceeds IMPORT_SOURCE_BYTES_MAX or does not fit into memory is refused before it is
// read. `charset` may be NULL (source_file_open). Call import_source_close afterwards, even after
// an error.
WARN_UNUSED enum err import_source_open(struct import_source *source, const char *name,
                                        const char *charset, long timeout_ms,
                                        struct errmsg *detail);
void import_source_close(struct import_source *source);

#endif
