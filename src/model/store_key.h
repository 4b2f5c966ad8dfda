// The keys under which the records of strong keyspaces are stored.
//
// A store key consists of the keyspace id (4 bytes), the record's kind (2 bits), its slot (14 bits)
// and its name. The records of one kind and slot therefore form one range.
#ifndef BRUSIO_MODEL_STORE_KEY_H
#define BRUSIO_MODEL_STORE_KEY_H

#include "model/record.h"
#include "model/slot.h"

#define STORE_KEY_PREFIX_BYTES 6
// LONG_KEY_BYTES_MAX limits the keys of strong keyspaces. A key that is empty or longer than
// KEY_BYTES_MAX is called a long key. It is stored under a derived name of exactly LONG_NAME_BYTES,
// and its record holds the full key in front of the value.
#define LONG_KEY_BYTES_MAX (64u << 10)
#define LONG_NAME_BYTES 486

enum store_kind {
    RECORD_KEY,    // a user's key: a string, or the root of a collection
    RECORD_PAGE,   // a B+tree page or a large element of a collection
    RECORD_SYSTEM, // replicated bookkeeping; the name starts with an enum system_tag
    RECORD_KIND_COUNT
};

// The first byte of a system record's name, which says what the record is for. A system record that
// has an expiry time is a background task, which the primary runs at that time.
//
// A record whose tag has the bit SYSTEM_SPANS concerns several slots and is stored in slot 0. A
// keyspace cannot switch to one primary per slot until all such records are gone (rule 43).
enum system_tag {
    SYSTEM_DONE = 1,        // the result of a write that had an idempotency key
    SYSTEM_GARBAGE = 2,     // pages of a collection that are to be deleted
    SYSTEM_STAGING = 3,     // a collection that is being restored
    SYSTEM_SCRIPT = 4,      // the body of a Lua script
    SYSTEM_ORPHANS = 5,     // a search for pages whose lost head was replaced
    SYSTEM_FIELD_TIMER = 8, // a hash whose fields expire
    SYSTEM_PENDING_POP = 9, // popped elements whose delivery is not confirmed yet
    SYSTEM_LIBRARY = 16,    // a library of Lua functions
    SYSTEM_FUNCTION = 17,   // the index entry of one function of a library
    SYSTEM_MESSAGES = 32,   // the pub/sub messages of a transaction; exists only as a tombstone
    SYSTEM_SPANS = 0x80,
    SYSTEM_IMPORT = SYSTEM_SPANS | 3,     // the keyspace follows a Redis server
    SYSTEM_RELOCATION = SYSTEM_SPANS | 2, // a renamed collection whose pages must move
    SYSTEM_FLUSH = SYSTEM_SPANS | 1       // the last FLUSHDB, until its keys have been removed
};

struct store_key {
    // One extra byte lets store_key_after append a byte to the longest name.
    uint8_t bytes[STORE_KEY_PREFIX_BYTES + LONG_NAME_BYTES + 1];
    size_t length;
};

// Builds the store key of a record. For use as scan bounds, an empty `name` gives the start of the
// slot, and a `slot` of SLOTS gives the end of all records of this kind.
void store_key_of(struct store_key *out, uint32_t keyspace, enum store_kind kind, unsigned slot,
                  struct slice name);

// Builds the store key of a user's key (the kind RECORD_KEY) in the given slot. See store_key_of.
void store_key_make(struct store_key *out, uint32_t keyspace, unsigned slot, struct slice key);

// Builds the store key of a user's key of up to LONG_KEY_BYTES_MAX bytes.
void store_key_of_key(struct store_key *out, uint32_t keyspace, struct slice key);

void store_key_copy(struct store_key *out, struct slice bytes);
// Sets `out` to the smallest key that sorts after the store key `bytes`.
void store_key_after(struct store_key *out, struct slice bytes);

static inline struct slice store_key_slice(const struct store_key *key)
{
    return slice_of(key->bytes, key->length);
}

// Returns whether the bytes are the store key of a record of any kind.
bool store_key_is_valid(struct slice bytes);

// The following functions return the parts of a store key. `key` must have at least
// STORE_KEY_PREFIX_BYTES bytes.
static inline uint32_t store_key_keyspace(struct slice key)
{
    return (uint32_t)key.bytes[0] << 24 | (uint32_t)key.bytes[1] << 16 |
           (uint32_t)key.bytes[2] << 8 | key.bytes[3];
}

static inline enum store_kind store_key_kind(struct slice key)
{
    return (enum store_kind)((key.bytes[4] << 8) / SLOTS);
}

static inline uint16_t store_key_slot(struct slice key)
{
    return (uint16_t)((key.bytes[4] << 8 | key.bytes[5]) % SLOTS);
}

static inline struct slice store_key_name(struct slice key)
{
    return slice_of(key.bytes + STORE_KEY_PREFIX_BYTES, key.length - STORE_KEY_PREFIX_BYTES);
}

static inline bool store_key_is_long(struct slice key)
{
    return key.length == STORE_KEY_PREFIX_BYTES + LONG_NAME_BYTES &&
           store_key_kind(key) == RECORD_KEY;
}

// Extracts the user's key and value from a live record of the kind RECORD_KEY. Returns false if the
// record of a long key is malformed.
bool store_key_unpack(struct slice store_key, const struct record *record, struct slice *key,
                      struct slice *value);

// Returns whether this is a system record that accounts for pages. If it is lost, it can be rebuilt
// from the keys and pages themselves.
bool store_key_tracks_pages(struct slice name);

#endif
