// A simulated cluster with guests (untrusted peers), in virtual time.
//
// The simulation has no registry of people, so it writes grants and bans (control records)
// directly. The functions below are synchronous: each runs the simulation until its request has
// been answered.
//
// Everything that a guest must not learn contains the text GUEST_WORLD_SECRET. Every message on the
// guest port is checked for that text and for the IDs of the private channels and keyspaces.
#ifndef BRUSIO_SIM_GOSSIP_GUEST_WORLD_H
#define BRUSIO_SIM_GOSSIP_GUEST_WORLD_H

#include "core/gossip/history.h"
#include "core/gossip/keyspace_grant.h"
#include "sim/gossip/guest_machine.h"

#define GUEST_WORLD_MEMBERS 3u
#define GUEST_WORLD_MACHINES_MAX (GUEST_ENDPOINTS_MAX - 1)
#define GUEST_WORLD_BROWSER_PERSON 9u // has no device, so only members have the key
#define GUEST_WORLD_PERSONS 9u        // guest_world_add_guest creates further ones
#define GUEST_WORLD_PERSONS_MAX 256u
#define GUEST_WORLD_SECRET "private"
#define GUEST_WORLD_CHANNEL "films"
// Only the guests of person 1 have access to this channel. No other guest may learn that it exists.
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
    uint64_t sequence;                                        // number of the last control record
    struct guest_person persons[GUEST_WORLD_PERSONS_MAX + 1]; // indexed by person number
    struct guest_machine *machines;                           // owned; the members come first
    uint32_t machine_count;
    uint32_t member_count;
    uint32_t person_count; // including person 0
    uint64_t private_spaces[GUEST_PRIVATE_COUNT];
    // The network endpoint of the test client that sends arbitrary messages (guest_probe.h).
    struct guest_endpoint probe;
    struct knowledge copies; // the dots under which members have copied the faulty guest's offers
    struct buf hoard;        // genuine operations that the faulty guest keeps for replaying
    char violation[256];     // describes the first failed check; empty if none has failed
};

// Starts the members and creates the keyspaces and the private data.
void guest_world_init(struct guest_world *world, uint64_t seed, uint32_t members,
                      const struct guest_limits *limits);
void guest_world_release(struct guest_world *world);

// Destroys the members' data and creates a new cluster with the same keys and addresses.
// Unless `lineage` is NULL, the new cluster begins a restore with it.
void guest_world_replace_members(struct guest_world *world, const struct lineage *lineage);

// Removes a member, which may be down, from the cluster, and adds an empty one at its address. The
// other members must be running and connected.
void guest_world_replace_member(struct guest_world *world, uint32_t index);

// Creates a keyspace for devices, and returns the channel in which to grant it.
struct keyspace_grant guest_world_add_keyspace(struct guest_world *world, const char *name,
                                               bool is_first_wins);

// Retries a change of the cluster map until it has succeeded.
void guest_world_change(struct guest_world *world, const struct change *change);

// Returns the machine's replica of GUEST_WORLD_CHANNEL, or NULL. See guest_machine_replica.
struct space *guest_world_space(const struct guest_machine *machine);

void guest_world_run(struct guest_world *world, uint64_t duration_us);
void guest_world_violation(struct guest_world *world, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

// Moves a machine to one side of a partition. Side 0 is where all machines start.
void guest_world_set_side(struct guest_world *world, struct guest_machine *machine, uint32_t side);

// Adds a machine that runs a guest peer for `person`. It is not started yet, and has no access to
// any channel.
struct guest_machine *guest_world_add_guest(struct guest_world *world, uint32_t person);

// These functions change a person's or device's access by writing a control record at a member.
// They return false if no member is running.
bool guest_world_grant(struct guest_world *world, const char *channel, uint32_t person,
                       enum channel_role role);
bool guest_world_set_device(struct guest_world *world, const char *channel,
                            const struct guest_machine *guest, bool active);
bool guest_world_revoke_new_device(struct guest_world *world, const char *channel, uint32_t person);
bool guest_world_set_ban(struct guest_world *world, const char *channel, uint32_t person,
                         bool active);

// Stores the history of GUEST_WORLD_CHANNEL, as a restore does.
void guest_world_set_history(struct guest_world *world, const struct history *history);

// Builds the key of the person's note number `note` in `bytes`, and returns a slice of it.
struct slice guest_world_key(const struct guest_world *world, uint32_t person, uint8_t note,
                             uint8_t bytes[GUEST_WORLD_KEY_BYTES]);

// Writes a person's note at a member or at one of the person's devices. An empty value deletes it.
enum err guest_world_write(struct guest_world *world, struct guest_machine *machine,
                           const char *channel, uint32_t person, uint8_t note, struct slice value);

#endif
