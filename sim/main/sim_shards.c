#include "sim/main/sim_shards.h"

#include "sim/main/sim_command.h"
#include "sim/runs/shard_run.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { OPTION_NODES, SHARDS_OPTION_SEED, SHARDS_OPTION_COUNT };

static const struct option_spec shards_options[SHARDS_OPTION_COUNT] = {
    [OPTION_NODES] = SPEC_NUMBER("nodes", "N", 3, NODES_MAX, "size of the cluster (default 64)"),
    [SHARDS_OPTION_SEED] = SPEC_NUMBER("seed", "S", 1, UINT32_MAX, "random seed (default 1)"),
};

static const struct sim_command shards_command = {
    .name = "shards",
    .usage = "Usage: brusio-sim shards [--nodes N] [--seed S]\n"
             "\n"
             "Each node of a sharded cluster with three copies takes writes from 32 clients, and\n"
             "then one node crashes. Prints one line of JSON: the packets and fsyncs per write,\n"
             "the cluster maps that the crash causes, and the shards that it pauses.\n",
    .notes = "Exit status: 0 all writes succeeded; 1 the run failed; 2 usage error.\n",
    .options = shards_options,
    .option_count = SHARDS_OPTION_COUNT,
};

int sim_shards(int count, char **arguments)
{
    uint64_t numbers[SHARDS_OPTION_COUNT] = {[OPTION_NODES] = NODES_MAX, [SHARDS_OPTION_SEED] = 1};
    enum sim_reading reading = sim_command_read(&shards_command, count, arguments, numbers, NULL);
    if (reading != SIM_READ)
        return sim_command_status(reading);
    struct shard_result result;
    shard_run(numbers[SHARDS_OPTION_SEED], (unsigned)numbers[OPTION_NODES], &result);
    if (result.violation[0] != '\0') {
        fprintf(stderr, "brusio-sim: %s\n", result.violation);
        return EXIT_FAILURE;
    }
    printf("{\"nodes\":%" PRIu64 ",\"shards\":%u,\"packets\":%.3f,\"fsyncs\":%.3f,\"maps\":%" PRIu64
           ",\"paused_shards\":%u}\n",
           numbers[OPTION_NODES], result.shards, (double)result.packets / (double)result.writes,
           (double)result.syncs / (double)result.writes, result.maps, result.paused_shards);
    return EXIT_SUCCESS;
}
