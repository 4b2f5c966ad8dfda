// An invitation: a single-use secret that grants a role in some channels.
//
// The registry stores only the secret's SHA-256 hash. The first 8 bytes of that hash are the
// invitation's id, which listings show.
#ifndef BRUSIO_PEOPLE_INVITATION_H
#define BRUSIO_PEOPLE_INVITATION_H

#include "people/person.h"

#define INVITATION_SECRET_BYTES 32u
#define INVITATION_CHANNELS_MAX 16u

struct invitation {
    struct sha256 hash;
    uint64_t created_ms;
    uint64_t expires_ms;
    enum channel_role role;
    unsigned channel_count;
    struct channel_name channels[INVITATION_CHANNELS_MAX];
    char name[PERSON_NAME_BYTES_MAX + 1]; // used if the invited person gives no name; may be empty
    // Whether `person` is set. An invitation can be made for an existing person, to add a token or
    // device to that person. Otherwise `person` is set only when the invitation is redeemed.
    bool has_person;
    uint8_t person[PERSON_ID_BYTES];
    // The value of the person's `revocations` counter when the invitation was created. If the
    // person is revoked later, the two differ and the invitation is invalid.
    uint64_t revocations;
    bool is_redeemed;
    struct sha256 redeemer; // the hash of the credential that redeemed the invitation
};

static inline uint64_t invitation_id(const struct invitation *invitation)
{
    return sha256_head(&invitation->hash);
}

static inline bool invitation_is_open(const struct invitation *invitation, uint64_t now_ms)
{
    return !invitation->is_redeemed && now_ms < invitation->expires_ms;
}

void invitation_encode(struct buf *out, const struct invitation *invitation);
// Decodes a stored invitation. `value` may be arbitrary bytes. Returns ERR_CORRUPT if it is
// malformed, and ERR_VERSION if a newer release wrote it.
WARN_UNUSED enum err invitation_decode(struct slice value, struct invitation *out);

#endif
