// A simulated cluster of three members with guests, in virtual time.
//
// The world writes control records directly, in place of the registry. Its functions are
// synchronous: each runs the simulation until its request has been answered.
//
// Everything that a guest must not learn contains GUEST_WORLD_SECRET. The world checks every
// message on the guest port for that text and for the IDs of the private spaces.
#ifndef BRUSIO_SIM_GOSSIP_GUEST_WORLD_H
#define BRUSIO_SIM_GOSSIP_GUEST_WORLD_H

#include "core/gossip/control.h"
#include "sim/gossip/guest_machine.h"

#define GUEST_WORLD_MEMBERS 3u
#define GUEST_WORLD_MACHINES_MAX 10u
#define GUEST_WORLD_PERSONS 6u
#define GUEST_WORLD_SECRET "private"
#define GUEST_WORLD_CHANNEL "films"
// Only person 1 may learn anything about this channel.
#define GUEST_WORLD_PRIVATE_CHANNEL GUEST_WORLD_SECRET "-diary"
#define GUEST_WORLD_PRIVATE_KEYSPACE GUEST_WORLD_SECRET "-keyspace"
#define GUEST_WORLD_KEY_BYTES CONTROL_NOTE_BYTES
#define GUEST_WORLD_SECOND_US UINT64_C(1000000)

enum guest_private_space {
    GUEST_PRIVATE_NOTES,
    GUEST_PRIVATE_CONTROL,
    GUEST_PRIVATE_KEYSPACE,
    GUEST_PRIVATE_CATALOG,
    GUEST_PRIVATE_COUNT
};

struct guest_person {
    struct signing_secret secret;
    uint8_t author[GUEST_AUTHOR_BYTES];
};

// Must not be moved after guest_world_init.
struct guest_world {
    struct timeline *timeline;
    struct net_sim *net;
    struct guest_links links;
    struct rng rng;
    struct guest_limits limits;
    struct signing_secret authority;
    struct signing_secret control;
    uint64_t sequence;                                       // of the last control record
    struct guest_person persons[GUEST_WORLD_PERSONS + 1];    // by number
    struct guest_machine machines[GUEST_WORLD_MACHINES_MAX]; // the members come first
    uint32_t machine_count;
    uint64_t private_spaces[GUEST_PRIVATE_COUNT];
    // A client that sends whatever the caller chooses (guest_probe.h).
    struct guest_endpoint probe;
    char violation[256]; // the first one; empty if there is none
};

// Starts the members and creates the keyspaces and the private data.
void guest_world_init(struct guest_world *world, uint64_t seed, const struct guest_limits *limits);
void guest_world_release(struct guest_world *world);

void guest_world_run(struct guest_world *world, uint64_t duration_us);
void guest_world_violation(struct guest_world *world, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

// Moves a machine to one side of a partition. Side 0 is where all machines start.
void guest_world_set_side(struct guest_world *world, struct guest_machine *machine, uint32_t side);

// Adds a stopped guest device of a person. The device has no access yet.
struct guest_machine *guest_world_add_guest(struct guest_world *world, uint32_t person);

// These publish control records at a member. They return false if no member is running.
bool guest_world_grant(struct guest_world *world, const char *channel, uint32_t person,
                       enum channel_role role);
bool guest_world_set_device(struct guest_world *world, const char *channel,
                            const struct guest_machine *guest, bool active);
bool guest_world_set_ban(struct guest_world *world, const char *channel, uint32_t person,
                         bool active);

// Returns the key of one of a person's notes, which points into `bytes`.
struct slice guest_world_key(const struct guest_world *world, uint32_t person, uint8_t note,
                             uint8_t bytes[GUEST_WORLD_KEY_BYTES]);

// Writes a person's note at a member or at one of the person's devices. An empty value deletes it.
enum err guest_world_write(struct guest_world *world, struct guest_machine *machine,
                           const char *channel, uint32_t person, uint8_t note, struct slice value);

#endif
