// Node-local notes that are written in the same store batch as the records of a replication batch.
//
// A *write intent* lists the names that a batch wrote, and the tombstones of the names that it
// deleted. It is removed when the batch commits. After a restart, the names in all remaining write
// intents form the tail (rule 20). A second kind of note holds a batch's receipts (receipts.h).
//
// Notes are stored in STORE_MARKS, in chunks, under a prefix that is no keyspace's id. Releases
// before LEVEL_SHARDS wrote one write intent per record, under the record's store key.
#ifndef BRUSIO_CORE_STRONG_INTENTS_H
#define BRUSIO_CORE_STRONG_INTENTS_H

#include "core/effect/effects.h"
#include "core/strong/tail.h"

enum note_kind { NOTE_INTENT, NOTE_RECEIPTS };

// Identifies a stored note.
struct stored_note {
    enum note_kind kind;
    uint64_t sequence;
    uint32_t chunks; // 0 if nothing was stored
};

struct intents {
    uint64_t sequence; // of the last note
    struct buf stale;  // the length-prefixed keys of notes that intents_remove_stale will remove
};

void intents_init(struct intents *intents);
void intents_release(struct intents *intents);

struct stored_note intents_write(struct intents *intents, struct effects *effects,
                                 enum note_kind kind, struct slice bytes);
void intents_remove(struct effects *effects, struct stored_note note);

// Keeps a note in the store until the next intents_remove_stale.
void intents_add_stale(struct intents *intents, struct stored_note note);
// Removes the stale notes and the write intents that were found at startup. The caller must write
// new write intents for the tail in the same step.
void intents_remove_stale(struct intents *intents, struct effects *effects);

// Appends a write to the contents of a write intent.
void intents_append(struct buf *intent, const struct txn_write *write);

// Receives a stored note of receipts. Returns false if it is malformed.
typedef bool intents_visit(void *context, struct stored_note note, struct slice bytes);

// Rebuilds the tail from the store's write intents, and passes each note of receipts to `visit`.
// The write intents of older releases are skipped unless `reads_old` is true.
WARN_UNUSED enum err intents_load(struct intents *intents, struct tail *tail, bool reads_old,
                                  intents_visit *visit, void *context);

#endif
