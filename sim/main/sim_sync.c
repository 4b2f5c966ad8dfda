#include "sim/main/sim_sync.h"

#include "sim/runs/sync_run.h"
#include "sim/main/sim_command.h"

#include <inttypes.h>
#include <stdio.h>

enum { OPTION_RECORDS, OPTION_CHANGED, OPTION_SEED, OPTION_NO_JOURNAL, OPTION_COUNT };

static const struct option_spec options[OPTION_COUNT] = {
    [OPTION_RECORDS] = SPEC_NUMBER("records", "N", 1, SYNC_RUN_RECORDS_MAX,
                                   "records on both nodes (default 1000000)"),
    [OPTION_CHANGED] = SPEC_NUMBER("changed", "D", 1, SYNC_RUN_RECORDS_MAX,
                                   "records changed during the outage (default 1000)"),
    [OPTION_SEED] = SPEC_NUMBER("seed", "S", 1, SYNC_RUN_RECORDS_MAX, "random seed (default 1)"),
    [OPTION_NO_JOURNAL] = SPEC_FLAG("no-journal", "restart the other node before the catch-up"),
};

static const struct sim_command command = {
    .name = "sync",
    .usage = "Usage: brusio-sim sync [--records N] [--changed D] [--seed S] [--no-journal]\n"
             "\n"
             "Two nodes hold N records of 100 bytes. One node is down while D records change, and\n"
             "then catches up. Prints the cost as one line of JSON: control bytes per changed\n"
             "record, which exclude the records themselves, and round trips per\n"
             "range of keys.\n",
    .notes = "Exit status: 0 the node caught up; 1 it did not; 2 usage error.\n",
    .options = options,
    .option_count = OPTION_COUNT,
};

int sim_sync(int count, char **arguments)
{
    uint64_t numbers[OPTION_COUNT] = {1000000, 1000, 1};
    enum sim_reading reading = sim_command_read(&command, count, arguments, numbers, NULL);
    if (reading == SIM_READ && numbers[OPTION_CHANGED] > numbers[OPTION_RECORDS])
        reading = sim_command_refuse(&command, "--changed must not exceed --records");
    if (reading != SIM_READ)
        return sim_command_status(reading);
    struct sync_run_setting setting = {.seed = numbers[OPTION_SEED],
                                       .records = (uint32_t)numbers[OPTION_RECORDS],
                                       .changed = (uint32_t)numbers[OPTION_CHANGED],
                                       .lacks_journal = numbers[OPTION_NO_JOURNAL] != 0};
    struct sync_run_result result;
    sync_run(&setting, &result);
    double changed = setting.changed;
    double sessions = result.sessions > 0 ? (double)result.sessions : 1;
    printf("{\"whole\":%s,\"records\":%" PRIu32 ",\"changed\":%" PRIu32 ",\"sent\":%" PRIu64
           ",\"control_bytes\":%" PRIu64 ",\"record_bytes\":%" PRIu64
           ",\"control_bytes_per_change\":%.1f,\"batches\":%" PRIu64
           ",\"round_trips_per_batch\":%.2f,\"requests\":%" PRIu64 "}\n",
           result.whole ? "true" : "false", setting.records, setting.changed, result.records_sent,
           result.control_bytes, result.record_bytes, (double)result.control_bytes / changed,
           result.sessions, (double)result.round_trips / sessions, result.round_trips);
    return result.whole ? 0 : 1;
}
