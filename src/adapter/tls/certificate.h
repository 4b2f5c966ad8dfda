// The server certificate and private key for HTTPS and Redis over TLS.
//
// Guarantees
//  1. A newly loaded certificate applies to the next handshake. Each handshake gets its own copy,
//     so a reload never affects a connection that is already open.
//  2. A failed load keeps the previous certificate.
//  3. Any thread may call certificate_copy. The other functions belong to the event loop.
//
// The certificate is global, because GnuTLS passes no context to its certificate callback.
#ifndef BRUSIO_ADAPTER_TLS_CERTIFICATE_H
#define BRUSIO_ADAPTER_TLS_CERTIFICATE_H

#include "base/buf.h"

#include <stdbool.h>
#include <stdint.h>

struct gnutls_pcert_st;
struct gnutls_privkey_st;

// Loads a PEM certificate chain (leaf first) and its PEM private key. Returns ERR_IO if a file
// cannot be read, and ERR_INVALID if it cannot be parsed or the key does not match the certificate.
WARN_UNUSED enum err certificate_load(const char *certificate_path, const char *key_path,
                                      struct errmsg *detail);
void certificate_release(void);

// These need a loaded certificate. A file has also changed if a link now leads to another one.
bool certificate_has_changed_files(void);
// Like certificate_load, with the paths of the loaded certificate.
WARN_UNUSED enum err certificate_reload(struct errmsg *detail);
// Appends the hash of the public key as curl's --pinnedpubkey takes it: "sha256//" and Base64.
void certificate_append_pin(struct buf *out);

// Returns the server certificate's expiry time in seconds since 1970, or 0 if no certificate is
// loaded.
int64_t certificate_expiry_s(void);

// Copies the loaded certificate chain and private key. The caller owns the copies, which are
// allocated as GNUTLS_CERT_RETR_DEINIT_ALL requires. Returns false if GnuTLS runs out of memory.
bool certificate_copy(struct gnutls_pcert_st **chain, unsigned *count,
                      struct gnutls_privkey_st **key);

#endif
