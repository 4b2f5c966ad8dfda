// Tells all who follow this node which annotations change, here or elsewhere:
//
//     event: annotation
//     data: {"id": "...", "channel": "films", "author": "...", "deleted": false,
//            "link": "<identity>", "replies_to": null, "answers_me": false}
//
//     event: author
//     data: {"author": "...", "author_name": "..."}: what they are called from now on
//
// Promise: each change is read once, however many follow. Of one that is deleted there is no link.
// Authors whom this node's user has muted are left out.
//
// What an annotation says is not told: whoever shows it asks for it.
#ifndef BRUSIO_APP_ANNOTATIONS_HTTP_ANNOTATION_REPORT_H
#define BRUSIO_APP_ANNOTATIONS_HTTP_ANNOTATION_REPORT_H

#include "front/http/server/reporter.h"

extern const struct reporter annotation_reporter;

#endif
