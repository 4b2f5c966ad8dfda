// Site-specific URL rules: mirror hosts, and the parameters that a site adds to shared links.
//
// A host is mapped only to a host that serves the same content under the same path, and the
// canonical host is never itself mapped to a third one.
#ifndef BRUSIO_APP_ANNOTATIONS_PAGE_SITE_H
#define BRUSIO_APP_ANNOTATIONS_PAGE_SITE_H

#include "base/buf.h"

struct page_site {
    const char *host;   // a host name, or a host suffix if it starts with a dot
    const char *name;   // the canonical replacement for `host`
    const char *shared; // query parameters to remove, with a space around each name
    // For a URL shortener, the query parameter and the path of the long URL. With "v" and "/watch",
    // youtu.be/ID becomes youtube.com/watch?v=ID. Both are NULL for other hosts.
    const char *parameter;
    const char *path;
};

// Returns the site-specific URL rules for a lower-case host without "www.", or NULL if it has none.
const struct page_site *page_site_of(struct slice host);

// Replaces the host name at the end of `text` with the site's canonical host. The host name starts
// at offset `at`.
void page_site_rename(const struct page_site *site, struct buf *text, size_t at);

// Returns true if the site adds this parameter to shared links. The site may be NULL.
bool page_site_adds(const struct page_site *site, struct slice name);

#endif
