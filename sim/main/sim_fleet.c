#include "sim/main/sim_fleet.h"

#include "sim/gossip/epidemic_fleet.h"
#include "sim/main/sim_command.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    OPTION_VANS,
    OPTION_DAYS,
    FLEET_OPTION_SEED,
    OPTION_FIRST_WINS,
    OPTION_NO_BASELINES,
    FLEET_OPTION_COUNT
};

static const struct option_spec fleet_options[FLEET_OPTION_COUNT] = {
    [OPTION_VANS] = SPEC_NUMBER("vans", "N", FLEET_VANS_MIN, FLEET_VANS_MAX,
                                "number of roaming peers (default 50)"),
    [OPTION_DAYS] =
        SPEC_NUMBER("days", "N", FLEET_WEEK_DAYS + 2, 10000, "number of days (default 1095)"),
    [FLEET_OPTION_SEED] = SPEC_NUMBER("seed", "S", 0, UINT64_MAX, "random seed (default 1)"),
    [OPTION_FIRST_WINS] = SPEC_FLAG("first-wins", "use a first-wins keyspace"),
    [OPTION_NO_BASELINES] = SPEC_FLAG("no-baselines", "always send whole version vectors"),
};

static const struct sim_command fleet_command = {
    .name = "epidemic fleet",
    .usage = "Usage: brusio-sim epidemic fleet [OPTION]...\n"
             "\n"
             "Simulates vans that start, write, sync and crash every day. Compares the bytes of a\n"
             "sync, a write and a cursor on the last day with those of the first week.\n",
    .notes = "Exit status: 0 success; 1 a cost has more than doubled, or a check has failed;\n"
             "2 usage error.\n",
    .options = fleet_options,
    .option_count = FLEET_OPTION_COUNT,
};

// Returns whether the cost is within its limit.
static bool print_cost(const char *name, uint64_t first, uint64_t last)
{
    bool is_within = last <= 2 * first;
    printf("%s: %" PRIu64 " bytes in the first week, %" PRIu64 " on the last day%s\n", name, first,
           last, is_within ? "" : ": more than doubled");
    return is_within;
}

int sim_fleet(int count, char **arguments)
{
    uint64_t numbers[FLEET_OPTION_COUNT] = {50, 1095, 1};
    enum sim_reading reading = sim_command_read(&fleet_command, count, arguments, numbers, NULL);
    if (reading != SIM_READ)
        return sim_command_status(reading);
    const struct fleet_setting setting = {.seed = numbers[FLEET_OPTION_SEED],
                                          .vans = (uint32_t)numbers[OPTION_VANS],
                                          .days = (uint32_t)numbers[OPTION_DAYS],
                                          .is_first_wins = numbers[OPTION_FIRST_WINS] != 0,
                                          .has_baselines = numbers[OPTION_NO_BASELINES] == 0};
    struct fleet_result result;
    epidemic_fleet_run(&setting, &result);
    if (result.violation[0] != '\0') {
        printf("failed: %s\n", result.violation);
        return 1;
    }
    printf("%" PRIu32 " origins\n", result.origins);
    bool passes = print_cost("sync", result.first_week.sync_bytes, result.last_day.sync_bytes);
    passes &= print_cost("write", result.first_week.write_bytes, result.last_day.write_bytes);
    passes &= print_cost("cursor", result.first_week.cursor_bytes, result.last_day.cursor_bytes);
    return passes ? 0 : 1;
}
