// Stores the digests (digests.h) in STORE_META, as a ring of notes.
//
// Each store batch adds one note per changed keyspace. The note has the slots that the batch has
// changed, and a checkpoint of at least as many consecutive slots. The checkpoints go round all
// slots, so a note replaces those whose checkpoints ended within its own. The size of a note is
// thus proportional to its batch, and the ring holds each slot about twice.
//
// Key: NOTE_DIGESTS, the keyspace (4 bytes), and the last chunk of the checkpoint (2 bytes). Value:
// the varints sequence number, number of notes in the ring, `built` and `generation`. Then each
// slot follows as 2 bytes (damaged, unconfirmed, 14 bits of slot), its sum (8 bytes) and its size
// (a varint). In a note with versions, the value begins with a zero and `newest_max`, and each slot
// ends with a varint for its newest version.
#ifndef BRUSIO_CORE_STRONG_STORAGE_DIGEST_NOTES_H
#define BRUSIO_CORE_STRONG_STORAGE_DIGEST_NOTES_H

#include "core/strong/storage/storage.h"

// Loads all digests. Those of a keyspace whose ring is damaged or incomplete are computed again.
WARN_UNUSED enum err digest_notes_load(struct storage *storage);

// Writes the changed digests. Must be called before each store batch ends.
void digest_notes_save(struct storage *storage, struct effects *effects);

// Makes the next digest_notes_save replace all notes of the keyspace.
void digest_notes_rewrite(struct storage *storage, uint32_t keyspace);

// Appends the note for a store that has only `slots`, whose records add up to `sums` (SLOTS
// entries). A slot with another digest is marked as damaged (rule 79).
void digest_notes_restrict(struct slice note, const struct slot_set *slots, const uint64_t *sums,
                           struct buf *out);

#endif
