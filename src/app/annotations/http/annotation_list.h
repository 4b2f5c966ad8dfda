// The page of annotations that a query selects, of one channel or of all that are kept here.
//
// Promise: `show` is called once, in a turn of the server, with the JSON of the page
// (annotation_selection.h), names of authors included; unless the exchange was answered with the
// reason why there is none.
#ifndef BRUSIO_APP_ANNOTATIONS_HTTP_ANNOTATION_LIST_H
#define BRUSIO_APP_ANNOTATIONS_HTTP_ANNOTATION_LIST_H

#include "app/annotations/annotation_query.h"
#include "front/http/server/exchange.h"

#include <jansson.h>

// Takes the page.
typedef void annotation_list_show(struct exchange *exchange, json_t *page);

// Gives the query, to be set before annotation_list_begin; the exchange's until it ends.
struct annotation_query *annotation_list_new(struct exchange *exchange, annotation_list_show *show);
void annotation_list_begin(struct exchange *exchange);

#endif
