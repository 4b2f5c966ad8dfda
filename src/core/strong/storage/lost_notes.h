// Stores the lost table (lost_table.h), and keeps the readable records that placeholders replace.
//
// Invariant: a readable record moves into its note in the same store batch that writes the
// placeholder, and stays there until the placeholder is replaced or deleted, or until a newer copy
// arrives (rule 75).
//
// Key in STORE_META: NOTE_LOST and the record's name.
// Value: empty, or one byte (`is_ambiguous`) and the encoded record.
#ifndef BRUSIO_CORE_STRONG_STORAGE_LOST_NOTES_H
#define BRUSIO_CORE_STRONG_STORAGE_LOST_NOTES_H

#include "core/strong/storage/storage.h"

// The slices are borrowed until the next read or write.
struct readable_copy {
    struct record record;
    struct slice encoded;
    bool is_ambiguous; // it may be from another generation, so its version proves nothing (rule 53)
};

WARN_UNUSED enum err lost_notes_load(struct storage *storage);

// Must be called before a placeholder is written.
void lost_notes_add(struct storage *storage, struct effects *effects, struct slice name,
                    uint64_t fingerprint);

// Keeps another node's copy of a record whose placeholder has this fingerprint.
void lost_notes_keep(struct storage *storage, struct effects *effects, struct slice name,
                     uint64_t fingerprint, const struct record *record);

// Must be called when anything else is written, while the lost table is not empty.
void lost_notes_remove(struct storage *storage, struct effects *effects, struct slice name);

// Reads a record, or its kept copy if it is a placeholder. Returns false if neither is readable.
bool lost_notes_read_copy(const struct storage *storage, struct slice name,
                          struct readable_copy *out);

#endif
