// Parses the X-Forwarded-For, X-Forwarded-Proto and X-Forwarded-Prefix headers of a reverse proxy.
//
// Each proxy appends the address of its own peer to X-Forwarded-For, so everything to the left of
// the rightmost untrusted address may be forged.
//
// Guarantees
//  1. The client is the rightmost address that is not a trusted proxy. If every address is
//     trusted, the client is the leftmost one.
//  2. All entries to the left of a malformed entry are ignored.
//
// The caller must check that the connection comes from a trusted proxy. The Forwarded header of
// RFC 7239 is not read, because a proxy that does not set it passes on the client's own value.
#ifndef BRUSIO_FRONT_HTTP_SERVER_FORWARDED_H
#define BRUSIO_FRONT_HTTP_SERVER_FORWARDED_H

#include "front/entry/trusted_proxies.h"

#define FORWARDED_PREFIX_BYTES_MAX 128u

// Tracks the client's address while the X-Forwarded-For lines are read. Initialize only `proxies`.
struct forwarded_for {
    const struct trusted_proxies *proxies; // the trusted proxies; not owned
    bool has_client;
    union ip_address client;
};

// Reads the value of the next X-Forwarded-For line. An address may have a port, which is ignored.
void forwarded_for_read(struct forwarded_for *state, struct slice value);

// Whether the first entry of X-Forwarded-Proto, which is the client's scheme, is https.
bool forwarded_is_https(struct slice value);

// Returns the path in X-Forwarded-Prefix without trailing slashes, borrowed from `value`. Returns
// "/" if the value is empty, too long, or not a path that is safe in a Set-Cookie header.
struct slice forwarded_prefix(struct slice value);

#endif
