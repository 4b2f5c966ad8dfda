// The keys and values of the registry, the reserved keyspace that stores people, invitations and
// moderation decisions. A channel's generation is how often the channel has been deleted.
//
//     root                            the cluster's secrets (struct registry_root)
//     count                           the number of people, as a varint
//     revision                        rewritten by every change; only its version matters
//     receipt/ID                      a random value that identifies the member's last commit
//     person/ID                       a person (person.h)
//     device/ID                       the id of the person who owns the device
//     invitation/ID                   an invitation (invitation.h)
//     revoked/ID                      present for a while after the token was revoked
//     sign-outs/ID                    a person's signed-out browser sessions (model/sign_outs.h)
//     author                          for a while after a restore, the owner's author key
//     channel/NAME                    the channel's generation, as a varint; absent for 0
//     moderation/NAME/KIND SUBJECT    the channel's generation, then a ban or hide record
//
// Ids, kinds and subjects are binary. Keys of any other form are ignored.
#ifndef BRUSIO_PEOPLE_ENTRY_H
#define BRUSIO_PEOPLE_ENTRY_H

#include "model/sign_outs.h"
#include "people/invitation.h"

#define ENTRY_KEY_BYTES_MAX 128u
#define ENTRY_VALUE_BYTES_MAX PERSON_BYTES_MAX

enum entry_kind {
    ENTRY_ROOT,
    ENTRY_COUNT,
    ENTRY_REVISION,
    ENTRY_PERSON,
    ENTRY_DEVICE,
    ENTRY_INVITATION,
    ENTRY_CHANNEL,
    ENTRY_MODERATION,
    ENTRY_RECEIPT,
    ENTRY_REVOKED,
    ENTRY_AUTHOR,
    ENTRY_SIGN_OUTS,
    ENTRY_UNKNOWN
};

struct entry_key {
    size_t length;
    uint8_t bytes[ENTRY_KEY_BYTES_MAX];
};

struct registry_root {
    struct signing_secret control;   // signs the access and moderation records of channels
    struct signing_secret authority; // signs the certificates of guests and members
    uint8_t beacon_key[32];          // authenticates guests' discovery broadcasts on the LAN
};

// A moderation decision in one channel: an author is banned or a note is hidden, or either is
// undone.
struct moderation {
    struct channel_name channel;
    struct control_record record;
    // Not stored. The control channel says the opposite, perhaps in a record that the registry has
    // yet to adopt (adoption.h), so the decision must be written even if its entry agrees.
    bool is_contradicted;
};

static inline struct slice entry_key_slice(const struct entry_key *key)
{
    return slice_of(key->bytes, key->length);
}

// Returns the prefix of all registry keys of this kind, such as "person/".
const char *entry_prefix(enum entry_kind kind);

// Returns a registry key: the prefix of `kind`, such as "person/", followed by `rest`.
struct entry_key entry_key_of(enum entry_kind kind, struct slice rest);
// Returns the registry key for a numeric ID: that of a device, of an invitation, or of the entry
// that identifies a member's last commit (its receipt).
struct entry_key entry_key_of_id(enum entry_kind kind, uint64_t id);
struct entry_key entry_key_of_moderation(const struct moderation *moderation);

// Returns the kind of a key, and sets `*rest` to the bytes after its prefix.
enum entry_kind entry_kind_of(struct slice key, struct slice *rest);

// Encoders and decoders of registry values. The decoders are safe on arbitrary bytes. They return
// ERR_CORRUPT for a malformed value, and ERR_VERSION if a newer release wrote it. `rest` is the
// part of the entry's key after its prefix.
void registry_root_encode(struct buf *out, const struct registry_root *root);
WARN_UNUSED enum err registry_root_decode(struct slice value, struct registry_root *out);
void moderation_encode(struct buf *out, const struct moderation *moderation);
WARN_UNUSED enum err moderation_decode(struct slice rest, struct slice value,
                                       struct moderation *out);
WARN_UNUSED enum err entry_decode_number(struct slice value, uint64_t *out);
WARN_UNUSED enum err entry_decode_sign_outs(struct slice value, struct sign_outs *out);
WARN_UNUSED enum err entry_decode_person(struct slice rest, struct slice value, struct person *out);

#endif
