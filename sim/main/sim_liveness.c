#include "sim/main/sim_liveness.h"

#include "sim/main/sim_command.h"
#include "sim/runs/liveness_run.h"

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
    [OPTION_VERBOSE] = SPEC_FLAG("verbose", "print each seed's fault and the pause of writes"),
    [OPTION_BREAK] = SPEC_TEXT("break", "RULE", "disable a protocol rule (mutants builds only)"),
};

static bool take(void *context, unsigned option, const char *text)
{
    struct seeds *seeds = context;
    return option == OPTION_SEEDS
               ? sim_range_parse(text, "..", UINT32_MAX, &seeds->first, &seeds->last)
               : sim_break_rule(text);
}

static const struct sim_command command = {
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

int sim_liveness(int count, char **arguments)
{
    uint64_t numbers[OPTION_COUNT] = {0};
    struct seeds seeds = {.first = 1};
    enum sim_reading reading = sim_command_read(&command, count, arguments, numbers, &seeds);
    if (reading == SIM_READ && seeds.first > seeds.last)
        reading = sim_command_refuse(&command, "--seeds is missing");
    if (reading != SIM_READ)
        return sim_command_status(reading);
    uint64_t failed = 0;
    for (uint64_t seed = seeds.first; seed <= seeds.last; seed++) {
        struct liveness_result result;
        liveness_run(seed, numbers[OPTION_TRACE] != 0, &result);
        failed += result.violation[0] != '\0';
        if (result.violation[0] != '\0')
            printf("seed %" PRIu64 " failed with %s: %s\n", seed, result.fault, result.violation);
        else if (numbers[OPTION_VERBOSE] != 0)
            printf("seed %" PRIu64 ": with %s, writes paused for %" PRIu64 " ms\n", seed,
                   result.fault, result.pause_us / 1000);
    }
    printf("%" PRIu64 " seeds passed, %" PRIu64 " failed\n", seeds.last - seeds.first + 1 - failed,
           failed);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
