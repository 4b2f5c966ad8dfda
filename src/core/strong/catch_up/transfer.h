// Copies the records in which this node differs from a peer, for a catch-up or a repair.
//
// With FETCH_JOURNALED, the transfer fetches what the peer's journal lists for this node, and with
// FETCH_UNCOMMITTED what its own journal lists. In the other modes, it uses set reconciliation, one
// range of store keys at a time:
//  1. It waits until its own queued writes are durable, and lists its records in the range.
//  2. It decodes the difference between its records and the peer's.
//  3. It fetches the records that only the peer has.
//  4. It asks the peer about the keys of the records that only this node has.
//
// Every step can be repeated, so a lost message costs only time.
#ifndef BRUSIO_CORE_STRONG_CATCH_UP_TRANSFER_H
#define BRUSIO_CORE_STRONG_CATCH_UP_TRANSFER_H

#include "core/strong/catch_up/fetcher.h"

enum transfer_phase {
    TRANSFER_FINISHED,
    TRANSFER_SETTLING,
    TRANSFER_LISTING,
    TRANSFER_OPENING,
    TRANSFER_DECODING,
    TRANSFER_FETCHING_REMOTE,
    TRANSFER_SIFTING, // selects the local records that no fetch has replaced
    TRANSFER_FETCHING_LOCAL,
    TRANSFER_ASKING_JOURNAL,
    TRANSFER_PREFETCHING,
    TRANSFER_FETCHING_JOURNAL
};

struct transfer {
    struct sync_peer *peer;
    enum fetch_mode mode;
    enum transfer_phase phase;
    uint64_t token;
    struct fetcher fetcher;
    struct sync_range names; // the records that are fetched by name

    struct store_key next; // the first store key of the current range
    struct range_listing listing;
    struct sync_range range;
    struct riblt_decoder decoder;
    size_t sifted;
    size_t expected; // an estimate of the number of differences in the range

    uint64_t position; // in the journal
    uint64_t next_position;
};

// `peer` is borrowed until transfer_release, which also cancels a transfer.
void transfer_init(struct transfer *transfer, struct sync_peer *peer);
void transfer_release(struct transfer *transfer);

void transfer_begin(struct transfer *transfer, struct effects *effects, enum fetch_mode mode);

// Starts the current range again. This is necessary after the peer's slots have changed.
void transfer_restart(struct transfer *transfer, struct effects *effects);

// Must be called after each message and durable write, and in each tick. Returns whether all
// records have been queued for the store.
bool transfer_continue(struct transfer *transfer, struct effects *effects);

// Ignores a message that does not answer this transfer.
void transfer_on_message(struct transfer *transfer, struct effects *effects, node_id from,
                         const struct message *message);

#endif
