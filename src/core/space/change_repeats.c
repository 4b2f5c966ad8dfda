#include "core/space/change_repeats.h"

#include "core/space/checkpoint.h"
#include "core/space/forecast.h"
#include "core/space/key_list.h"

// At this many intervals of one origin, a timer fills their gaps. That bounds the cursor's size,
// and only repeats more keys.
enum { TIMER_INTERVALS_MAX = 128 };

static bool is_current(const struct space *space, const struct version *version)
{
    return version_is_live(version) && !version_is_expired(version, space->utc_ms);
}

// Returns whether the version hides another one, or conflicts with it. A tentative write does not
// hide the final value, but replaces it, and one that has a base does not wait for an expiry.
static bool has_rival(const struct space *space, const struct version *version)
{
    for (uint32_t i = 0; i < space->versions.count; i++) {
        const struct version *other = &space->versions.list[i];
        if (other != version && is_current(space, other) && stamp_is_zero(other->header.base) &&
            (version_is_tentative(other) || !version_is_tentative(version)))
            return true;
    }
    return false;
}

static enum err set_timer(struct change_cursor *cursor, uint64_t now_ms, uint64_t expiry_ms,
                          struct dot dot)
{
    struct change_timer *timer = &cursor->timers[63 - __builtin_clzll(expiry_ms ^ now_ms)];
    const struct intervals *origin = knowledge_of(&timer->dots, dot.origin);
    enum err error = ERR_OK;
    if (timer->due_ms == 0 || expiry_ms < timer->due_ms)
        timer->due_ms = expiry_ms;
    if (origin != NULL && origin->count >= TIMER_INTERVALS_MAX) {
        struct interval span = {origin->list[0].first, origin->list[origin->count - 1].last};
        error = knowledge_add_interval(&timer->dots, origin->origin, span);
    }
    return error == ERR_OK ? knowledge_add(&timer->dots, dot) : error;
}

enum err change_repeats_on_key(struct space *space, struct change_cursor *cursor, struct slice key)
{
    const struct operation *first = NULL;
    enum err error = checkpoint_load_visible(space, key, &space->versions);
    for (uint32_t i = 0; i < space->versions.count; i++) {
        const struct version *version = &space->versions.list[i];
        uint64_t expiry_ms = version->header.expiry_ms;
        if (version_is_live(version) && expiry_ms > space->utc_ms &&
            (first == NULL || expiry_ms < first->expiry_ms) && has_rival(space, version))
            first = &version->header;
    }
    return first != NULL ? set_timer(cursor, space->utc_ms, first->expiry_ms, first->dot) : error;
}

// The client has seen these operations before, so their garbage collection must not reset it.
static enum err repeat(struct change_cursor *cursor, const struct knowledge *dots)
{
    struct knowledge seen = {0};
    knowledge_missing(dots, &cursor->seen, &seen);
    knowledge_missing(dots, &seen, &seen);
    knowledge_subtract(&cursor->seen, &seen);
    enum err error = knowledge_merge(&cursor->floor, &seen);
    knowledge_release(&seen);
    return error;
}

enum err change_repeats_on_outcome(struct space *space, struct change_cursor *cursor,
                                   struct slice key)
{
    struct knowledge dots = {0};
    enum err error = checkpoint_load_visible(space, key, &space->versions);
    for (uint32_t i = 0; i < space->versions.count && knowledge_is_empty(&dots); i++)
        if (version_is_tentative(&space->versions.list[i]))
            error = knowledge_add(&dots, space->versions.list[i].header.dot);
    if (!knowledge_is_empty(&dots))
        error = repeat(cursor, &dots);
    knowledge_release(&dots);
    return error;
}

// --- keys that tentative transactions link (rule R41)

static enum err set_linked_timers(const struct space *space, struct change_cursor *cursor,
                                  const struct forecast *forecast)
{
    uint64_t expiry_ms = forecast_next_expiry_ms(space, forecast);
    enum err error = ERR_OK;
    for (uint32_t i = 0; i < forecast->count && expiry_ms != UINT64_MAX && error == ERR_OK; i++)
        error = set_timer(cursor, space->utc_ms, expiry_ms, forecast->steps[i].write->header.dot);
    return error;
}

// Does nothing if the walk will still reach a new write of these keys, and repeat them then.
static enum err repeat_linked(struct change_cursor *cursor, const struct forecast *forecast,
                              struct slice reported)
{
    struct knowledge dots = {0};
    struct knowledge unseen = {0};
    enum err error = ERR_OK;
    for (const struct forecast_key *key = forecast->first; key != NULL && error == ERR_OK;
         key = key->next)
        if (!key_list_has(reported, key->name))
            error = forecast_add_tentative(key, &dots);
    knowledge_missing(&dots, &cursor->seen, &unseen);
    if (error == ERR_OK && knowledge_contains(&cursor->floor, &unseen))
        error = repeat(cursor, &dots);
    knowledge_release(&dots);
    knowledge_release(&unseen);
    return error;
}

enum err change_repeats_on_step(struct space *space, struct change_cursor *cursor,
                                const struct change_step *step)
{
    struct buf visited;
    enum err error = ERR_OK;
    buf_init(&visited, SIZE_MAX / 2);
    for (struct cursor in = cursor_of(step->reached); cursor_left(&in) > 0 && error == ERR_OK;) {
        struct slice name = cursor_counted(&in);
        struct forecast forecast;
        if (key_list_has(buf_slice(&visited), name))
            continue;
        error = forecast_make(space, name, FORECAST_TO_READ, &forecast);
        for (const struct forecast_key *key = forecast.first->next; key != NULL; key = key->next)
            buf_append_counted(&visited, key->name);
        if (error == ERR_OK && forecast.key_count > 1)
            error = set_linked_timers(space, cursor, &forecast);
        if (error == ERR_OK && forecast.key_count > 1 && step->has_news)
            error = repeat_linked(cursor, &forecast, step->reported);
        forecast_release(&forecast);
    }
    buf_release(&visited);
    return error;
}

// --- timers

static bool is_repeat_due(const struct space *space, const struct change_timer *timer)
{
    return timer->due_ms != 0 && timer->due_ms <= space->utc_ms;
}

bool change_repeats_are_due(const struct space *space, const struct change_cursor *cursor)
{
    for (unsigned i = 0; i < CHANGE_TIMERS; i++)
        if (is_repeat_due(space, &cursor->timers[i]))
            return true;
    return false;
}

enum err change_repeats_start_due(const struct space *space, struct change_cursor *cursor)
{
    enum err error = ERR_OK;
    for (unsigned i = 0; i < CHANGE_TIMERS && error == ERR_OK; i++) {
        struct change_timer *timer = &cursor->timers[i];
        if (!is_repeat_due(space, timer))
            continue;
        error = repeat(cursor, &timer->dots);
        knowledge_clear(&timer->dots);
        timer->due_ms = 0;
    }
    return error;
}
