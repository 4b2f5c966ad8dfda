// Computes the page of annotations that a query selects, from one channel or from all channels on
// this node.
//
// Either `show` is called once from the event loop, with the page as JSON (annotation_selection.h)
// including the authors' names, or the client gets an error response.
#ifndef BRUSIO_APP_ANNOTATIONS_HTTP_ANNOTATION_LIST_H
#define BRUSIO_APP_ANNOTATIONS_HTTP_ANNOTATION_LIST_H

#include "app/annotations/http/annotation_scan.h"

#include <jansson.h>

// Callback that sends the response for a finished page of annotations. It takes ownership of
// `page`.
typedef void annotation_list_show(struct exchange *exchange, json_t *page);

// Prepares a listing of annotations and returns its query, which `exchange` owns. Set the query's
// filters, then call annotation_list_begin.
struct annotation_query *annotation_list_new(struct exchange *exchange, annotation_list_show *show);
void annotation_list_begin(struct exchange *exchange);

// Lets `show` continue with further scans. Frees the exchange's work, and transfers the listing's
// query and its finished scan to the caller, who can restart the scan with annotation_scan_again.
void annotation_list_end(struct exchange *exchange, struct annotation_query *query,
                         struct annotation_scan *scan);

#endif
