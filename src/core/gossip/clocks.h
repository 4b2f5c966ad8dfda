// Estimates the wall-clock time from this peer's clock and the clocks that other peers report.
//
// Expiry times are in UTC, and a clock can be wrong because of a bad time server, time zone or
// battery. Deleting an expired key cannot be undone, so it must not depend on one clock.
//
// Guarantees
//  1. A member uses the cluster time (rule 54). On any other peer, a clock that is within
//     CLOCKS_APART_MS of the majority is used unchanged.
//  2. clocks_passed_ms never returns a time that a majority of the known clocks has not reached. A
//     clock that jumped or started less than `steady_ms` ago cannot advance the result, even if no
//     other clock is known. This delay gives an operator time to correct a wrong clock.
//  3. If no other clock is known, reads use the local clock, even if it is wrong.
//  4. The clocks of roaming peers count only on a roaming peer that knows fewer than two members'
//     clocks. A fleet of devices often shares one mistake, such as a wrong time zone.
//
// Each clock is stored as an offset from this peer's monotonic clock, so an old reading stays valid
// until the wall clock that was read jumps.
#ifndef BRUSIO_CORE_GOSSIP_CLOCKS_H
#define BRUSIO_CORE_GOSSIP_CLOCKS_H

#include "model/cluster_time.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CLOCKS_OTHERS_MAX 15u
#define CLOCKS_APART_MS 30000
// Upper limit of accepted clock readings, which keeps the arithmetic on offsets from overflowing.
#define CLOCKS_MS_MAX (UINT64_C(1) << 52)
// A peer's clock reading is discarded after this time.
#define CLOCKS_HEARD_US_MAX (UINT64_C(24) * 3600 * 1000 * 1000)
// Maximum round-trip time of a peer's clock reading. A slower reading is too imprecise to use.
#define CLOCKS_ANSWER_US_MAX (UINT64_C(5) * 1000 * 1000)

struct clock_told {
    uint64_t peer; // the peer's persistent node ID
    bool is_member;
    int64_t ahead_ms;
    uint64_t heard_us;
    uint64_t steady_ms; // how long the peer's clock had run without a jump when it was read
};

struct clocks {
    bool is_told; // the local clock has been read at least once
    int64_t own_ahead_ms;
    int64_t steady_ahead_ms; // the local clock's offset after its last jump, or at startup
    uint64_t steady_us;      // monotonic time of the local clock's last jump, or of startup
    int64_t jump_ms;         // the size of the local clock's last jump; 0 if there was none
    struct clock_told others[CLOCKS_OTHERS_MAX];
    unsigned count;
    bool is_member;
    struct cluster_time cluster; // on a member, the cluster time at `cluster_us`
    uint64_t cluster_us;
};

// A zero-initialized struct clocks is ready for use.

// Records a reading of the local wall clock.
void clocks_tell(struct clocks *clocks, uint64_t now_us, uint64_t utc_ms);

// Records a member's reading of the cluster time. `time` is borrowed, and is NULL on other peers.
void clocks_set_cluster_time(struct clocks *clocks, uint64_t now_us,
                             const struct cluster_time *time);

// Records a peer's clock reading `utc_ms`, taken from the reply to a request sent at `asked_us`.
// `steady_ms` is how long the peer's clock has run without a jump. Ignores late replies and a
// reading of 0.
void clocks_hear(struct clocks *clocks, uint64_t now_us, uint64_t peer, bool is_member,
                 uint64_t asked_us, uint64_t utc_ms, uint64_t steady_ms);
// Removes the reading others[index]. The last reading takes its place.
void clocks_forget(struct clocks *clocks, unsigned index);

// clocks_own_ms returns the uncorrected local time. clocks_steady_ms returns how long the local
// clock has run without a jump. These and the following functions return 0 before the first
// clocks_tell.
uint64_t clocks_own_ms(const struct clocks *clocks, uint64_t now_us);
uint64_t clocks_steady_ms(const struct clocks *clocks, uint64_t now_us);
// Returns the UTC time used for reads. Without a cluster time, that is the local clock, or the
// median of the known clocks if a majority contradicts the local one.
uint64_t clocks_now_ms(const struct clocks *clocks, uint64_t now_us);
// Returns the time from which a TTL is counted. It is like clocks_now_ms, but chooses the later
// time if the clocks disagree and neither side has a majority, so that nothing expires early.
uint64_t clocks_begin_ms(const struct clocks *clocks, uint64_t now_us);
// Returns a UTC time that a majority of the known clocks (this node's and its peers') has passed,
// or 0 if no clock has run for `steady_ms` without a jump. On a member, it is never later than the
// cluster time, and is 0 while that is pending.
uint64_t clocks_passed_ms(const struct clocks *clocks, uint64_t now_us, uint64_t steady_ms);

// How the local clock compares with other peers' clocks. Used for warnings and status output.
struct clocks_view {
    int64_t ahead_ms; // offset from the majority of clocks, negative if behind; 0 if they agree
    unsigned others;  // the number of other peers' clocks that count
    bool is_outvoted; // a majority contradicts the local clock; false for a tie
};
struct clocks_view clocks_compare(const struct clocks *clocks, uint64_t now_us);

// Sets `ahead_ms` to the offset of a peer's clock from the local one. Returns false if the peer's
// clock is unknown.
bool clocks_ahead_of_own(const struct clocks *clocks, uint64_t now_us, uint64_t peer,
                         int64_t *ahead_ms);
// Returns whether the peer's clock is unknown, and a reading would not replace an equally useful
// one.
bool clocks_need_reading(const struct clocks *clocks, uint64_t now_us, uint64_t peer,
                         bool is_member);

#endif
