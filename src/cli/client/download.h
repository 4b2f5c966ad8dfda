// A document from any web server, over libcurl.
//
// Promise: it ends when nothing comes for `timeout_ms`, and soon when an interrupt is seen. It
// sends nothing of brusio's, such as a token. Redirections are followed within http and https.
#ifndef BRUSIO_CLI_CLIENT_DOWNLOAD_H
#define BRUSIO_CLI_CLIENT_DOWNLOAD_H

#include "base/buf.h"

enum { DOWNLOAD_ADDRESS_BYTES_MAX = 4096 };

bool download_is_address(const char *text);

// Appends the document. `accept` says which forms are wanted. ERR_NETWORK, ERR_TIMEOUT, ERR_RETRY
// when interrupted, ERR_NOT_FOUND when the server has none, ERR_TOO_LARGE past the buffer's
// maximum.
WARN_UNUSED enum err download(struct buf *out, const char *address, const char *accept,
                              long timeout_ms, struct errmsg *detail);

// What `reference` in the document from `base` leads to, if that is on the same server; else false.
bool download_resolve(const char *base, const char *reference,
                      char out[DOWNLOAD_ADDRESS_BYTES_MAX]);

#endif
