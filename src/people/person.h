// A person: an author key, the channels that the person may use, and the credentials with which the
// person signs in.
//
// Invariants of a decoded person
//  1. The id is the fingerprint of the author key. It is also the author id of the person's notes.
//  2. Channel names are unique among the grants, and ids are unique among the credentials.
//  3. Only devices are marked as revoked. A revoked token is removed instead.
#ifndef BRUSIO_PEOPLE_PERSON_H
#define BRUSIO_PEOPLE_PERSON_H

#include "core/gossip/control_record.h"

#define PERSON_ID_BYTES CONTROL_AUTHOR_BYTES
#define PERSON_NAME_BYTES_MAX CONTROL_NAME_BYTES_MAX
#define PERSON_GRANTS_MAX 64u
#define PERSON_CREDENTIALS_MAX 32u
#define PERSON_BYTES_MAX 8192u

// Identifies an annotation channel. `generation` is how often a channel of this name has been
// deleted, which distinguishes a recreated channel from its predecessors.
struct channel_name {
    char name[KEYSPACE_NAME_BYTES_MAX + 1];
    uint64_t generation;
};

struct grant {
    struct channel_name channel; // the grant ends when the channel is deleted
    enum channel_role role;      // CHANNEL_ROLE_NONE after a revocation
};

enum credential_kind { CREDENTIAL_TOKEN, CREDENTIAL_DEVICE, CREDENTIAL_KIND_COUNT };

struct credential {
    enum credential_kind kind;
    uint64_t id;
    struct sha256 hash; // SHA-256 of a token's secret, or of a device's public key
    uint64_t created_ms;
    bool is_revoked;
};

struct person {
    uint8_t id[PERSON_ID_BYTES];
    struct signing_secret secret;
    uint32_t number; // a serial number from 1 to CONTROL_NUMBER_MAX; never reused
    // Raised by every change. The access records that are published for this person carry it
    // as their sequence number.
    uint64_t revision;
    uint64_t revocations; // how often all of the person's access has been revoked
    uint64_t created_ms;
    char name[PERSON_NAME_BYTES_MAX + 1]; // may be empty
    unsigned grant_count;
    struct grant grants[PERSON_GRANTS_MAX];
    unsigned credential_count;
    struct credential credentials[PERSON_CREDENTIALS_MAX];
};

// Returns whether `name` is empty, or is UTF-8 of at most PERSON_NAME_BYTES_MAX bytes without
// control characters and without a space at either end.
bool person_name_is_valid(struct slice name);

// Copies a valid name. Returns false and leaves `out` unchanged if the name is invalid.
bool person_name_copy(struct slice name, char out[PERSON_NAME_BYTES_MAX + 1]);

// These two functions find a person's grant for a channel, or a credential by ID. They return a
// pointer into `person`, or NULL if there is no match.
const struct grant *person_grant(const struct person *person, struct slice channel);
const struct credential *person_credential(const struct person *person, uint64_t id);

// Returns whether the person stands for a device that has been granted a keyspace (rule R44).
bool person_has_keyspace(const struct person *person);

// Returns whether the person has a credential that is not revoked.
bool person_can_sign_in(const struct person *person);

// Adds or replaces the grant for a channel. Returns ERR_TOO_LARGE if the person already has access
// to PERSON_GRANTS_MAX other channels.
WARN_UNUSED enum err person_set_grant(struct person *person, const struct grant *grant);

// Revokes a credential. Does nothing if the person has none with this id.
void person_revoke_credential(struct person *person, uint64_t id);

void channel_name_encode(struct buf *out, const struct channel_name *channel);
// Decodes a channel's name and generation (deletion count). Sets `in->failed` if the name is not
// valid for an annotation channel or a keyspace's control channel.
void channel_name_decode(struct cursor *in, struct channel_name *out);

// The encoding does not contain the id, which is part of the person's key in the registry.
void person_encode(struct buf *out, const struct person *person);
// Decodes a stored person. `value` may be arbitrary bytes. Returns ERR_CORRUPT if it is malformed,
// and ERR_VERSION if a newer release wrote it. It does not check that `id` matches the person's key
// (invariant 1), because that check is slow.
WARN_UNUSED enum err person_decode(const uint8_t id[PERSON_ID_BYTES], struct slice value,
                                   struct person *out);

#endif
