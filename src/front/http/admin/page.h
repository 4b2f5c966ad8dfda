// The files of the page that people open in a browser (src/front/page), as the build puts them into
// the program.
#ifndef BRUSIO_FRONT_HTTP_ADMIN_PAGE_H
#define BRUSIO_FRONT_HTTP_ADMIN_PAGE_H

#include "base/slice.h"

struct page_file {
    const char *name;    // below src/front/page, as in "parts/links.js"
    const char *type;    // Content-Type
    struct slice plain;  // its bytes
    struct slice packed; // the same, by gzip
    uint64_t sum;        // of its bytes, not 0: its entity tag
};

// Made by src/front/page/embed.cmake, in the order of their names.
extern const struct page_file page_files[];
extern const size_t page_files_count;

#endif
