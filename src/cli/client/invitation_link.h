// Parses an invitation link, such as http://host:5000/#invite=SECRET&ca=KEY&at=host:5200.
#ifndef BRUSIO_CLI_CLIENT_INVITATION_LINK_H
#define BRUSIO_CLI_CLIENT_INVITATION_LINK_H

#include "base/buf.h"
#include "base/signing.h"

enum {
    INVITATION_LINK_SECRET_BYTES = 32,
    INVITATION_LINK_ADDRESSES_BYTES_MAX = 1024,
    INVITATION_LINK_KEYSPACES_MAX = 16
};

struct invitation_link {
    uint8_t secret[INVITATION_LINK_SECRET_BYTES];
    struct signing_key authority; // the public key of the cluster's certificate authority
    char addresses[INVITATION_LINK_ADDRESSES_BYTES_MAX + 1]; // host:port list, comma-separated
    // The IDs of the keyspaces that it grants. A link may list none.
    uint32_t keyspaces[INVITATION_LINK_KEYSPACES_MAX];
    unsigned keyspace_count;
};

// Parses an invitation link from arbitrary text. Ignores unknown fields, and what mail and chat
// programs add to a link: line breaks, spaces, enclosing quotes or angle brackets, a final period,
// and "&amp;" for "&". For an invalid link, returns ERR_INVALID with a message that never contains
// the secret.
WARN_UNUSED enum err invitation_link_parse(struct slice text, struct invitation_link *out,
                                           struct errmsg *detail);

#endif
