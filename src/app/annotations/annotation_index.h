// An in-memory index of one channel's notes, from which listings take their order and their totals
// (index_lookup.h). It holds no texts or links: a listing reads the notes of its page from the
// store.
//
// Invariants
//  1. The index depends only on the last annotation_index_put of each key, in whichever order.
//  2. Only the notes that are readable and visible are in a group or count for a spelling.
//  3. Every tag and every spelling has at least one note.
//
// It does not notice changes by itself (http/channel_indexes.h).
#ifndef BRUSIO_APP_ANNOTATIONS_ANNOTATION_INDEX_H
#define BRUSIO_APP_ANNOTATIONS_ANNOTATION_INDEX_H

#include "app/annotations/annotation_query.h"
#include "base/sorted_list.h"
#include "model/request.h"

// The effect of moderation on a note.
enum note_visibility { NOTE_VISIBLE, NOTE_HIDDEN, NOTE_HIDDEN_WHILE_TENTATIVE };

enum signature_state { SIGNATURE_UNCHECKED, SIGNATURE_GOOD, SIGNATURE_BAD };

// The notes that have one tag, or all notes.
struct note_group {
    struct sorted_list orders[ANNOTATION_SORT_COUNT]; // of struct indexed_note, ascending
    uint64_t checksum;
};

struct indexed_tag {
    const char *key; // in lower case; it follows the struct in memory
    struct note_group notes;
};

struct indexed_spelling {
    struct slice text; // it follows the struct in memory
    struct indexed_tag *tag;
    uint64_t notes;
    uint64_t muted_notes; // 0, except while index_lookup_tags runs
};

// The original of a note that has a proof (annotation_proof.h).
struct indexed_proof {
    struct annotation_id original;
    struct annotation_id copy;
    const struct indexed_note *note;
    enum signature_state signature;
};

struct indexed_note {
    struct annotation_sort_fields fields;
    uint64_t checksum;
    struct indexed_proof *proof; // owned, or NULL
    bool is_visible;
    bool is_readable;
    bool is_in_conflict;
    bool is_unsettled; // it can expire, or become visible by becoming stable
    uint8_t tag_count;
    struct indexed_spelling *spellings[];
};

struct annotation_index {
    char channel[ANNOTATION_CHANNEL_BYTES_MAX + 1];
    struct sorted_list notes;     // by ID; owns them
    struct sorted_list unsettled; // by ID
    struct sorted_list proofs;    // by the ID of the original
    struct sorted_list tags;      // by key; owns them
    struct sorted_list spellings; // by text; owns them
    struct sorted_list spellings_by_frequency;
    struct note_group all;
    uint64_t unreadable;
    uint64_t conflicts;
    // Whether annotation_index_put verifies proofs, which takes much longer than all its other
    // work.
    bool checks_signatures;
    size_t bytes; // an estimate of the memory in use
};

void annotation_index_init(struct annotation_index *index, struct slice channel);
void annotation_index_release(struct annotation_index *index);

// Adds or replaces a note. Its key must have ANNOTATION_KEY_BYTES bytes, and its value may be any
// bytes.
void annotation_index_put(struct annotation_index *index, const struct scan_entry *scanned,
                          enum note_visibility visibility);
// Does nothing if the index lacks the note.
void annotation_index_remove(struct annotation_index *index, const struct annotation_id *id);

// Appends to `ids` the IDs of the notes that a moderation record may affect: those whose ID, or
// whose original's ID, begins with `subject`. It stops when `ids` overflows.
void annotation_index_append_moderated(const struct annotation_index *index, struct slice subject,
                                       struct buf *ids);
// The same for the notes that can appear or disappear without a write.
void annotation_index_append_unsettled(const struct annotation_index *index, struct buf *ids);

// These two return the position before the first note or proof whose ID begins with `prefix`.
struct sorted_cursor annotation_index_seek_note(const struct annotation_index *index,
                                                struct slice prefix);
struct sorted_cursor annotation_index_seek_proof(const struct annotation_index *index,
                                                 struct slice prefix);

// Returns the tag in any letter case, or NULL. The result is borrowed until the index changes.
const struct indexed_tag *annotation_index_find_tag(const struct annotation_index *index,
                                                    struct slice tag);

// The comparison of each order of a group. The items begin with struct annotation_sort_fields.
extern sorted_compare *const annotation_index_orders[ANNOTATION_SORT_COUNT];

static inline bool annotation_id_begins(const struct annotation_id *id, struct slice prefix)
{
    return slice_begins(slice_of(id, sizeof *id), prefix);
}

#endif
