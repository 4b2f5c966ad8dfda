// Compares what a reader finds in a file with a description that has one line per note.
#ifndef BRUSIO_TESTS_APP_ANNOTATIONS_FILES_DESCRIBED_H
#define BRUSIO_TESTS_APP_ANNOTATIONS_FILES_DESCRIBED_H

#include "app/annotations/files/note_format.h"

// Fails the test unless the file is recognized as `format` and its notes are described by
//     "3 link=<...> title=<...> quote=<...> text=<...> tags=<a,b> via=<...> private rating=4
//     created=<...> modified=<...> name=<...> parent=<...> time?=<...> fault=<...> warning=<...>\n"
// Empty fields are omitted. "more: URL\n" follows if the file refers to further notes. The local
// time zone is UTC.
void expect_notes_in_bytes(const struct note_format *format, struct slice file,
                           const char *expected);

// Like expect_notes_in_bytes, for a string.
void expect_notes(const struct note_format *format, const char *file, const char *expected);

#endif
