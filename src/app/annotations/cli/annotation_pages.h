// Downloads a paginated Web Annotation collection.
//
// The collection links to its first page (`first`), and each page links to the following one
// (`next`). Only links to the same server are followed. Other links stay in the document, and the
// import reports them.
#ifndef BRUSIO_APP_ANNOTATIONS_CLI_ANNOTATION_PAGES_H
#define BRUSIO_APP_ANNOTATIONS_CLI_ANNOTATION_PAGES_H

#include "base/err.h"

#include <jansson.h>

// The Accept header for downloading Web Annotation documents.
#define ANNOTATION_PAGES_ACCEPT "application/ld+json, application/json;q=0.9, */*;q=0.1"

// Fetches the pages of a Web Annotation collection that follow `*document`, which came from
// `address`. If there are any, `*document` becomes an array of the original document and all pages.
// After an error the array may lack some pages.
WARN_UNUSED enum err annotation_pages_fetch(json_t **document, const char *address, long timeout_ms,
                                            struct errmsg *detail);

#endif
