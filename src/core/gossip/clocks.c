#include "core/gossip/clocks.h"

#include "base/rule.h"

// Together with the local clock, this many members outvote one wrong clock.
enum { SUFFICIENT_MEMBERS = 2 };

// The median of `count` clocks, as an offset from the monotonic clock. A majority of the clocks is
// at or after `reached_ms`, and a majority is at or before `unpassed_ms`. The two values differ
// only if `count` is even.
struct most {
    unsigned count;
    int64_t reached_ms;
    int64_t unpassed_ms;
};

static int64_t ahead_of(uint64_t now_us, uint64_t utc_ms)
{
    return (int64_t)utc_ms - (int64_t)(now_us / 1000);
}

static uint64_t shown_ms(uint64_t now_us, int64_t ahead_ms)
{
    int64_t utc_ms = ahead_ms + (int64_t)(now_us / 1000);
    return utc_ms > 0 ? (uint64_t)utc_ms : 0;
}

static bool is_apart(int64_t a_ms, int64_t b_ms)
{
    return a_ms - b_ms > CLOCKS_APART_MS || b_ms - a_ms > CLOCKS_APART_MS;
}

static bool is_known(const struct clock_told *told, uint64_t now_us)
{
    return now_us < told->heard_us + CLOCKS_HEARD_US_MAX;
}

static unsigned count_known(const struct clocks *clocks, uint64_t now_us, bool only_members)
{
    unsigned count = 0;
    for (unsigned i = 0; i < clocks->count; i++)
        count +=
            is_known(&clocks->others[i], now_us) && (clocks->others[i].is_member || !only_members);
    return count;
}

static void insert(int64_t *sorted, unsigned count, int64_t ahead_ms)
{
    for (; count > 0 && sorted[count - 1] > ahead_ms; count--)
        sorted[count] = sorted[count - 1];
    sorted[count] = ahead_ms;
}

// Returns the median of the known wall clocks that have run without a jump for at least
// `steady_ms`.
static struct most most_of(const struct clocks *clocks, uint64_t now_us, uint64_t steady_ms)
{
    int64_t sorted[CLOCKS_OTHERS_MAX + 1];
    struct most most = {0};
    bool only_members =
        clocks->is_member || count_known(clocks, now_us, true) >= SUFFICIENT_MEMBERS;
    if (clocks_steady_ms(clocks, now_us) >= steady_ms)
        insert(sorted, most.count++, clocks->own_ahead_ms);
    for (unsigned i = 0; i < clocks->count; i++)
        if (is_known(&clocks->others[i], now_us) && clocks->others[i].steady_ms >= steady_ms &&
            (clocks->others[i].is_member || !only_members))
            insert(sorted, most.count++, clocks->others[i].ahead_ms);
    if (most.count > 0) {
        most.reached_ms = sorted[(most.count - 1) / 2];
        most.unpassed_ms = sorted[most.count / 2];
    }
    return most;
}

void clocks_tell(struct clocks *clocks, uint64_t now_us, uint64_t utc_ms)
{
    int64_t ahead_ms = ahead_of(now_us, utc_ms < CLOCKS_MS_MAX ? utc_ms : CLOCKS_MS_MAX);
    if (!clocks->is_told || is_apart(ahead_ms, clocks->steady_ahead_ms)) {
        clocks->jump_ms = clocks->is_told ? ahead_ms - clocks->own_ahead_ms : 0;
        clocks->steady_us = now_us;
        clocks->steady_ahead_ms = ahead_ms;
    }
    clocks->is_told = true;
    clocks->own_ahead_ms = ahead_ms;
}

void clocks_set_cluster_time(struct clocks *clocks, uint64_t now_us,
                             const struct cluster_time *time)
{
    clocks->is_member = time != NULL;
    clocks->cluster = time != NULL ? *time : (struct cluster_time){0};
    clocks->cluster_us = now_us;
}

// Returns the peer's entry in the table of clock readings. A new peer gets a free entry, or
// replaces the least recently heard peer. Only members replace members, so the result can be NULL.
static struct clock_told *place_of(struct clocks *clocks, uint64_t now_us, uint64_t peer,
                                   bool is_member)
{
    struct clock_told *oldest = NULL;
    bool replaces_member = is_member && count_known(clocks, now_us, true) == CLOCKS_OTHERS_MAX;
    for (unsigned i = 0; i < clocks->count; i++) {
        struct clock_told *told = &clocks->others[i];
        if (told->peer == peer)
            return told;
        bool is_replaceable = replaces_member || !told->is_member || !is_known(told, now_us);
        if (is_replaceable && (oldest == NULL || told->heard_us < oldest->heard_us))
            oldest = told;
    }
    return clocks->count < CLOCKS_OTHERS_MAX ? &clocks->others[clocks->count++] : oldest;
}

void clocks_hear(struct clocks *clocks, uint64_t now_us, uint64_t peer, bool is_member,
                 uint64_t asked_us, uint64_t utc_ms, uint64_t steady_ms)
{
    if (utc_ms == 0 || utc_ms > CLOCKS_MS_MAX || asked_us == 0 || now_us < asked_us ||
        now_us - asked_us > CLOCKS_ANSWER_US_MAX)
        return;
    struct clock_told *place = place_of(clocks, now_us, peer, is_member);
    if (place != NULL)
        *place =
            (struct clock_told){.peer = peer,
                                .is_member = is_member,
                                .ahead_ms = ahead_of(asked_us + (now_us - asked_us) / 2, utc_ms),
                                .heard_us = now_us,
                                .steady_ms = steady_ms};
}

void clocks_forget(struct clocks *clocks, unsigned index)
{
    clocks->others[index] = clocks->others[--clocks->count];
}

uint64_t clocks_own_ms(const struct clocks *clocks, uint64_t now_us)
{
    return clocks->is_told ? shown_ms(now_us, clocks->own_ahead_ms) : 0;
}

uint64_t clocks_steady_ms(const struct clocks *clocks, uint64_t now_us)
{
    return clocks->is_told && now_us > clocks->steady_us ? (now_us - clocks->steady_us) / 1000 : 0;
}

struct clocks_view clocks_compare(const struct clocks *clocks, uint64_t now_us)
{
    struct clocks_view view = {0};
    if (!clocks->is_told)
        return view;
    struct most most = most_of(clocks, now_us, 0);
    int64_t own_ms = clocks->own_ahead_ms;
    view.others = most.count - 1;
    if (own_ms > most.reached_ms && is_apart(own_ms, most.reached_ms))
        view.ahead_ms = own_ms - most.reached_ms;
    else if (own_ms < most.unpassed_ms && is_apart(own_ms, most.unpassed_ms))
        view.ahead_ms = own_ms - most.unpassed_ms;
    view.is_outvoted = view.ahead_ms > 0   ? own_ms > most.unpassed_ms
                       : view.ahead_ms < 0 ? own_ms < most.reached_ms
                                           : false;
    return view;
}

static bool has_cluster_time(const struct clocks *clocks)
{
    return clocks->is_member && !clocks->cluster.is_pending;
}

uint64_t clocks_now_ms(const struct clocks *clocks, uint64_t now_us)
{
    if (has_cluster_time(clocks))
        return shown_ms(now_us, ahead_of(clocks->cluster_us, clocks->cluster.now_ms));
    struct clocks_view view = clocks_compare(clocks, now_us);
    int64_t wrong_ms = view.is_outvoted ? view.ahead_ms : 0;
    return clocks->is_told ? shown_ms(now_us, clocks->own_ahead_ms - wrong_ms) : 0;
}

uint64_t clocks_begin_ms(const struct clocks *clocks, uint64_t now_us)
{
    if (has_cluster_time(clocks))
        return clocks_now_ms(clocks, now_us) + clocks->cluster.doubt_ms;
    struct clocks_view view = clocks_compare(clocks, now_us);
    int64_t wrong_ms = view.is_outvoted || view.ahead_ms < 0 ? view.ahead_ms : 0;
    return clocks->is_told ? shown_ms(now_us, clocks->own_ahead_ms - wrong_ms) : 0;
}

uint64_t clocks_passed_ms(const struct clocks *clocks, uint64_t now_us, uint64_t steady_ms)
{
    if (!RULE(MOST_CLOCKS))
        return clocks_own_ms(clocks, now_us);
    struct most all = most_of(clocks, now_us, 0);
    struct most steady = most_of(clocks, now_us, steady_ms);
    if (!clocks->is_told || steady.count == 0 || clocks->cluster.is_pending)
        return 0;
    uint64_t limit_ms = clocks->is_member ? clocks_now_ms(clocks, now_us) : UINT64_MAX;
    uint64_t passed_ms =
        shown_ms(now_us, all.reached_ms < steady.reached_ms ? all.reached_ms : steady.reached_ms);
    return passed_ms < limit_ms ? passed_ms : limit_ms;
}

bool clocks_ahead_of_own(const struct clocks *clocks, uint64_t now_us, uint64_t peer,
                         int64_t *ahead_ms)
{
    for (unsigned i = 0; i < clocks->count && clocks->is_told; i++)
        if (clocks->others[i].peer == peer && is_known(&clocks->others[i], now_us)) {
            *ahead_ms = clocks->others[i].ahead_ms - clocks->own_ahead_ms;
            return true;
        }
    return false;
}

bool clocks_need_reading(const struct clocks *clocks, uint64_t now_us, uint64_t peer,
                         bool is_member)
{
    int64_t ahead_ms;
    return clocks->is_told && !clocks_ahead_of_own(clocks, now_us, peer, &ahead_ms) &&
           count_known(clocks, now_us, is_member) < CLOCKS_OTHERS_MAX;
}
