// The clients of a run with devices, and the checks of what they see (rules R44 and R45).
//
// DEVICE_SEATS is a first-wins keyspace, and DEVICE_CARTS an ordinary optimistic one. A key is one
// byte, and a value starts with the number of its write. Failed checks go to guest_world_violation.
#ifndef BRUSIO_SIM_GOSSIP_DEVICE_ORACLE_H
#define BRUSIO_SIM_GOSSIP_DEVICE_ORACLE_H

#include "core/space/outcome.h"
#include "sim/gossip/guest_world.h"

#define DEVICE_SEATS "seats"
#define DEVICE_CARTS "carts"
#define DEVICE_KEYS 5u
#define DEVICE_LASTING_KEYS 2u // the first keys, which are never deleted and have no TTL
// Two pairs of seats, which only transactions write. The first is always sold together. In the
// second, one booking moves back and forth.
#define DEVICE_PAIR_KEY 10u
#define DEVICE_MOVE_KEY 12u
#define DEVICE_WRITES_MAX 4096u
#define DEVICE_MACHINES_MAX 16u

struct device_write {
    bool is_seat;
    bool is_delete;
    uint8_t key;
    uint64_t expiry_ms;     // 0 if the value has no TTL
    uint32_t padding_bytes; // follow the number in the value
    struct stamp version;
    uint32_t base;        // the write whose value the client saw, or 0
    enum outcome outcome; // as the first machine to know it has reported it
    bool is_replaced;     // a later write to the cart has seen it
};

struct device_oracle {
    struct guest_world *world;
    struct device_write writes[DEVICE_WRITES_MAX]; // indexed by number, from 1
    uint32_t last;
    uint32_t forgotten; // the writes up to this number are no longer checked
    uint64_t swept_ms;  // the values that expired before this time must have been removed
    uint64_t checked_revisions[DEVICE_MACHINES_MAX];
    bool has_served[DEVICE_MACHINES_MAX]; // it accepted reads at the last check
    bool has_shown[DEVICE_MACHINES_MAX][DEVICE_LASTING_KEYS];
};

// Returns NULL if the machine is down or lacks the keyspace.
struct space *device_oracle_space(const struct guest_machine *machine, const char *keyspace);

// Returns whether the machine serves no copy of the keyspace yet.
bool device_oracle_is_downloading(const struct guest_machine *machine, const char *keyspace);

// Returns the number of the write that a read returns, or 0. An expired value counts until the
// cluster has removed it, so the result does not depend on a clock.
uint32_t device_oracle_read(struct space *space, uint8_t key, enum space_view view);

enum outcome device_oracle_outcome(struct space *seats, const struct device_write *write);

// Puts or deletes a key, and records the write if it is acknowledged.
enum err device_oracle_write(struct device_oracle *oracle, struct guest_machine *machine,
                             struct device_write write);

// Runs a transaction on the pair of seats that starts at `key`.
void device_oracle_transact(struct device_oracle *oracle, struct guest_machine *machine,
                            uint8_t key);

// Must be called when a machine may have lost what it had not made durable.
void device_oracle_on_crash(struct device_oracle *oracle, const struct guest_machine *machine);

// Checks that no device shows half of a transaction, or has stopped showing a seat that is never
// deleted, and that no machine refuses all reads without a reason. It is cheap.
void device_oracle_check_views(struct device_oracle *oracle);
// Checks that all machines report the same outcomes, and that no seat is sold twice.
void device_oracle_check_outcomes(struct device_oracle *oracle);

// Returns why the first `machines` machines have not settled yet, or NULL.
const char *device_oracle_pending(struct device_oracle *oracle, uint32_t machines);

#endif
