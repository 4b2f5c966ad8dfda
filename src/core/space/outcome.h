// The records in which a first-wins keyspace stores its decisions (rule R30).
//
// They are ordinary operations under reserved keys, so sessions, bundles and backups carry them.
// Such a key consists of two bytes 0xff, the record's kind, the written key and the write's
// version.
//
// This module does not use the loaded key (space_change.h), and writes nothing.
#ifndef BRUSIO_CORE_SPACE_OUTCOME_H
#define BRUSIO_CORE_SPACE_OUTCOME_H

#include "core/space/space.h"

#define FIRST_WINS_KEY_BYTES_MAX 460u
// One entry of the decision log must have room for a final and a rejected value.
#define FIRST_WINS_VALUE_BYTES_MAX (1u << 20)
// A peer refuses a write to a key that has this many tentative writes.
#define FIRST_WINS_TENTATIVE_MAX 256u
// It refuses a transaction that would link more tentative writes, because a read visits them all.
#define FIRST_WINS_LINKED_MAX 1024u
// A device has neither limit. It queues its writes while a key has this many of them (rule R49).
#define FIRST_WINS_DEVICE_WINDOW 15u
// The keys that one transaction writes or has conditions on.
#define FIRST_WINS_TRANSACTION_KEYS_MAX 32u

#define CHECKPOINT_KEY "\377\377c"

// The labels of a first-wins keyspace.
enum { LABEL_TENTATIVE = 1, LABEL_REJECTED };

// The numbers up to OUTCOME_DEPENDENT are stored.
enum outcome {
    OUTCOME_TENTATIVE,
    OUTCOME_FINAL,
    OUTCOME_CONFLICT,  // rejected, because the writer had not seen the key's final value
    OUTCOME_DEPENDENT, // rejected, because it was built on a rejected write
    OUTCOME_FORGOTTEN, // decided, but the record was removed (rule R43); never stored
    OUTCOME_DISCARDED, // rejected, because the cluster lost it and the operator gave it up
    OUTCOME_COUNT
};

static inline bool outcome_is_rejection(enum outcome outcome)
{
    return outcome == OUTCOME_CONFLICT || outcome == OUTCOME_DEPENDENT ||
           outcome == OUTCOME_DISCARDED;
}

enum outcome_record {
    RECORD_OUTCOME = 'o', // struct write_outcome
    RECORD_REJECTED = 'r' // the rejected value, until it is dismissed
};

struct write_id {
    struct slice key; // borrowed
    struct stamp version;
};

struct write_outcome {
    enum outcome outcome;
    bool is_delete;
    bool is_condition;
    uint64_t decided_ms; // 0 in a keyspace that keeps its outcomes
};

void outcome_encode(struct buf *out, const struct write_outcome *outcome);
WARN_UNUSED enum err outcome_decode(struct slice bytes, struct write_outcome *out);

// The ID of a version is its origin with a hash in the low bits. Given either, this function
// returns the mask of those bits. The other bits identify the *writer*: a process, or a person's
// guests.
uint64_t outcome_hash_mask(uint64_t id);

static inline uint64_t outcome_writer(uint64_t id)
{
    return id & ~outcome_hash_mask(id);
}

bool outcome_key_is_reserved(struct slice key);
// Returns whether a client may write the key in a first-wins keyspace.
bool outcome_key_is_writable(struct slice key);

// These two return a key, or the start of the keys for a prefix, in `room`. The given key or prefix
// has at most FIRST_WINS_KEY_BYTES_MAX bytes.
struct slice outcome_key(enum outcome_record kind, struct write_id write,
                         uint8_t room[KEY_BYTES_MAX]);
struct slice outcome_key_prefix(enum outcome_record kind, struct slice prefix,
                                uint8_t room[KEY_BYTES_MAX]);
// Returns false if `key` is not that of a record. `write->key` points into `key`.
bool outcome_key_parse(struct slice key, enum outcome_record *kind, struct write_id *write);

// The outcome is OUTCOME_TENTATIVE if this peer has no record of the write.
WARN_UNUSED enum err outcome_find(struct space *space, struct write_id write,
                                  struct write_outcome *out);
// Returns ERR_NOT_FOUND if the value was dismissed. `value` is borrowed until the next store read.
WARN_UNUSED enum err outcome_find_rejected(struct space *space, struct write_id write,
                                           struct slice *value);

// A writer's *watermark* is the highest counter among its writes whose outcomes were forgotten, or
// 0 (rule R43).
struct slice outcome_watermark_key(uint64_t writer, uint8_t room[KEY_BYTES_MAX]);
WARN_UNUSED enum err outcome_find_watermark(struct space *space, uint64_t writer, uint64_t *out);
// Sets `outcome` to OUTCOME_FORGOTTEN if the version is not above its writer's watermark.
WARN_UNUSED enum err outcome_check_forgotten(struct space *space, struct stamp version,
                                             enum outcome *outcome);

// Makes `setting` that of a first-wins keyspace.
void outcome_configure(struct space_setting *setting);

#endif
