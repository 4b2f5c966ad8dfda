// The X.509 certificates of the guest port. All keys are Ed25519 keys.
//
// The cluster's certificate authority (CA) is identified by its public key, which an invitation
// link contains. A certificate's common name states the holder's role: "member", or "guest"
// followed by the person's author ID.
//
// Certificates do not expire, because a guest may be offline for years or have a wrong clock. The
// control records of each channel decide whether a device still has access.
#ifndef BRUSIO_ADAPTER_GUEST_PORT_GUEST_CERTIFICATE_H
#define BRUSIO_ADAPTER_GUEST_PORT_GUEST_CERTIFICATE_H

#include "base/buf.h"
#include "base/signing.h"
#include "port/guest_net.h"

#define GUEST_CHAIN_BYTES_MAX 2048u

struct gnutls_certificate_credentials_st;

// Returns the ID of the device that has this public key.
uint64_t guest_device_id(const struct signing_key *key);

// Issues a certificate for `subject` and appends its chain: the certificate and then the CA's own,
// each in DER and preceded by its length. `identity->device` is ignored. Returns ERR_IO if GnuTLS
// fails.
WARN_UNUSED enum err guest_certificate_issue(const struct signing_secret *authority,
                                             const struct signing_key *subject,
                                             const struct guest_identity *identity,
                                             struct buf *chain);

// Verifies that the CA with the public key `authority` signed `leaf`, and reads the holder's
// identity. `issuer` is the CA's certificate. Returns ERR_DENIED for any other input.
WARN_UNUSED enum err guest_certificate_verify(const struct signing_key *authority,
                                              struct slice leaf, struct slice issuer,
                                              struct guest_identity *out);

// Makes TLS sessions that use `credentials` present `chain`. Returns ERR_INVALID if the chain is
// malformed or was not issued for `secret`.
WARN_UNUSED enum err guest_certificate_use(struct gnutls_certificate_credentials_st *credentials,
                                           struct slice chain, const struct signing_secret *secret);

#endif
