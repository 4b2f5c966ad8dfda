// What everybody who follows this node is told. Each event is written once, for all of them.
//
// Promise: a reader that comes back in time misses nothing; one that comes too late is told so.
// What is kept is bounded: the oldest goes.
//
// Invariants
//  1. Numbers rise by one, from 1; the last NEWS_MAX events are kept, or fewer of NEWS_BYTES_MAX.
#ifndef BRUSIO_FRONT_HTTP_SERVER_NEWS_H
#define BRUSIO_FRONT_HTTP_SERVER_NEWS_H

#include "base/buf.h"

#include <jansson.h>

#define NEWS_MAX 1024u
#define NEWS_BYTES_MAX (1u << 20)

// Zeroed: nothing was told. Ended by news_release.
struct news {
    struct buf events[NEWS_MAX]; // by number, as text
    uint64_t kept;               // so many are there
    uint64_t last;
    size_t bytes;
};

void news_release(struct news *news);

// Tells an event of this name. Takes `data`.
void news_add(struct news *news, const char *name, json_t *data);

// The text of the first event after number `after` (at most news->last): its name and data, to be
// told behind its id. Borrowed until the next one is added. ERR_NOT_FOUND: there is none yet;
// ERR_TOO_LARGE: some are not kept any more.
WARN_UNUSED enum err news_after(const struct news *news, uint64_t after, struct slice *text);

#endif
