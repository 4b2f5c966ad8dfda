// The access and moderation records that are stored in control channels (control.h), and their
// encoding. A record's subject is the author, device, note or channel that the record is about.
// Field sizes are in bytes.
//
//     key    fingerprint of the control key (16), kind (1), subject
//     value  format (1), sequence (varint), active (1), role (1), number (varint), author (16),
//            name (length-prefixed)
//
// Invariants of a decoded record
//  1. The sequence number is at least 1.
//  2. The subject has the length that its kind requires.
//  3. The name is valid UTF-8 without control characters.
#ifndef BRUSIO_CORE_GOSSIP_CONTROL_RECORD_H
#define BRUSIO_CORE_GOSSIP_CONTROL_RECORD_H

#include "core/space/space.h"

#define CONTROL_AUTHOR_BYTES SPACE_FINGERPRINT_BYTES
#define CONTROL_NOTE_BYTES (CONTROL_AUTHOR_BYTES + 8u)
#define CONTROL_DEVICE_BYTES 8u
#define CONTROL_NUMBER_MAX ((1u << 20) - 1)
#define CONTROL_SUBJECT_BYTES_MAX KEYSPACE_NAME_BYTES_MAX
#define CONTROL_NAME_BYTES_MAX 64u
#define CONTROL_KEY_BYTES_MAX (SPACE_FINGERPRINT_BYTES + 1u + CONTROL_SUBJECT_BYTES_MAX)
#define CONTROL_VALUE_BYTES_MAX (24u + CONTROL_AUTHOR_BYTES + CONTROL_NAME_BYTES_MAX)

// A person's role in a channel. Each role includes the ones before it.
enum channel_role {
    CHANNEL_ROLE_NONE,
    CHANNEL_ROLE_READ,
    CHANNEL_ROLE_WRITE,
    CHANNEL_ROLE_MODERATE,
    CHANNEL_ROLE_COUNT
};

// The kinds of access and moderation records. The comment on each kind names its subject (what the
// record is about) and the fields of struct control_record that it uses.
enum control_kind {
    CONTROL_NONE,
    // Subject: an author. Uses `number` and `role`, which is none if revoked.
    CONTROL_GRANT,
    // Subject: a big-endian device ID. Uses `author` and `active` (not revoked).
    CONTROL_DEVICE,
    // Subject: an author. Uses `active`.
    CONTROL_BAN,
    // Subject: a note's key. Uses `active`.
    CONTROL_HIDE,
    // Subject: an author. Uses `name`, which is empty if the author has none.
    CONTROL_NAME,
    // Subject: a channel name. `sequence` counts the channel's deletions.
    CONTROL_DELETION,
};

struct control_record {
    enum control_kind kind;
    uint8_t subject_bytes;
    uint8_t subject[CONTROL_SUBJECT_BYTES_MAX];
    uint64_t sequence; // of two records with one kind and subject, the higher number wins
    bool active;
    enum channel_role role;
    uint32_t number; // the person's serial number in the cluster, at most CONTROL_NUMBER_MAX
    uint8_t author[CONTROL_AUTHOR_BYTES];
    char name[CONTROL_NAME_BYTES_MAX + 1];
};

// Returns "none", "read", "write" or "moderate".
const char *channel_role_name(enum channel_role role);
// Accepts "read", "write" and "moderate". Returns ERR_INVALID for any other name.
WARN_UNUSED enum err channel_role_parse(struct slice name, enum channel_role *out);

// Returns a record with the given kind and a copy of `subject`. All other fields are zero.
struct control_record control_record_of(enum control_kind kind, struct slice subject);

// Like control_record_of, for the kind CONTROL_DEVICE.
struct control_record control_record_of_device(uint64_t device);

static inline struct slice control_record_subject(const struct control_record *record)
{
    return slice_of(record->subject, record->subject_bytes);
}

// Appends the key under which a record is stored in a control channel. `owner` is the public key
// that signs all records of that channel.
void control_key_encode(struct buf *out, const struct signing_key *owner, enum control_kind kind,
                        struct slice subject);
// Returns the kind that a key names, or CONTROL_NONE if the key is malformed.
enum control_kind control_key_kind(struct slice key);
// Returns the subject of a key whose kind is not CONTROL_NONE. The result points into `key`.
struct slice control_key_subject(struct slice key);

void control_record_encode(struct buf *out, const struct control_record *record);
// Decodes a record's value, which may be arbitrary bytes. Returns ERR_INVALID if the value is
// malformed or breaks an invariant listed above, and ERR_VERSION if a newer release wrote it.
WARN_UNUSED enum err control_record_decode(enum control_kind kind, struct slice subject,
                                           struct slice value, struct control_record *out);

#endif
