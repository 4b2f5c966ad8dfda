// The handlers of the routes about annotations; as those of front/http, each answers its exchange
// or asks the host and names who will.
#ifndef BRUSIO_APP_ANNOTATIONS_HTTP_ANNOTATION_HANDLERS_H
#define BRUSIO_APP_ANNOTATIONS_HTTP_ANNOTATION_HANDLERS_H

#include "front/http/server/exchange.h"

// channels.c: channels of annotations.
void handle_channels(struct exchange *exchange);
void handle_channel_subscribe(struct exchange *exchange);
void handle_channel_unsubscribe(struct exchange *exchange);

// annotation_list.c
void handle_annotations(struct exchange *exchange);

// annotation_unsorted.c
void handle_annotations_unsorted(struct exchange *exchange);

// annotations.c: one annotation, and what else stands below /v1/annotations/.
void handle_annotation_create(struct exchange *exchange);
void handle_annotation_get(struct exchange *exchange);
void handle_annotation_post(struct exchange *exchange);
void handle_annotation_restore(struct exchange *exchange);
void handle_annotation_patch(struct exchange *exchange);
void handle_annotation_delete(struct exchange *exchange);

// annotation_export.c, annotation_import.c, annotation_feed.c
void handle_annotation_export(struct exchange *exchange);
void handle_annotation_import(struct exchange *exchange);
void handle_annotation_feed(struct exchange *exchange);

// annotation_atom.c: feeds for feed readers.
void handle_atom(struct exchange *exchange);
void handle_atom_address(struct exchange *exchange);

// author_names.c: what this node's user is called.
void handle_author_name(struct exchange *exchange);
void handle_author_name_set(struct exchange *exchange);
void handle_author_name_delete(struct exchange *exchange);

// authors.c: whom this node's user does not want to see.
void handle_muted(struct exchange *exchange);
void handle_mute(struct exchange *exchange);
void handle_unmute(struct exchange *exchange);

#endif
