// Reports local and replicated annotation changes on the node's event stream:
//
//     event: annotation
//     data: {"id": "...", "channel": "films", "author": "...", "deleted": false,
//            "link": "<identity>", "replies_to": null, "answers_me": false}
//
//     event: author
//     data: {"author": "...", "author_name": "<the new name>"}
//
//     event: moderation
//     data: {"channel": "films"}; a note was hidden, an author was banned, either was undone, or
//           the channel was deleted
//
// Each change is read once, regardless of the number of subscribers. The event for a deleted
// annotation has no link. `answers_me` refers to the client's own author, and a client receives no
// new or edited annotation of an author whom it has muted.
//
// Events do not include the text. A client that displays the annotation fetches it.
#ifndef BRUSIO_APP_ANNOTATIONS_HTTP_ANNOTATION_REPORT_H
#define BRUSIO_APP_ANNOTATIONS_HTTP_ANNOTATION_REPORT_H

#include "front/http/server/reporter.h"

extern const struct reporter annotation_reporter;

#endif
