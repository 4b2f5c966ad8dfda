// Downloads a document from any web server, over libcurl.
//
// A download is aborted after `timeout_ms` without data, and promptly after an interrupt. The
// cluster's API token is never sent. Redirects are followed, but only to http and https URLs.
#ifndef BRUSIO_CLI_CLIENT_DOWNLOAD_H
#define BRUSIO_CLI_CLIENT_DOWNLOAD_H

#include "base/buf.h"

enum { DOWNLOAD_ADDRESS_BYTES_MAX = 4096 };

bool download_is_address(const char *text);

// Appends the document at `address` to `out`. `accept` is the value of the Accept header. Returns
// ERR_NETWORK, ERR_TIMEOUT, ERR_RETRY after an interrupt, ERR_NOT_FOUND for an HTTP error status,
// or ERR_TOO_LARGE if the document exceeds the buffer's limit.
WARN_UNUSED enum err download(struct buf *out, const char *address, const char *accept,
                              long timeout_ms, struct errmsg *detail);

// Resolves the URL `reference` against `base`. Returns false unless the result has the same origin
// (scheme, host and port) as `base`.
bool download_resolve(const char *base, const char *reference,
                      char out[DOWNLOAD_ADDRESS_BYTES_MAX]);

#endif
