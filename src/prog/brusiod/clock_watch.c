#include "prog/brusiod/clock_watch.h"

#include "base/log.h"

#include <inttypes.h>
#include <stdio.h>

enum { LOOK_INTERVAL_MS = 1000, LINE_BYTES = 384 };

#define ADVICE "check time synchronization (timedatectl, chronyc tracking)"

static const char *put_apart(const struct clocks_view *view, char text[LINE_BYTES])
{
    uint64_t apart_s = (uint64_t)(view->ahead_ms < 0 ? -view->ahead_ms : view->ahead_ms) / 1000;
    const char *way = view->ahead_ms < 0 ? "behind" : "ahead of";
    if (view->is_outvoted)
        snprintf(text, LINE_BYTES,
                 "the system clock is %" PRIu64
                 " s %s most other nodes (%u compared), so their clocks decide when keys "
                 "expire: " ADVICE,
                 apart_s, way, view->others);
    else
        snprintf(text, LINE_BYTES,
                 "the system clock is %" PRIu64
                 " s %s other nodes, and no majority agrees on the time: expired keys are kept "
                 "until the clocks agree; " ADVICE " on this node and the others ('brusio peers')",
                 apart_s, way);
    return text;
}

static const char *put_jump(int64_t jump_ms, char text[LINE_BYTES])
{
    snprintf(text, LINE_BYTES,
             "the system clock jumped by %+" PRId64
             " s, and there is no other node to compare it with: removal of expired keys is paused "
             "for an hour; if the time is wrong, " ADVICE,
             jump_ms / 1000);
    return text;
}

// Compares the system clock with the other nodes' clocks, and returns a message to log or NULL. The
// message reports the start or end of a skew. If there is no other node to compare with, it reports
// a clock jump. The result may point into `text`.
static const char *judge(struct clock_watch *watch, const struct clocks *clocks, uint64_t now_us,
                         char text[LINE_BYTES])
{
    struct clocks_view view = clocks_compare(clocks, now_us);
    bool was_wrong = watch->is_wrong;
    bool jumped = watch->jump_ms != clocks->jump_ms;
    watch->is_wrong = view.ahead_ms != 0;
    watch->jump_ms = clocks->jump_ms;
    if (watch->is_wrong)
        return was_wrong ? NULL : put_apart(&view, text);
    if (jumped && view.others == 0)
        return put_jump(clocks->jump_ms, text);
    return was_wrong ? "the system clock agrees with most other nodes again" : NULL;
}

void clock_watch_poll(struct clock_watch *watch, const struct host *host, uint64_t now_ms)
{
    char text[LINE_BYTES];
    const struct gossip *gossip = host_gossip(host);
    if (gossip == NULL || now_ms < watch->look_ms)
        return;
    watch->look_ms = now_ms + LOOK_INTERVAL_MS;
    const char *line = judge(watch, &gossip->clocks, gossip->now_us, text);
    if (line != NULL)
        log_line(watch->is_wrong || line == text ? LOG_WARNING : LOG_INFO, "%s", line);
}
