// The two messages that redeem an invitation on the guest port, and the credentials that result.
//
// All decoders accept any bytes, and return slices that point into their input.
#ifndef BRUSIO_ADAPTER_GUEST_GUEST_ENROLLMENT_H
#define BRUSIO_ADAPTER_GUEST_GUEST_ENROLLMENT_H

#include "adapter/guest/guest_certificate.h"

#define GUEST_SECRET_BYTES 32u
#define GUEST_NAME_BYTES_MAX 512u
#define GUEST_BEACON_KEY_BYTES 32u
#define GUEST_ADDRESSES_BYTES_MAX 4096u
#define GUEST_CREDENTIALS_BYTES_MAX 8192u

// The file in a guest's directory that `brusio join` writes and `brusiod --guest` reads.
#define GUEST_CREDENTIALS_FILE "guest.credentials"

struct guest_application {
    uint8_t secret[GUEST_SECRET_BYTES]; // of the invitation
    struct signing_key device;
    struct slice name; // the display name that the person chose; may be empty
};

// Signs the application with the device's key, which proves that the applicant holds that key.
void guest_application_encode(struct buf *out, const uint8_t secret[GUEST_SECRET_BYTES],
                              struct slice name, const struct signing_secret *device);
// Returns ERR_INVALID if the message is malformed or its signature is wrong.
WARN_UNUSED enum err guest_application_decode(struct slice message, struct guest_application *out);

// What a member gives to a device that it admits.
struct guest_admission {
    uint32_t person; // the person's number, which selects the origin range
    struct signing_secret author;
    uint8_t beacon_key[GUEST_BEACON_KEY_BYTES];
    struct slice chain; // the device's certificate chain
};

void guest_admission_encode(struct buf *out, const struct guest_admission *admission);
// Encodes the reply to an application that failed with `error`.
void guest_rejection_encode(struct buf *out, enum err error, const char *reason);
// Decodes the reply to an application. For a rejection, returns its error and sets `detail`.
WARN_UNUSED enum err guest_admission_decode(struct slice message, struct guest_admission *out,
                                            struct errmsg *detail);

// The contents of GUEST_CREDENTIALS_FILE.
struct guest_credentials {
    struct signing_key authority;
    struct signing_secret device;
    struct slice addresses;           // the guest ports from the link, separated by commas
    struct guest_admission admission; // `person` is 0 until an invitation has been redeemed
};

void guest_credentials_encode(struct buf *out, const struct guest_credentials *credentials);
// Returns ERR_VERSION for a file of a newer release, and ERR_CORRUPT for other malformed input.
WARN_UNUSED enum err guest_credentials_decode(struct slice bytes, struct guest_credentials *out);

#endif
