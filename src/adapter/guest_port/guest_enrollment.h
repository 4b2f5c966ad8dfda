// The request and the reply with which a new guest device redeems an invitation, and the
// credentials that the device then stores.
//
// All decoders accept any bytes, and return slices that point into their input.
#ifndef BRUSIO_ADAPTER_GUEST_PORT_GUEST_ENROLLMENT_H
#define BRUSIO_ADAPTER_GUEST_PORT_GUEST_ENROLLMENT_H

#include "adapter/guest_port/guest_certificate.h"

#define GUEST_SECRET_BYTES 32u
#define GUEST_NAME_BYTES_MAX 512u
#define GUEST_BEACON_KEY_BYTES 32u
#define GUEST_ADDRESSES_BYTES_MAX 4096u
#define GUEST_CREDENTIALS_BYTES_MAX 8192u

// The file in a guest's directory that `brusio join` writes and `brusiod --guest` reads.
#define GUEST_CREDENTIALS_FILE "guest.credentials"

struct guest_application {
    uint8_t secret[GUEST_SECRET_BYTES]; // the secret from the invitation link
    struct signing_key device;
    struct slice name; // the display name that the person chose; may be empty
};

// Encodes a device's request to redeem an invitation. The request is signed with the device's
// private key, which proves that the sender holds that key.
void guest_application_encode(struct buf *out, const uint8_t secret[GUEST_SECRET_BYTES],
                              struct slice name, const struct signing_secret *device);
// Returns ERR_INVALID if the message is malformed or its signature is wrong.
WARN_UNUSED enum err guest_application_decode(struct slice message, struct guest_application *out);

// The credentials that a cluster member returns to a guest device after accepting its invitation.
struct guest_admission {
    // The person's number, which determines the writer IDs (origins) that their devices may use.
    uint32_t person;
    struct signing_secret author;
    uint8_t beacon_key[GUEST_BEACON_KEY_BYTES];
    struct slice chain; // the device's certificate chain
};

void guest_admission_encode(struct buf *out, const struct guest_admission *admission);
// Encodes the reply that refuses a guest's request to redeem an invitation, with the error code and
// a reason.
void guest_rejection_encode(struct buf *out, enum err error, const char *reason);
// Decodes the reply to a guest's request to redeem an invitation. If the request was refused,
// returns the server's error code and puts the reason in `detail`.
WARN_UNUSED enum err guest_admission_decode(struct slice message, struct guest_admission *out,
                                            struct errmsg *detail);

// The contents of GUEST_CREDENTIALS_FILE.
struct guest_credentials {
    struct signing_key authority;
    struct signing_secret device;
    // The cluster's guest addresses from the invitation link, separated by commas.
    struct slice addresses;
    struct guest_admission admission; // `person` is 0 until an invitation has been redeemed
};

void guest_credentials_encode(struct buf *out, const struct guest_credentials *credentials);
// Returns ERR_VERSION for a file of a newer release, and ERR_CORRUPT for other malformed input.
WARN_UNUSED enum err guest_credentials_decode(struct slice bytes, struct guest_credentials *out);

#endif
