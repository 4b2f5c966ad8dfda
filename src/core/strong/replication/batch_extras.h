// The field `receipts` of BATCH and TAIL, which can hold more than receipts.
//
//   field:  receipt... | 0 (8 bytes), form (1 byte), [part], [events], step...
//   part:   first, next
//   step:   bytes, record
//
// No receipt begins with 8 zeros. `events` is a length-prefixed log (notifications.h). The steps
// yield the receipts: each appends its length-prefixed bytes, and then the value of the message's
// write number `record`, unless that is 0. GETEX therefore sends no long string at all (rule 69).
//
// The form is 0 without events, 1 with events, and 2 with a part and events (from LEVEL_0_8 on).
#ifndef BRUSIO_CORE_STRONG_REPLICATION_BATCH_EXTRAS_H
#define BRUSIO_CORE_STRONG_REPLICATION_BATCH_EXTRAS_H

#include "core/strong/storage/tail.h"

// The shards that a TAIL covers, by their positions in the sender's list (rule 18). A zeroed struct
// covers all of them.
struct tail_part {
    uint32_t first;
    uint32_t next; // where the following part begins; the last part wraps around to position 0
};

struct batch_extras {
    struct tail_part part; // is only encoded together with events
    // If false, the receiver derives the events from the message's writes.
    bool has_events;
    struct slice events;
    struct slice receipts;
    struct buf memory; // of the receipts, if they refer to records
};

// The tail entries from `first` to before `end`, which are the writes of a message.
struct entry_range {
    const struct list *first;
    const struct list *end;
};

// Returns the events that the writes imply. They are valid until the writer's next use.
struct slice batch_extras_derive_events(struct entry_range writes,
                                        struct key_events_writer *writer);

// Returns the field, which is either `extras->receipts` or is written to `out`. The receipts refer
// to the values in `writes` that have at least `bytes_min` bytes and that their write has kept.
struct slice batch_extras_encode(const struct batch_extras *extras, struct entry_range writes,
                                 size_t bytes_min, struct buf *out);

// Returns false if the field is malformed. `out` borrows from the field, and the caller releases
// its `memory` in either case.
bool batch_extras_decode(struct slice field, struct entry_range writes, struct batch_extras *out);

#endif
