// The handlers of the annotation routes. As in front/http, a handler either sends the HTTP response
// or sends a request to the host (host/host.h) with a callback that continues the work.
#ifndef BRUSIO_APP_ANNOTATIONS_HTTP_ANNOTATION_HANDLERS_H
#define BRUSIO_APP_ANNOTATIONS_HTTP_ANNOTATION_HANDLERS_H

#include "front/http/server/exchange.h"

// channels.c: annotation channels.
void handle_channels(struct exchange *exchange);
void handle_channel_subscribe(struct exchange *exchange);
void handle_channel_unsubscribe(struct exchange *exchange);

// annotation_list.c
void handle_annotations(struct exchange *exchange);

// annotation_unsorted.c
void handle_annotations_unsorted(struct exchange *exchange);

// annotations.c: single annotations, and dispatch of the other paths below /v1/annotations/.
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

// annotation_atom.c: Atom feeds.
void handle_atom(struct exchange *exchange);
void handle_atom_address(struct exchange *exchange);

// author_names.c: the display name of this node's user.
void handle_author_name(struct exchange *exchange);
void handle_author_name_set(struct exchange *exchange);
void handle_author_name_delete(struct exchange *exchange);

// authors.c: muted authors.
void handle_muted(struct exchange *exchange);
void handle_mute(struct exchange *exchange);
void handle_unmute(struct exchange *exchange);

#endif
