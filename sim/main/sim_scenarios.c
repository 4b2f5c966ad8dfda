#include "sim/main/sim_scenarios.h"

#include "sim/main/sim_command.h"
#include "sim/main/sim_progress.h"
#include "sim/runs/busy_run.h"
#include "sim/runs/clock_run.h"
#include "sim/runs/crash_run.h"
#include "sim/runs/damage_run.h"
#include "sim/runs/connection_run.h"
#include "sim/runs/expiry_run.h"
#include "sim/runs/eviction_run.h"
#include "sim/runs/job_run.h"
#include "sim/runs/liveness_run.h"
#include "sim/runs/pipeline_run.h"
#include "sim/runs/recovery_run.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { OPTION_SEEDS, OPTION_TRACE, OPTION_VERBOSE, OPTION_BREAK, OPTION_COUNT };

struct seeds {
    uint64_t first;
    uint64_t last;
};

static const struct option_spec options[OPTION_COUNT] = {
    [OPTION_SEEDS] = SPEC_TEXT("seeds", "A..B", "inclusive range of seeds, or a single seed"),
    [OPTION_TRACE] = SPEC_FLAG("trace", "print every event"),
    [OPTION_VERBOSE] = SPEC_FLAG("verbose", "print each seed's fault and its effect"),
    [OPTION_BREAK] = SPEC_TEXT("break", "RULE", "disable a protocol rule (mutants builds only)"),
};

static bool take(void *context, unsigned option, const char *text)
{
    struct seeds *seeds = context;
    return option == OPTION_SEEDS
               ? sim_range_parse(text, "..", UINT32_MAX, &seeds->first, &seeds->last)
               : sim_break_rule(text);
}

static const struct sim_command liveness = {
    .name = "liveness",
    .usage = "Usage: brusio-sim liveness --seeds A..B [--verbose] [--trace]\n"
             "\n"
             "Each seed injects one lasting fault: one broken link, several broken links, a slow\n"
             "disk or the loss of a zone. Writes may pause once, and must then continue without\n"
             "further changes of membership. After the fault, all nodes must return.\n",
    .notes = "Exit status: 0 all seeds passed; 1 a seed failed; 2 usage error.\n",
    .options = options,
    .option_count = OPTION_COUNT,
    .take = take,
};

static const struct sim_command recovery = {
    .name = "recovery",
    .usage = "Usage: brusio-sim recovery --seeds A..B [--verbose] [--trace]\n"
             "\n"
             "Each seed destroys the last in-sync replica, runs recover-voters, or rolls nodes\n"
             "back and boots them in any order. An acknowledged write may be lost only if no\n"
             "complete copy has it or the operator has chosen the other side, and the loss must\n"
             "be reported.\n",
    .notes = "Exit status: 0 all seeds passed; 1 a seed failed; 2 usage error.\n",
    .options = options,
    .option_count = OPTION_COUNT,
    .take = take,
};

static const struct sim_command damage = {
    .name = "damage",
    .usage = "Usage: brusio-sim damage --seeds A..B [--verbose] [--trace]\n"
             "\n"
             "Disks silently drop, revert and corrupt records while clients write and nodes\n"
             "restart. Every key of which an intact copy exists must be repaired.\n",
    .notes = "Exit status: 0 all seeds passed; 1 a seed failed; 2 usage error.\n",
    .options = options,
    .option_count = OPTION_COUNT,
    .take = take,
};

static const struct sim_command eviction = {
    .name = "eviction",
    .usage = "Usage: brusio-sim eviction --seeds A..B [--verbose] [--trace]\n"
             "\n"
             "Clients write past a keyspace's size limit while nodes crash, stop and pause. The\n"
             "limit must hold, and only cold keys that the policy allows may be evicted.\n",
    .notes = "Exit status: 0 all seeds passed; 1 a seed failed; 2 usage error.\n",
    .options = options,
    .option_count = OPTION_COUNT,
    .take = take,
};

static const struct sim_command jobs = {
    .name = "jobs",
    .usage = "Usage: brusio-sim jobs --seeds A..B [--verbose] [--trace]\n"
             "\n"
             "Workers wait for jobs in blocking commands while nodes crash, stop and pause. Only\n"
             "a crash may lose a job, and only one that was added before it.\n",
    .notes = "Exit status: 0 all seeds passed; 1 a seed failed; 2 usage error.\n",
    .options = options,
    .option_count = OPTION_COUNT,
    .take = take,
};

static const struct sim_command pipelines = {
    .name = "pipelines",
    .usage = "Usage: brusio-sim pipelines --seeds A..B [--verbose] [--trace]\n"
             "\n"
             "Redis clients send pipelines to a keyspace whose shards split, while nodes fail.\n"
             "Writes must keep their order, and be applied at most once.\n",
    .notes = "Exit status: 0 all seeds passed; 1 a seed failed; 2 usage error.\n",
    .options = options,
    .option_count = OPTION_COUNT,
    .take = take,
};

static const struct sim_command connections = {
    .name = "connections",
    .usage = "Usage: brusio-sim connections --seeds A..B [--verbose] [--trace]\n"
             "\n"
             "Redis clients send pipelines and cache keys while nodes crash, stop, pause and are\n"
             "cut off. Commands must keep their order, and no cache may stay stale.\n",
    .notes = "Exit status: 0 all seeds passed; 1 a seed failed; 2 usage error.\n",
    .options = options,
    .option_count = OPTION_COUNT,
    .take = take,
};

static const struct sim_command crashes = {
    .name = "crashes",
    .usage = "Usage: brusio-sim crashes --seeds A..B [--verbose] [--trace]\n"
             "\n"
             "Processes crash, and their exit notices are prompt, late, repeated or lost. After a\n"
             "prompt notice, writes must resume within 100 ms. No read may be stale.\n",
    .notes = "Exit status: 0 all seeds passed; 1 a seed failed; 2 usage error.\n",
    .options = options,
    .option_count = OPTION_COUNT,
    .take = take,
};

static const struct sim_command expiry = {
    .name = "expiry",
    .usage = "Usage: brusio-sim expiry --seeds A..B [--verbose] [--trace]\n"
             "\n"
             "Clients change the TTLs of keys and hash fields while nodes crash, stop and pause.\n"
             "Nothing may expire early or late, return, or stay in a store.\n",
    .notes = "Exit status: 0 all seeds passed; 1 a seed failed; 2 usage error.\n",
    .options = options,
    .option_count = OPTION_COUNT,
    .take = take,
};

static const struct sim_command busy = {
    .name = "busy",
    .usage = "Usage: brusio-sim busy --seeds A..B [--verbose] [--trace]\n"
             "\n"
             "Nodes take steps of up to 10 seconds. These must cause no error and no new cluster\n"
             "map, and must not hide a node that freezes or crashes.\n",
    .notes = "Exit status: 0 all seeds passed; 1 a seed failed; 2 usage error.\n",
    .options = options,
    .option_count = OPTION_COUNT,
    .take = take,
};

static const struct sim_command clocks = {
    .name = "clocks",
    .usage = "Usage: brusio-sim clocks --seeds A..B [--verbose] [--trace]\n"
             "\n"
             "Each seed sets one node's wall clock forward or back. No key may expire early or\n"
             "late, and no stream ID may be in the future.\n",
    .notes = "Exit status: 0 all seeds passed; 1 a seed failed; 2 usage error.\n",
    .options = options,
    .option_count = OPTION_COUNT,
    .take = take,
};

// Runs one seed, prints its result, and returns whether it has passed.
typedef bool seed_run(uint64_t seed, bool traces, bool is_verbose);

static bool has_passed(uint64_t seed, const char *fault, const char *violation)
{
    if (violation[0] != '\0')
        printf("seed %" PRIu64 " failed with %s: %s\n", seed, fault, violation);
    return violation[0] == '\0';
}

static bool run_liveness(uint64_t seed, bool traces, bool is_verbose)
{
    struct liveness_result result;
    liveness_run(seed, traces, &result);
    bool passed = has_passed(seed, result.fault, result.violation);
    if (passed && is_verbose)
        printf("seed %" PRIu64 ": with %s, writes paused for %" PRIu64 " ms\n", seed, result.fault,
               result.pause_us / 1000);
    return passed;
}

static bool run_recovery(uint64_t seed, bool traces, bool is_verbose)
{
    struct recovery_result result;
    recovery_run(seed, traces, &result);
    bool passed = has_passed(seed, result.script.fault, result.script.violation);
    if (passed && is_verbose)
        printf("seed %" PRIu64 ": after %s, the cluster continued %s\n", seed, result.script.fault,
               result.outcome);
    return passed;
}

static bool report(uint64_t seed, const struct scripted_result *result, bool is_verbose)
{
    bool passed = has_passed(seed, result->fault, result->violation);
    if (passed && is_verbose)
        printf("seed %" PRIu64 " passed, ending with %s\n", seed, result->fault);
    return passed;
}

static bool run_damage(uint64_t seed, bool traces, bool is_verbose)
{
    struct scripted_result result;
    damage_run(seed, traces, &result);
    return report(seed, &result, is_verbose);
}

static bool run_eviction(uint64_t seed, bool traces, bool is_verbose)
{
    struct scripted_result result;
    eviction_run(seed, traces, &result);
    return report(seed, &result, is_verbose);
}

static bool run_jobs(uint64_t seed, bool traces, bool is_verbose)
{
    struct scripted_result result;
    job_run(seed, traces, &result);
    return report(seed, &result, is_verbose);
}

static bool run_pipelines(uint64_t seed, bool traces, bool is_verbose)
{
    struct scripted_result result;
    pipeline_run(seed, traces, &result);
    return report(seed, &result, is_verbose);
}

static bool run_connections(uint64_t seed, bool traces, bool is_verbose)
{
    struct scripted_result result;
    connection_run(seed, traces, &result);
    return report(seed, &result, is_verbose);
}

static bool run_crashes(uint64_t seed, bool traces, bool is_verbose)
{
    struct scripted_result result;
    crash_run(seed, traces, &result);
    return report(seed, &result, is_verbose);
}

static bool run_expiry(uint64_t seed, bool traces, bool is_verbose)
{
    struct scripted_result result;
    expiry_run(seed, traces, &result);
    return report(seed, &result, is_verbose);
}

static bool run_busy(uint64_t seed, bool traces, bool is_verbose)
{
    struct scripted_result result;
    busy_run(seed, traces, &result);
    return report(seed, &result, is_verbose);
}

static bool run_clocks(uint64_t seed, bool traces, bool is_verbose)
{
    struct scripted_result result;
    clock_run(seed, traces, &result);
    return report(seed, &result, is_verbose);
}

static int run_seeds(const struct sim_command *command, seed_run *run, int count, char **arguments)
{
    uint64_t numbers[OPTION_COUNT] = {0};
    struct seeds seeds = {.first = 1};
    enum sim_reading reading = sim_command_read(command, count, arguments, numbers, &seeds);
    if (reading == SIM_READ && seeds.first > seeds.last)
        reading = sim_command_refuse(command, "--seeds is missing");
    if (reading != SIM_READ)
        return sim_command_status(reading);
    uint64_t failed = 0;
    for (uint64_t seed = seeds.first; seed <= seeds.last; seed++) {
        failed += !run(seed, numbers[OPTION_TRACE] != 0, numbers[OPTION_VERBOSE] != 0);
        sim_progress_count(seeds.first, seeds.last);
    }
    printf("%" PRIu64 " seeds passed, %" PRIu64 " failed\n", seeds.last - seeds.first + 1 - failed,
           failed);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

int sim_liveness(int count, char **arguments)
{
    return run_seeds(&liveness, run_liveness, count, arguments);
}

int sim_recovery(int count, char **arguments)
{
    return run_seeds(&recovery, run_recovery, count, arguments);
}

int sim_damage(int count, char **arguments)
{
    return run_seeds(&damage, run_damage, count, arguments);
}

int sim_eviction(int count, char **arguments)
{
    return run_seeds(&eviction, run_eviction, count, arguments);
}

int sim_jobs(int count, char **arguments)
{
    return run_seeds(&jobs, run_jobs, count, arguments);
}

int sim_pipelines(int count, char **arguments)
{
    return run_seeds(&pipelines, run_pipelines, count, arguments);
}

int sim_connections(int count, char **arguments)
{
    return run_seeds(&connections, run_connections, count, arguments);
}

int sim_crashes(int count, char **arguments)
{
    return run_seeds(&crashes, run_crashes, count, arguments);
}

int sim_expiry(int count, char **arguments)
{
    return run_seeds(&expiry, run_expiry, count, arguments);
}

int sim_busy(int count, char **arguments)
{
    return run_seeds(&busy, run_busy, count, arguments);
}

int sim_clocks(int count, char **arguments)
{
    return run_seeds(&clocks, run_clocks, count, arguments);
}
