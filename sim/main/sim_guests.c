#include "sim/main/sim_guests.h"

#include "base/check.h"
#include "sim/gossip/device_run.h"
#include "sim/gossip/guest_crowd.h"
#include "sim/gossip/guest_run.h"
#include "sim/main/sim_command.h"
#include "sim/main/sim_progress.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    JOBS_MAX = 64,
    STATUS_REPORTED = 3 // a seed's process has printed its failure; sanitizers exit with 1
};
enum {
    OPTION_SEEDS,
    OPTION_JOBS,
    OPTION_VERBOSE,
    OPTION_TRACE,
    OPTION_BREAK,
    OPTION_CROWD,
    OPTION_DEVICES,
    GUESTS_OPTION_COUNT
};

static const struct option_spec specs[GUESTS_OPTION_COUNT] = {
    [OPTION_SEEDS] = SPEC_TEXT("seeds", "A..B", "inclusive range of seeds, or a single seed"),
    [OPTION_JOBS] = SPEC_NUMBER("jobs", "J", 1, JOBS_MAX, "seeds to run in parallel (default 1)"),
    [OPTION_VERBOSE] = SPEC_FLAG("verbose", "print one line per seed"),
    [OPTION_TRACE] = SPEC_FLAG("trace", "print every action; the trace is deterministic"),
    [OPTION_BREAK] = SPEC_TEXT("break", "RULE", "disable a protocol rule (mutants builds only)"),
    [OPTION_CROWD] = SPEC_NUMBER("crowd", "N", 2, GUEST_CROWD_MAX,
                                 "instead, measure the delay and traffic of N guests"),
    [OPTION_DEVICES] = SPEC_FLAG("devices", "instead, run devices with keyspaces"),
};

struct seeds {
    uint64_t first;
    uint64_t last;
};

static bool take_text(void *context, unsigned option, const char *text)
{
    struct seeds *seeds = context;
    return option == OPTION_SEEDS
               ? sim_range_parse(text, "..", UINT64_MAX / 2, &seeds->first, &seeds->last)
               : sim_break_rule(text);
}

static const struct sim_command guests_command = {
    .name = "guests",
    .usage =
        "Usage: brusio-sim guests --seeds A..B [--jobs J] [--verbose] [--trace] [--crowd N]\n"
        "                         [--devices]\n"
        "\n"
        "Runs one or three members, five honest guests and a faulty one in virtual time, with\n"
        "partitions, crashes, restored disks, bans and a short retention. The faulty guest forges\n"
        "dots, authors, contexts and claims, relays what it must not, exceeds quotas and asks\n"
        "for private channels. Members must never lose a note, and no guest may receive private\n"
        "data. After the faulty guest is revoked, all other nodes must converge. Finally the\n"
        "cluster is restored from a backup or a snapshot, and the guests must recover its notes.\n",
    .notes = "Exit status: 0 all seeds passed; 1 a seed failed; 2 usage error.\n",
    .options = specs,
    .option_count = GUESTS_OPTION_COUNT,
    .take = take_text,
};

static void print_failure(uint64_t seed, const uint64_t *numbers, const char *reason)
{
    printf("seed %" PRIu64 " failed: %s\n", seed, reason);
    printf("reproduce it: brusio-sim guests%s --seeds %" PRIu64,
           numbers[OPTION_DEVICES] != 0 ? " --devices" : "", seed);
    sim_print_broken_rule();
    printf(" --trace\n");
}

static void print_phase(const char *name, const struct guest_crowd_phase *phase)
{
    printf("%s the members: equal after %" PRIu64 " ms; an idle guest uses %" PRIu64
           " kB a day (the busiest: %" PRIu64 ")\n",
           name, phase->spread_ms, phase->idle_bytes_mean / 1000, phase->idle_bytes_max / 1000);
}

static int run_crowd(uint64_t seed, uint32_t guests)
{
    struct guest_crowd_result result;
    bool passes = guest_crowd_run(seed, guests, &result);
    print_phase("with", &result.online);
    print_phase("without", &result.offline);
    return passes ? 0 : STATUS_REPORTED;
}

// Each seed runs in its own process, so that a failed assertion names its seed.
static pid_t start_seed(uint64_t seed, const uint64_t *numbers)
{
    struct guest_run_result result;
    fflush(stdout);
    pid_t pid = fork();
    CHECK(pid >= 0);
    if (pid > 0)
        return pid;
    if (numbers[OPTION_CROWD] != 0)
        exit(run_crowd(seed, (uint32_t)numbers[OPTION_CROWD]));
    (numbers[OPTION_DEVICES] != 0 ? device_run : guest_run)(seed, numbers[OPTION_TRACE] != 0,
                                                            &result);
    if (numbers[OPTION_VERBOSE] != 0)
        printf("seed %" PRIu64 ": %" PRIu64 " writes, %" PRIu64 " forgeries, %" PRIu64 " events\n",
               seed, result.writes, result.forgeries, result.events);
    if (result.violation[0] != '\0')
        print_failure(seed, numbers, result.violation);
    exit(result.violation[0] != '\0' ? STATUS_REPORTED : 0);
}

static bool await_seed(uint64_t seed, const uint64_t *numbers, pid_t pid)
{
    int status = 0;
    CHECK(waitpid(pid, &status, 0) == pid);
    if (!WIFEXITED(status))
        print_failure(seed, numbers, "the run was killed by a signal");
    else if (WEXITSTATUS(status) != 0 && WEXITSTATUS(status) != STATUS_REPORTED)
        print_failure(seed, numbers, "the run crashed; see the report above");
    return WIFEXITED(status) && WEXITSTATUS(status) == 0;
}

int sim_guests(int count, char **arguments)
{
    struct seeds seeds = {.first = 1};
    uint64_t numbers[GUESTS_OPTION_COUNT] = {[OPTION_JOBS] = 1};
    pid_t pids[JOBS_MAX] = {0};
    uint64_t failed = 0;
    enum sim_reading reading = sim_command_read(&guests_command, count, arguments, numbers, &seeds);
    if (reading == SIM_READ && seeds.last < seeds.first)
        reading = sim_command_refuse(&guests_command, "--seeds is missing");
    if (reading != SIM_READ)
        return sim_command_status(reading);
    uint64_t jobs = numbers[OPTION_JOBS];
    CHECK(jobs > 0);
    uint64_t total = seeds.last - seeds.first + 1;
    for (uint64_t i = 0; i < total + jobs; i++) {
        if (i >= jobs) {
            failed += !await_seed(seeds.first + i - jobs, numbers, pids[i % jobs]);
            sim_progress_count(seeds.first, seeds.last);
        }
        if (i < total)
            pids[i % jobs] = start_seed(seeds.first + i, numbers);
    }
    if (failed > 0)
        printf("%" PRIu64 " of %" PRIu64 " seeds failed\n", failed, total);
    else
        printf("%" PRIu64 " seeds passed\n", total);
    return failed > 0 ? 1 : 0;
}
