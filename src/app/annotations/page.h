// Canonicalizes an http or https URL, so that different spellings of one page share their
// annotations.
//
// The identity of a page, that is, its canonical URL, is its https URL in normal form (url.h), with
// these changes:
//
//  1. "www.", trailing dots in the host, ports 80 and 443, and trailing slashes are removed.
//  2. Query parameters are sorted by name. Empty parameters and tracking parameters ("utm_source",
//     "fbclid") are removed. "&amp;" is read as "&", and a space as "+".
//  3. A fragment that selects content is kept, without tracking parameters. Such a fragment starts
//     with "!" or "/", or contains "/" or "=". A fragment that names an anchor is removed.
//
// A few large sites have additional rules (page_site.h).
//
// Canonicalization is idempotent. It contacts no server, so a redirect and its target remain two
// pages.
#ifndef BRUSIO_APP_ANNOTATIONS_PAGE_H
#define BRUSIO_APP_ANNOTATIONS_PAGE_H

#include "app/annotations/url.h"

// Appends the canonical form of a URL for which url_is_http is true. The length limit of
// url_normalize applies.
void page_identify(const struct url *url, struct buf *out);

#endif
