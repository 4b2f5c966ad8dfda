// A ring buffer of this node's server-sent events. Each event is formatted once for all streams.
//
// A client that resumes while its next event is still buffered misses nothing. A client that
// resumes later gets an error.
//
// Invariants
//  1. Events are numbered consecutively from 1.
//  2. The buffer holds at most NEWS_MAX events and NEWS_BYTES_MAX bytes. The oldest is dropped
//     first.
#ifndef BRUSIO_FRONT_HTTP_SERVER_NEWS_H
#define BRUSIO_FRONT_HTTP_SERVER_NEWS_H

#include "base/buf.h"

#include <jansson.h>

#define NEWS_MAX 1024u
#define NEWS_BYTES_MAX (1u << 20)

// A zeroed value is empty. Free it with news_release.
struct news {
    struct buf events[NEWS_MAX]; // formatted events, indexed by number modulo NEWS_MAX
    uint64_t kept;               // number of buffered events
    uint64_t last;
    size_t bytes;
};

void news_release(struct news *news);

// Adds an event. Takes ownership of `data`.
void news_add(struct news *news, const char *name, json_t *data);

// Returns the "event:" and "data:" lines of the event that follows number `after`. The text is
// valid until the next news_add. Returns ERR_NOT_FOUND if there is no such event yet, and
// ERR_TOO_LARGE if it has already been dropped.
WARN_UNUSED enum err news_after(const struct news *news, uint64_t after, struct slice *text);

#endif
