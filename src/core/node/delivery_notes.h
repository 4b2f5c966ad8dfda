// Exchanges the notes in which a gateway says which pending pops it is delivering (rule 103).
//
// A gateway sends its notes to two other members, which keep the notes in memory. If the gateway
// fails, the notes are *inherited*, and the Redis server confirms their pops.
//
// Invariants
//  1. A message either adds to the sender's notes or replaces them. None is acknowledged.
//  2. Notes are dropped if their sender is running but has stopped repeating them.
//  3. Dropping a note is always safe, because its elements then return.
//  4. If the gateway's exit notice arrives in time, the notes that it has not acted on are dropped.
//
// The module does not interpret a note.
#ifndef BRUSIO_CORE_NODE_DELIVERY_NOTES_H
#define BRUSIO_CORE_NODE_DELIVERY_NOTES_H

#include "core/command/pop_cancellation.h"
#include "core/map/agreement.h"

#define DELIVERY_NOTE_BYTES 24u
// Limits the notes of one gateway. Further ones are dropped.
#define DELIVERY_NOTES_BYTES_MAX (DELIVERY_NOTE_BYTES << 15)
// A gateway that has notes repeats all of them this often.
#define DELIVERY_NOTES_INTERVAL_US (100 * 1000)

struct gateway_notes {
    struct buf notes;
    uint64_t incarnation;
    uint64_t total; // the notes that the process had added by its last message
    uint64_t received_us;
    uint64_t inherit_us;        // if `failed` has the member, the end of the wait for its notice
    struct message_exited exit; // the member's last exit notice
};

struct delivery_notes {
    const struct agreement *agreement;     // borrowed
    struct pop_cancellation *cancellation; // borrowed
    uint64_t former_incarnation;           // of this node's previous process
    node_set senders;                      // the members whose entry of `kept` is in use
    node_set failed;                       // those of them that are known to have failed
    node_set recipients;                   // of this process's last message
    uint64_t total;                        // the notes that this process has added
    struct gateway_notes kept[NODES_MAX + 1];
    struct buf inherited;
};

void delivery_notes_init(struct delivery_notes *state, const struct agreement *agreement,
                         struct pop_cancellation *cancellation);
void delivery_notes_release(struct delivery_notes *state);

// Sends this node's notes, which are borrowed.
void delivery_notes_send(struct delivery_notes *state, struct effects *effects, struct slice notes,
                         bool replaces);
// Inherits all notes of this node's previous process, which are borrowed.
void delivery_notes_recover(struct delivery_notes *state, struct slice notes);

void delivery_notes_on_message(struct delivery_notes *state, const struct map_node *from,
                               const struct message_delivery_notes *message, uint64_t now_us);
// A process that has died on a running machine has sent all its notes.
void delivery_notes_on_exit(struct delivery_notes *state, const struct message_exited *exited);
void delivery_notes_on_map(struct delivery_notes *state, uint64_t now_us);
void delivery_notes_tick(struct delivery_notes *state, uint64_t now_us);

#endif
