// The encoding of a device's list of the first-wins decisions that its cluster has lost (rule R45).
//
// A list has a format byte, the dots of the lost decisions that the device had seen, and entries.
// The entries are sorted, so that a member can merge the lists of all devices in small steps.
//
// A member takes and stores a list in *pieces*, each as one value. A list that fits is its own only
// piece. The pieces of a longer one have a header.
#ifndef BRUSIO_CORE_GUEST_RECOVERY_LOST_LIST_H
#define BRUSIO_CORE_GUEST_RECOVERY_LOST_LIST_H

#include "core/space/outcome.h"

#define LOST_LIST_BYTES_MAX (256u << 20)
#define LOST_PIECE_BYTES_MAX VALUE_BYTES_MAX

// The numbers are stored.
enum lost_kind {
    LOST_PUT,       // the write was its key's final value
    LOST_DELETE,    // the write is final again, although it had been deleted
    LOST_REPLACED,  // likewise, but another value had replaced it
    LOST_REJECTION, // the write was rejected, and not dismissed
    LOST_OUTCOME    // the value is the write's encoded outcome
};

// Its slices are borrowed.
struct lost_decision {
    enum lost_kind kind;
    bool is_settled; // the cluster has given the write an outcome since the loss
    struct write_id write;
    struct dot dot;
    struct slice value;
    uint64_t expiry_ms;
};

// Returns a LOST_PUT that borrows from the operation.
struct lost_decision lost_decision_of(const struct operation *operation);

void lost_list_append_entry(struct buf *entries, const struct lost_decision *decision);
// Appends a list with these entries, which may be in any order.
void lost_list_encode(struct buf *out, const struct knowledge *seen, struct slice entries);

// Returns the entries of a list. The caller releases `seen`.
struct cursor lost_list_open(struct slice list, struct knowledge *seen);
// Returns false at the end. A malformed entry also fails the cursor.
bool lost_list_next(struct cursor *in, struct lost_decision *out);
// Accepts any bytes.
bool lost_list_is_valid(struct slice list);

// Orders entries by key, kind and version.
int lost_list_compare(const struct lost_decision *a, const struct lost_decision *b);

struct lost_piece {
    uint64_t list_hash;
    uint32_t list_bytes;
    uint32_t offset;
    struct slice bytes; // borrowed
};

// Replaces a list with the concatenation of its pieces.
void lost_list_split(struct buf *list);
// Replaces `out` with the pieces of a new list. Returns false, and empties `out`, if it is too
// long.
bool lost_list_make(struct buf *out, const struct knowledge *seen, const struct buf *entries);
// Returns the piece that starts at `offset` in a concatenation of pieces.
struct slice lost_list_piece_at(struct slice pieces, size_t offset);
// Accepts any bytes. Returns false unless they are a piece with a header.
bool lost_list_decode_piece(struct slice bytes, struct lost_piece *out);

// A list on its way to a member.
struct lost_upload {
    uint64_t space;
    uint64_t damage; // that the list is for (lost_store.h), or 0 after a restore
    struct buf list; // its pieces, until a member has answered
    size_t offset;   // of the piece that is uploaded next
    bool is_answered;
    bool is_accepted;
};

// Takes a member's final answer to the piece that ends at `end_offset`.
void lost_upload_on_piece(struct lost_upload *upload, size_t end_offset, bool is_accepted);

#endif
