// Node-local metadata ("notes") that is stored atomically with the records of a replication batch.
//
// A *write intent* is a note that lists the keys that a batch wrote, with the versions of its
// deletes. It is removed when the batch commits. After a restart, the remaining write intents thus
// identify the uncommitted records (rule 20). A second kind of note holds the replies to a batch's
// writes (receipts.h).
//
// Notes are stored in STORE_MARKS, in chunks, under a prefix that is no keyspace's id.
#ifndef BRUSIO_CORE_STRONG_REPLICATION_INTENTS_H
#define BRUSIO_CORE_STRONG_REPLICATION_INTENTS_H

#include "core/effect/effects.h"
#include "core/strong/storage/tail.h"

enum note_kind { NOTE_INTENT, NOTE_RECEIPTS };

// Locates a piece of node-local metadata in the store: a write intent or a set of saved replies.
struct stored_note {
    enum note_kind kind;
    uint64_t sequence;
    uint32_t chunks; // the number of store entries that hold the note; 0 if nothing was stored
};

struct intents {
    uint64_t sequence; // the sequence number of the last note that was written
    struct buf stale;  // length-prefixed store keys that the next intents_remove_stale will remove
    bool names_damaged_record; // a write intent did at startup, so the tail is incomplete (rule 20)
};

void intents_init(struct intents *intents);
void intents_release(struct intents *intents);

struct stored_note intents_write(struct intents *intents, struct effects *effects,
                                 enum note_kind kind, struct slice bytes);
// For cleanup/migration.h: the prefix of all notes, and a write intent that precedes all others.
struct slice intents_key_prefix(void);
void intents_write_first(struct effects *effects, struct slice intent);
void intents_remove(struct effects *effects, struct stored_note note);

// Schedules a stored write intent for removal by the next intents_remove_stale.
void intents_add_stale(struct intents *intents, struct stored_note note);
// Removes the write intents that were passed to intents_add_stale or found at startup. The caller
// must write new write intents for all uncommitted records in the same store batch.
void intents_remove_stale(struct intents *intents, struct effects *effects);

// Appends a write to a write intent, the on-disk list of the keys that an uncommitted batch wrote.
void intents_append(struct buf *intent, const struct txn_write *write);

// Callback of intents_load that receives one stored set of write replies (receipts.h). Returns
// ERR_CORRUPT if `bytes` is malformed, and ERR_EXISTS if earlier notes had all of the replies.
typedef enum err intents_visit(void *context, struct stored_note note, struct slice bytes);

// At startup, loads the uncommitted records that the stored write intents list into `tail`, and
// passes each stored set of write replies to `visit`.
WARN_UNUSED enum err intents_load(struct intents *intents, struct tail *tail, intents_visit *visit,
                                  void *context);

#endif
