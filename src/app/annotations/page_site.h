// Site-specific URL rules: mirror hosts, and the parameters that a site adds to shared links.
//
// A host is mapped only to a host that serves the same content under the same path, and that host
// is never mapped again.
#ifndef BRUSIO_APP_ANNOTATIONS_PAGE_SITE_H
#define BRUSIO_APP_ANNOTATIONS_PAGE_SITE_H

#include "base/buf.h"

struct page_site {
    const char *host;   // a host name, or a host suffix if it starts with a dot
    const char *name;   // the canonical replacement for `host`
    const char *shared; // parameters that do not affect the page, each between spaces
    // For a URL shortener whose path is the value of a parameter: where that value goes in the
    // expanded URL. NULL for other hosts.
    const char *parameter;
    const char *path;
};

// Returns the rules for a lower-case host without "www.", or NULL if it has none.
const struct page_site *page_site_of(struct slice host);

// Replaces the host, which is the text from `at` on, with its canonical name.
void page_site_rename(const struct page_site *site, struct buf *text, size_t at);

// Returns true if the site adds this parameter to shared links. The site may be NULL.
bool page_site_adds(const struct page_site *site, struct slice name);

#endif
