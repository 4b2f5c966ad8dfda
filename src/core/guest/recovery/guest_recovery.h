// Gives a cluster back what it has lost in a restore or a rollback (rule R28).
//
// The guest sets its stores aside and downloads its channels again. It then offers a member every
// signed put, delete and control record of its former replicas that the download lacks, whoever
// wrote it. The member decides what becomes of them (guest_offer.h).
//
// Invariants
//  1. A recovery writes nothing locally, so it can be repeated after a crash.
//  2. A former replica has at most one pending offer, and does not change until the reply.
#ifndef BRUSIO_CORE_GUEST_RECOVERY_GUEST_RECOVERY_H
#define BRUSIO_CORE_GUEST_RECOVERY_GUEST_RECOVERY_H

#include "core/guest/recovery/guest_former.h"

// Tells the recovery that a replica has been downloaded and checked against a member.
// `was_paused` is the state of its keyspace when the download began.
void guest_recovery_on_downloaded(struct guest_local *local, const struct replica *replica,
                                  bool was_paused);

// Tells the recovery that a repair has fetched versions whose dots the channel already knew.
void guest_recovery_on_fetched(struct guest_local *local, const struct replica *notes);

// Appends the next OFFER for the replica `space`, and returns its source, which is borrowed.
// Returns NULL if there is nothing to do. Each call does bounded work, so an offer can be empty.
struct guest_former *guest_recovery_ask(struct guest_local *local, uint64_t space,
                                        struct buf *request);
// Ends the pending offer with an enum guest_outcome. A lost reply counts as GUEST_REFUSED.
void guest_recovery_on_reply(struct guest_former *former, uint64_t outcome);

// Returns a list of lost decisions of `space` that awaits its upload, or NULL.
struct lost_upload *guest_recovery_find_list(const struct guest_local *local, uint64_t space);

// Returns whether the guest still has something to offer for a downloaded channel.
bool guest_recovery_is_pending(const struct guest_local *local);

// Returns a former replica whose `report` has just advanced, or NULL. At GUEST_FORMER_COMPLETE, the
// caller lists its lost decisions. After GUEST_FORMER_RECOVERED, no later start needs to load it.
struct guest_former *guest_recovery_take_report(struct guest_formers *formers);

// Moves a device's own writes into the keyspaces that it has downloaded again. Returns true if it
// must be called again soon.
bool guest_recovery_move_writes(struct guest_local *local);

#endif
