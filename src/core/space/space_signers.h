// The private keys with which this process has written to a signed keyspace or channel. A member
// signs for many people. If the process must repeat its writes under a new writer ID (rule R1), it
// needs each author's key again.
#ifndef BRUSIO_CORE_SPACE_SPACE_SIGNERS_H
#define BRUSIO_CORE_SPACE_SPACE_SIGNERS_H

#include "core/space/space.h"

// Size limit of the remembered private keys, enough for about 87,000 authors. The writes of further
// authors cannot be repeated under a new writer ID (rule R1).
#define SPACE_SIGNERS_BYTES_MAX (4u << 20)

// Remembers the private key `author`, which has just signed a write to `key`. Does nothing if
// `author` is NULL.
void space_signers_add(struct space *space, struct slice key, const struct signing_secret *author);

// Returns the private key of the author of `key`, or NULL if that author has not written in this
// process. The pointer is valid until the next call of space_signers_add.
const struct signing_secret *space_signers_find(const struct space *space, struct slice key);

#endif
