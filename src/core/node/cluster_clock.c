#include "core/node/cluster_clock.h"

#include "base/rule.h"

enum {
    ASK_US = 500 * 1000,
    ASK_UNKNOWN_US = 20 * 1000,
    // A reading counts for this long, plus one lease.
    READING_AGE_MAX_US = 2 * 1000 * 1000,
    // The monotonic clock and the wall clock are both read in whole milliseconds.
    ROUNDING_MS = 2,
    // A narrower interval is replaced by its start. Clocks that are synchronized differ by less.
    INTERVAL_MS_MIN = 1000
};

static const struct clock_offset unknown = {INT64_MIN, INT64_MAX};

void cluster_clock_init(struct cluster_clock *clock, const struct agreement *agreement,
                        struct clocks *clocks)
{
    *clock = (struct cluster_clock){.agreement = agreement, .clocks = clocks, .estimate = unknown};
}

static bool is_in_use(const struct cluster_clock *clock)
{
    return clock->clocks->is_told && !clock->agreement->roams && clock->agreement->map.epoch > 0 &&
           RULE(CLUSTER_TIME);
}

static bool is_known(const struct cluster_clock *clock)
{
    return clock->estimate.low_ms != unknown.low_ms && clock->estimate.high_ms != unknown.high_ms;
}

static bool is_settled(const struct cluster_clock *clock)
{
    return clock->estimate.low_ms == clock->estimate.high_ms;
}

// A cluster of two has one voter, whose clock must not decide alone while the other node is up.
static node_set electors_of(const struct cluster_map *map)
{
    return node_set_count(map->voters) > 1 ? map->voters : map->voters | cluster_map_live(map);
}

static uint64_t lease_us(const struct cluster_clock *clock)
{
    return clock->agreement->map.lease_ms * UINT64_C(1000);
}

// Returns the offset for which an elector votes, given the previous result.
static int64_t vote_of(const struct cluster_clock *clock, uint64_t now_us, node_id id,
                       int64_t previous_ms)
{
    const struct clock_reading *reading = &clock->readings[id];
    struct clock_offset offset = reading->offset;
    if (id == agreement_self(clock->agreement))
        return clock->own_ms;
    if (reading->asked_us == 0 || now_us > reading->asked_us + READING_AGE_MAX_US + lease_us(clock))
        return previous_ms;
    if (offset.low_ms <= clock->own_ms && clock->own_ms <= offset.high_ms)
        return clock->own_ms;
    // Network delay alone must not move the result.
    return previous_ms < offset.low_ms    ? offset.low_ms
           : previous_ms > offset.high_ms ? offset.high_ms
                                          : previous_ms;
}

// The previous result breaks the tie among an even number of electors.
static int64_t median(const struct cluster_clock *clock, uint64_t now_us, int64_t previous_ms)
{
    node_set electors = electors_of(&clock->agreement->map);
    int64_t sorted[NODES_MAX + 1] = {previous_ms};
    unsigned count = node_set_count(electors) % 2 == 0 ? 1 : 0;
    for (node_id id = node_set_first(electors); id != NODE_NONE;
         id = node_set_after(electors, id)) {
        int64_t vote_ms = vote_of(clock, now_us, id, previous_ms);
        unsigned at = count++;
        for (; at > 0 && sorted[at - 1] > vote_ms; at--)
            sorted[at] = sorted[at - 1];
        sorted[at] = vote_ms;
    }
    return sorted[count / 2];
}

static void update(struct cluster_clock *clock, uint64_t now_us)
{
    struct clock_offset *estimate = &clock->estimate;
    clock->own_ms = clock->clocks->own_ahead_ms;
    estimate->low_ms = median(clock, now_us, estimate->low_ms);
    estimate->high_ms = median(clock, now_us, estimate->high_ms);
    if (is_known(clock) && estimate->high_ms - estimate->low_ms <= INTERVAL_MS_MIN)
        estimate->high_ms = estimate->low_ms;
}

void cluster_clock_observe(struct cluster_clock *clock, uint64_t now_us)
{
    int64_t step_ms = clock->clocks->own_ahead_ms - clock->own_ms;
    if ((step_ms > ROUNDING_MS || step_ms < -ROUNDING_MS) && is_in_use(clock))
        update(clock, now_us);
    struct cluster_time time = cluster_clock_read(clock, now_us);
    clocks_set_cluster_time(clock->clocks, now_us, is_in_use(clock) ? &time : NULL);
}

void cluster_clock_tick(struct cluster_clock *clock, struct effects *effects)
{
    if (!is_in_use(clock))
        return;
    if (effects->now_us >= clock->ask_us) {
        struct message ask = {.kind = MESSAGE_CLOCK_ASK, .clock_ask.asked_us = effects->now_us};
        update(clock, effects->now_us);
        agreement_send_all(clock->agreement, effects, electors_of(&clock->agreement->map), &ask);
        clock->ask_us = agreement_period_end_us(clock->agreement, effects->now_us,
                                                is_known(clock) ? ASK_US : ASK_UNKNOWN_US);
    }
    effects_wake(effects, clock->ask_us);
}

void cluster_clock_on_map(struct cluster_clock *clock, struct effects *effects)
{
    if (!is_known(clock))
        clock->ask_us = 0;
    cluster_clock_tick(clock, effects);
}

static void answer_clock_request(const struct cluster_clock *clock, struct effects *effects,
                                 uint64_t peer, const struct message *ask)
{
    uint64_t now_us = effects->now_us;
    struct message message = {
        .kind = MESSAGE_CLOCK,
        .clock = {.asked_us = ask->clock_ask.asked_us,
                  .wall_ms = clocks_own_ms(clock->clocks, now_us),
                  .steady_ms = clocks_steady_ms(clock->clocks, now_us),
                  .cluster_ms = is_settled(clock) ? cluster_clock_read(clock, now_us).now_ms : 0}};
    effects_send(effects, peer, ask->from_incarnation, &message);
}

// Returns the offset of a clock that showed `utc_ms` at some time between `asked_us` and `now_us`.
static struct clock_offset offset_of(uint64_t utc_ms, uint64_t asked_us, uint64_t now_us)
{
    return (struct clock_offset){(int64_t)utc_ms - (int64_t)(now_us / 1000) - ROUNDING_MS,
                                 (int64_t)utc_ms - (int64_t)(asked_us / 1000) + ROUNDING_MS};
}

static void take_reading(struct cluster_clock *clock, uint64_t now_us, const struct map_node *from,
                         const struct message_clock *told)
{
    struct clock_reading *reading = &clock->readings[from->id];
    if (told->asked_us <= reading->asked_us || told->asked_us > now_us ||
        now_us - told->asked_us > lease_us(clock) || told->wall_ms > CLOCKS_MS_MAX ||
        told->cluster_ms > CLOCKS_MS_MAX)
        return;
    *reading =
        (struct clock_reading){offset_of(told->wall_ms, told->asked_us, now_us), told->asked_us};
    clocks_hear(clock->clocks, now_us, from->store_id, true, told->asked_us, told->wall_ms,
                told->steady_ms);
    if (!is_settled(clock) && told->cluster_ms != 0) {
        int64_t adopted_ms = offset_of(told->cluster_ms, told->asked_us, now_us).low_ms;
        clock->estimate = (struct clock_offset){adopted_ms, adopted_ms};
    }
    update(clock, now_us);
}

void cluster_clock_on_message(struct cluster_clock *clock, struct effects *effects, uint64_t peer,
                              const struct message *message)
{
    const struct map_node *from = cluster_map_node_of_store(&clock->agreement->map, peer);
    bool was_known = is_known(clock);
    if (from == NULL || !is_in_use(clock))
        return;
    if (message->kind == MESSAGE_CLOCK_ASK)
        answer_clock_request(clock, effects, peer, message);
    else if (message->to_incarnation == clock->agreement->identity.incarnation)
        take_reading(clock, effects->now_us, from, &message->clock);
    if (!was_known && is_known(clock))
        effects_wake(effects, effects->now_us); // requests wait for the time
}

struct cluster_time cluster_clock_read(const struct cluster_clock *clock, uint64_t now_us)
{
    const struct clock_offset *estimate = &clock->estimate;
    if (!is_in_use(clock))
        return (struct cluster_time){.now_ms = clocks_now_ms(clock->clocks, now_us)};
    if (!is_known(clock))
        return (struct cluster_time){.is_pending = true};
    int64_t offset_ms =
        estimate->low_ms == clock->own_ms ? clock->clocks->own_ahead_ms : estimate->low_ms;
    int64_t now_ms = (int64_t)(now_us / 1000) + offset_ms;
    return (struct cluster_time){.now_ms = now_ms > 0 ? (uint64_t)now_ms : 1,
                                 .doubt_ms = (uint64_t)(estimate->high_ms - estimate->low_ms)};
}
