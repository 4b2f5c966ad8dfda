// Several peers and their sessions, interleaved message by message at random, with writes, garbage,
// cuts, crashes and old disks: after every step each peer is what it knows, and in the end all are
// equal.

#include "session_storm.h"
#include "testing.h"

enum { SEEDS = 700, STEPS = 160, SESSIONS_MAX = 40 };

TEST(test_session__storms_end_with_equal_peers)
{
    for (uint64_t seed = 1; seed <= testing_seeds(SEEDS); seed++) {
        struct session_storm storm;
        session_storm_begin(&storm, seed, 0);
        session_storm_run(&storm, STEPS);
        session_storm_calm(&storm);
        session_storm_converge(&storm, SESSIONS_MAX);
        session_storm_end(&storm);
    }
}
