// /v1/annotation-files gives the web page the file formats of `annotate import` and
// `annotate export`. Both directions hold the whole file in memory, so their limits are lower than
// those of the commands.
#ifndef BRUSIO_APP_ANNOTATIONS_HTTP_ANNOTATION_FILES_H
#define BRUSIO_APP_ANNOTATIONS_HTTP_ANNOTATION_FILES_H

#include "front/http/server/exchange.h"

// GET: responds with a channel as a bookmark file, a table or an eMule collection.
void handle_annotation_file_export(struct exchange *exchange);

// POST: converts another program's file into items for /v1/annotations/import. It stores nothing.
void handle_annotation_file_convert(struct exchange *exchange);

#endif
