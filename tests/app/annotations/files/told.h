// Compares what a reader finds in a file with a description that has one line per note.
#ifndef BRUSIO_TESTS_APP_ANNOTATIONS_FILES_TOLD_H
#define BRUSIO_TESTS_APP_ANNOTATIONS_FILES_TOLD_H

#include "app/annotations/files/found_format.h"

// Fails the test unless the file is recognized as `format` and its notes are described by
//     "3 link=<...> title=<...> quote=<...> text=<...> tags=<a,b> via=<...> private rating=4
//     created=<...> modified=<...> name=<...> parent=<...> time?=<...> fault=<...> warning=<...>\n"
// Empty fields are omitted. "more: URL\n" follows if the file refers to further notes. The local
// time zone is UTC.
void expect_told(const struct found_format *format, struct slice file, const char *expected);

// Like expect_told, for a string.
void expect_text_told(const struct found_format *format, const char *file, const char *expected);

#endif
