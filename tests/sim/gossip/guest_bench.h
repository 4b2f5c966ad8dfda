// A simulated cluster with guests, for tests.
#ifndef BRUSIO_TESTS_SIM_GOSSIP_GUEST_BENCH_H
#define BRUSIO_TESTS_SIM_GOSSIP_GUEST_BENCH_H

#include "sim/gossip/guest_probe.h"

// The caller ends the world with guest_bench_free, which fails the test if it found a violation.
struct guest_world *guest_bench_new(const struct guest_limits *limits);
void guest_bench_free(struct guest_world *world);

// cmocka fixtures that put a world with the default limits into `*state`.
int guest_bench_open(void **state);
int guest_bench_close(void **state);

void guest_bench_run(struct guest_world *world, unsigned seconds);

// Grants the person a role in GUEST_WORLD_CHANNEL, and starts a new device that has synchronized.
struct guest_machine *guest_bench_invite(struct guest_world *world, uint32_t person,
                                         enum channel_role role);

// Writes a note in GUEST_WORLD_CHANNEL, which must succeed. An empty text deletes the note.
void guest_bench_write(struct guest_world *world, struct guest_machine *machine, uint32_t person,
                       uint8_t note, const char *text);
// Returns whether the machine has the note with this text. An empty text means no note.
bool guest_bench_shows(const struct guest_world *world, const struct guest_machine *machine,
                       uint32_t person, uint8_t note, const char *text);

#endif
