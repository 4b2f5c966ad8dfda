// What all exchanges of a server share: the host that they ask, the limits, and the line of those
// that wait.
//
// Promise: an exchange that waits for the host is answered at the latest when its limit has passed,
// whether or not the host answers.
//
// Invariants
//  1. Each line is in the order of deadlines: a limit is the same for all that stand in it.
//  2. held_bytes is the sum of what exchanges hold: bodies, also those that the host works on, and
//     answers not yet sent. Bodies wait in queues for room (intake.h). Answers that would bring the
//     sum over held_bytes_max are dropped, but for those of FRONT_SMALL_BYTES, or one that is
//     alone.
#ifndef BRUSIO_FRONT_HTTP_SERVER_FRONT_H
#define BRUSIO_FRONT_HTTP_SERVER_FRONT_H

#include "base/list.h"
#include "front/http/server/background_task.h"
#include "front/http/server/callers.h"
#include "front/status/event_log.h"
#include "front/status/time_series.h"
#include "front/entry/input_budget.h"
#include "front/entry/login_limiter.h"
#include "front/entry/redis_call.h"
#include "front/entry/refusals.h"
#include "front/entry/trusted_proxies.h"
#include "front/http/server/event_buffer.h"
#include "front/http/server/reporter.h"
#include "host/host.h"
#include "port/compaction.h"

// What one exchange may hold in any case, so that small requests get through while large ones wait.
#define FRONT_SMALL_BYTES (16u << 10)

#define FRONT_SPARES_MAX 32u
#define FRONT_POLL_MS 20u

struct exchange;
struct registry;
struct routes;
struct worker;

// Appends what the program measures itself, as exposition.h writes it.
typedef void front_measure(void *context, struct buf *out);

// How many bytes users may still add, as the program measures it.
typedef uint64_t front_room(void *context);

// Who waits how long: for a record, for a change of the map, for room for a large body, or for as
// long as the parameter `wait` says.
enum patience { PATIENCE_RECORD, PATIENCE_CHANGE, PATIENCE_ROOM, PATIENCE_WAIT, PATIENCE_COUNT };
#define FRONT_WAIT_S_MAX 60u

// The large request bodies (intake.h). The lists link exchanges by their `turn`.
struct intake {
    struct input_budget budget;
    struct list reading;  // those that have a reservation for the rest of their body
    struct list complete; // those that wait to be processed
    size_t pending_bytes; // of the bodies that are not being processed yet
    size_t work_bytes;    // of the others
    size_t work_bytes_max;
};

// Streams, by what they are at (stream.h).
struct stream_lines {
    struct list all;
    struct list ready;  // may have something to tell
    struct list quiet;  // have told all that there was
    struct list beats;  // with nothing to send, in the order in which they must say something
    struct list pauses; // streams that called stream_pause, in the order in which they wake up
    struct list waits;  // exchanges that called stream_wait
    unsigned count;
    unsigned wait_count;
    uint64_t newest; // of what there was to tell when the quiet ones were looked at last
};

// What followers know of the cluster (cluster_publisher.h).
struct cluster_publisher {
    uint64_t event;  // the number of the last one that was told
    uint64_t state;  // a sum over how the cluster did
    uint64_t due_us; // when it is looked at again
};

struct front {
    struct host *host;         // borrowed
    struct worker *worker;     // borrowed
    struct registry *registry; // borrowed
    struct clock clock;
    uint64_t limit_us[PATIENCE_COUNT];
    struct list lines[PATIENCE_COUNT];
    struct list orphans; // exchanges whose connection has ended, and to which the host owes a reply
    struct list turns;   // exchanges that go on when the server runs next, one each time
    struct list background; // exchanges that go on when `turns` leaves time
    struct list pollers;    // exchanges that move to `turns` at `poll_us`
    uint64_t poll_us;
    uint64_t exchange_count;                   // the number of exchanges created so far
    struct exchange *spares[FRONT_SPARES_MAX]; // memory of exchanges that have ended
    unsigned spare_count;
    struct stream_lines streams; // answers that go on
    struct event_buffer event_buffer;
    struct cluster_publisher cluster_publisher;
    const struct routes *added;         // of an application; borrowed; NULL without one
    const struct reporter *reporter;    // borrowed; NULL without one
    void *report;                       // NULL until somebody follows
    const struct background_task *task; // borrowed; NULL without one
    void *task_state;
    struct callers callers;
    struct slice token;        // borrowed
    uint64_t token_generation; // incremented whenever the root token is replaced
    struct login_limiter login_limiter;
    struct login_limiter repeat_limiter; // of wrong tokens that `login_limiter` does not count
    struct login_limiter sign_out_limiter;
    struct table quota_accounts; // owns its nodes (personal_quota.h)
    struct refusals refusals;
    struct trusted_proxies proxies;
    bool has_default_pops;
    enum pop_mode default_pops; // of new strong keyspaces
    struct event_log event_log;
    struct time_series time_series;    // metrics_history.h
    uint64_t operations_at_usage_page; // of all clients, when /v1/usage last responded
    size_t value_bytes_max;
    size_t held_bytes;
    size_t held_bytes_max;
    struct intake intake;
    bool is_secret;         // what clients send and read is encrypted
    bool is_guest;          // the node is a guest peer
    bool resumed;           // an exchange was woken, or may go on, since the server last ran
    int listener;           // borrowed
    front_measure *measure; // NULL: nothing
    front_room *room_bytes; // NULL: not known
    // As in http_server_config.
    void (*guest_addresses)(void *context, struct buf *out);
    void (*join_options)(void *context, const char *listen, struct buf *out);
    struct process_load (*measure_load)(void *context);
    redis_call_start *call_redis;
    void *measure_context;      // of these five
    struct compactor compactor; // all zero if there is none
    uint64_t pauses;            // of this process, that callers have heard of
};

void front_init(struct front *front, struct host *host, struct clock clock);

// To be called in each turn of the loop, and before the host is asked: was this process stopped for
// longer than its lease? Then whatever callers have sent by now is outdated.
void front_look_for_pause(struct front *front);

// Keeps the event log up to date. To be called in each run; costs nothing while the map stays.
void front_look_at_map(struct front *front);
bool front_has_new_map(const struct front *front);

// By the front's clock.
uint64_t front_now_us(const struct front *front);

// Lets the orphans go: the front ends before their replies come.
void front_release(struct front *front);

// May an exchange that holds `held` hold `bytes` more? One that is alone always may. Unfinished
// uploads have their own limit, and do not count.
static inline bool front_has_room(const struct front *front, size_t held, size_t bytes)
{
    size_t max = front->held_bytes_max;
    size_t used = front->held_bytes - front->intake.pending_bytes;
    return held + bytes <= FRONT_SMALL_BYTES || held == used ||
           (used <= max && bytes <= max - used);
}

// Puts `exchange`, which has asked the host, last in its line.
void front_add(struct front *front, struct exchange *exchange);

// Answers every exchange whose limit has passed.
void front_expire(struct front *front);

// Milliseconds to the next limit, rounded up; UINT64_MAX when nobody waits.
uint64_t front_expiry_ms(const struct front *front);

// Answers everyone that waits, because the server ends.
void front_dismiss(struct front *front);

#endif
