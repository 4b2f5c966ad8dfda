#include "adapter/lua/meter.h"

#include "base/check.h"

#include <stdlib.h>

enum {
    CHECK_STEPS = 1000, // the clock is read at least once per this many steps (Lua instructions)
    ALLOCATION_STEPS = 10,
    CALL_STEPS = 10,
    LARGE_BLOCK_BYTES = 64 << 10,
    // One Lua instruction can copy or compare a whole string. When the script has large strings,
    // its time limit is therefore checked more often, so that at most about this many bytes are
    // touched between two checks.
    CHECK_BYTES = 32 << 20,
    // The time between two clock readings is counted as at most 1/INTERVALS_MIN of a script's time
    // limit. A short script therefore does not time out if the operating system suspends the
    // process once.
    INTERVALS_MIN = 3,
    ELAPSED_PER_BUSY_MAX = 10,
    // Reading the CPU clock is a system call, so it is read at most this many times within a
    // script's time limit.
    SAMPLES_PER_BUDGET = 100
};

static uint64_t now_us(const struct meter *meter)
{
    return meter->clock.ops != NULL ? meter->clock.ops->now_us(meter->clock.self) : 0;
}

static void on_instructions(lua_State *lua, lua_Debug *where)
{
    (void)where;
    meter_check(lua, (uint64_t)lua_gethookcount(lua));
}

static void set_hook(struct meter *meter)
{
    size_t period = CHECK_BYTES / (meter->large_bytes + 1);
    if (period > CHECK_STEPS)
        period = CHECK_STEPS;
    meter->period = period == 0 || meter->verdict != SCRIPT_DONE ? 1 : (int)period;
    (void)lua_sethook(meter->thread, on_instructions, LUA_MASKCOUNT, meter->period);
}

static void set_verdict(struct meter *meter, enum script_outcome verdict)
{
    if (meter->verdict != SCRIPT_DONE)
        return;
    meter->verdict = verdict;
    set_hook(meter);
}

static uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

// Estimates the CPU time of the interval that ends `now`. The first sampling period of an interval
// always counts, which also stops a script that keeps waiting for a slow disk.
static uint64_t measure_busy_us(struct meter *meter, uint64_t now, uint64_t interval_us)
{
    const struct clock *clock = &meter->clock;
    uint64_t period_us = meter->budget->limit_us / SAMPLES_PER_BUDGET;
    if (now - meter->sampled_us <= period_us || clock->ops->cpu_us == NULL)
        return interval_us;
    uint64_t cpu_us = clock->ops->cpu_us(clock->self);
    uint64_t spent_us = cpu_us - meter->sampled_cpu_us;
    meter->sampled_us = now;
    meter->sampled_cpu_us = cpu_us;
    return smaller(interval_us, spent_us > period_us ? spent_us : period_us);
}

static uint64_t charged_us(const struct meter *meter)
{
    return smaller(meter->elapsed_us, meter->busy_us * ELAPSED_PER_BUSY_MAX);
}

static void update_budget(struct meter *meter)
{
    struct script_budget *budget = meter->budget;
    uint64_t now = now_us(meter);
    uint64_t interval_us = smaller(now - meter->checked_us, budget->limit_us / INTERVALS_MIN + 1);
    uint64_t charged_before_us = charged_us(meter);
    meter->elapsed_us += interval_us;
    meter->busy_us += measure_busy_us(meter, now, interval_us);
    budget->used_us += charged_us(meter) - charged_before_us;
    budget->used_steps += meter->steps;
    meter->checked_us = now;
    meter->steps = 0;
    meter->calls = 0;
}

static void check_budget(struct meter *meter)
{
    update_budget(meter);
    const struct script_budget *budget = meter->budget;
    if (budget->used_us > budget->limit_us ||
        budget->used_steps > budget->limit_us * SCRIPT_STEPS_PER_US)
        set_verdict(meter, SCRIPT_OUT_OF_TIME);
}

static bool may_grow(struct meter *meter, size_t bytes)
{
    if (bytes > SCRIPT_MEMORY_BYTES_MAX || meter->heap_bytes + bytes > SCRIPT_MEMORY_BYTES_MAX)
        set_verdict(meter, SCRIPT_OUT_OF_MEMORY);
    else
        meter->steps += ALLOCATION_STEPS + bytes / METER_BYTES_PER_STEP;
    if (meter->steps >= CHECK_STEPS)
        check_budget(meter);
    return meter->verdict == SCRIPT_DONE;
}

static size_t large_part(size_t bytes)
{
    return bytes >= LARGE_BLOCK_BYTES ? bytes : 0;
}

static void *allocate(void *context, void *block, size_t old_bytes, size_t new_bytes)
{
    struct meter *meter = context;
    bool is_running = meter->budget != NULL;
    if (is_running && new_bytes > old_bytes && !may_grow(meter, new_bytes - old_bytes))
        return NULL;
    meter->heap_bytes += new_bytes - old_bytes;
    if (large_part(old_bytes) != large_part(new_bytes)) {
        meter->large_bytes += large_part(new_bytes) - large_part(old_bytes);
        if (is_running && new_bytes > old_bytes)
            set_hook(meter);
    }
    if (new_bytes > 0)
        return block == NULL ? memory_new(new_bytes) : memory_resize(block, new_bytes);
    free(block);
    return NULL;
}

lua_State *meter_open(struct meter *meter, struct clock clock)
{
    *meter = (struct meter){.clock = clock};
    lua_State *lua = lua_newstate(allocate, meter);
    CHECK(lua != NULL);
    return lua;
}

void meter_start(struct meter *meter, lua_State *lua, struct script_budget *budget)
{
    CHECK(meter->budget == NULL && meter->verdict == SCRIPT_DONE);
    meter->budget = budget;
    meter->checked_us = now_us(meter);
    meter->elapsed_us = 0;
    meter->busy_us = measure_busy_us(meter, meter->checked_us, 0);
    meter_switch(meter, lua);
}

enum script_outcome meter_finish(struct meter *meter)
{
    update_budget(meter);
    meter->budget = NULL;
    return meter->verdict;
}

void meter_switch(struct meter *meter, lua_State *thread)
{
    meter->thread = thread;
    // set_hook resets Lua's instruction counter, which loses the instructions run since the hook
    // was last called. Count half a period as an estimate for them.
    meter->steps += (uint64_t)meter->period / 2;
    set_hook(meter);
}

static void raise_if_stopped(lua_State *lua, const struct meter *meter)
{
    if (meter->verdict != SCRIPT_DONE)
        // This allocation fails and raises a memory error, which bypasses xpcall handlers
        // (invariant 2).
        (void)lua_newuserdata(lua, 1);
}

void meter_check(lua_State *lua, uint64_t steps)
{
    struct meter *meter = meter_of(lua);
    meter->steps += steps;
    check_budget(meter);
    raise_if_stopped(lua, meter);
}

void meter_charge(lua_State *lua, uint64_t steps)
{
    struct meter *meter = meter_of(lua);
    meter->steps += steps;
    if (meter->steps >= CHECK_STEPS || meter->verdict != SCRIPT_DONE)
        meter_check(lua, 0);
}

void meter_count_call(lua_State *lua)
{
    struct meter *meter = meter_of(lua);
    meter->steps += CALL_STEPS;
    if (++meter->calls >= meter->period)
        meter_check(lua, 0);
}

void meter_stop(lua_State *lua, enum script_outcome verdict)
{
    struct meter *meter = meter_of(lua);
    set_verdict(meter, verdict);
    raise_if_stopped(lua, meter);
}
