// The private keys with which this process has written to a signed space. A member signs for many
// people, and it needs each author's key to reissue that author's writes (rule R1).
#ifndef BRUSIO_CORE_SPACE_SPACE_SIGNERS_H
#define BRUSIO_CORE_SPACE_SPACE_SIGNERS_H

#include "core/space/space.h"

// Room for about 87,000 authors. The writes of further authors are not reissued.
#define SPACE_SIGNERS_BYTES_MAX (4u << 20)

// Remembers `author`, who has just written `key`. Does nothing if `author` is NULL.
void space_signers_add(struct space *space, struct slice key, const struct signing_secret *author);

// Returns the private key of the author of `key`, or NULL if that author has not written in this
// process. The pointer is valid until the next call of space_signers_add.
const struct signing_secret *space_signers_find(const struct space *space, struct slice key);

#endif
