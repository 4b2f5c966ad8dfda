// Publishes this gateway's delivery notes, and confirms the pops of inherited ones (rule 103).
//
// A note says: "if this process fails, that pop was delivered". The notes go to other members
// (core/node/delivery_notes.h) and to a local file (port/note_file.h).
//
//   note:  keyspace (4 bytes), series (8), version (8), position (2), slot (2)
//
// New notes are added to the published ones. A *snapshot* replaces all of them, which is how a note
// is withdrawn. pop_tracker.h decides which pops have a note.
#ifndef BRUSIO_FRONT_RESP_KEYS_POP_NOTES_H
#define BRUSIO_FRONT_RESP_KEYS_POP_NOTES_H

#include "front/resp/keys/pop_outbox.h"
#include "port/note_file.h"

struct pop_notes {
    struct note_file file;
    volatile uint64_t *used_count; // borrowed; may be NULL
    struct buf added;              // the notes of this turn
    size_t used_bytes;             // of `added`
    bool has_read_file;
    bool has_published;   // some notes have not been replaced by an empty snapshot
    bool has_withdrawn;   // a published note is no longer true
    uint64_t snapshot_us; // when the next snapshot is due, if `has_published`
};

// Both `file` and `used_count` are borrowed.
void pop_notes_init(struct pop_notes *notes, struct note_file file, volatile uint64_t *used_count);
void pop_notes_release(struct pop_notes *notes);

// Returns false if there are too many notes.
bool pop_notes_add(struct pop_notes *notes, const struct pop_report *pop);
// Sends the notes that were added to the other members. The messages leave at the end of the turn.
void pop_notes_publish(struct pop_notes *notes, struct resp *resp);
// Records locally that the replies of the next `count` of these notes are being sent. No system
// call may come between this call and the sending, so that a killed process has done both or
// neither.
void pop_notes_use(struct pop_notes *notes, size_t count);

bool pop_notes_need_snapshot(const struct pop_notes *notes, uint64_t now_us);
// Publishes a snapshot with the notes that were added, and with the unfinished confirmations.
void pop_notes_publish_snapshot(struct pop_notes *notes, struct resp *resp,
                                const struct pop_outbox *outbox);

// Adds a confirmation for each note of a failed gateway. Call it periodically.
void pop_notes_confirm_inherited(struct pop_notes *notes, struct resp *resp,
                                 struct pop_outbox *outbox);

#endif
