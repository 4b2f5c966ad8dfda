// The certificate by which clients know this process, for HTTPS.
//
// Promise: a new one counts for the next connection; connections that are beginning end with the
// one that they began with. What cannot be used changes nothing.
//
// The library asks a function without a context, so that there is one for the whole process.
#ifndef BRUSIO_ADAPTER_TLS_CERTIFICATE_H
#define BRUSIO_ADAPTER_TLS_CERTIFICATE_H

#include "base/err.h"

#include <stdint.h>

// Takes both files, as PEM: the certificate first, then those that vouch for it. ERR_IO, or
// ERR_INVALID, also when the key is of another certificate.
WARN_UNUSED enum err certificate_load(const char *certificate_path, const char *key_path,
                                      struct errmsg *detail);
void certificate_release(void);

// When it ends, in seconds since 1970; 0: there is none.
int64_t certificate_end_s(void);

// As the HTTP library takes it: a gnutls_certificate_retrieve_function2.
void *certificate_chooser(void);

#endif
