#include "sim/main/sim_epidemic.h"
#include "sim/main/sim_epidemic_run.h"

#include "core/gossip/rumor.h"
#include "sim/gossip/epidemic_table.h"
#include "sim/main/sim_command.h"
#include "sim/main/sim_fleet.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum {
    OPTION_VARIANT,
    OPTION_NODES,
    OPTION_K,
    OPTION_RUNS,
    OPTION_SEED,
    OPTION_JSON,
    OPTION_COUNT
};

static const struct option_spec options[OPTION_COUNT] = {
    [OPTION_VARIANT] = SPEC_TEXT("variant", "VARIANT", "how the rumor spreads; see below"),
    [OPTION_NODES] =
        SPEC_NUMBER("nodes", "N", 2, EPIDEMIC_TABLE_NODES_MAX, "number of nodes (default 1000)"),
    [OPTION_K] =
        SPEC_NUMBER("k", "K", 1, RUMOR_K_MAX, "the parameter K of the variant (default 4)"),
    [OPTION_RUNS] =
        SPEC_NUMBER("runs", "R", 1, EPIDEMIC_TABLE_RUNS_MAX, "number of runs (default 100)"),
    [OPTION_SEED] = SPEC_NUMBER("seed", "S", 0, UINT64_MAX, "random seed (default 1)"),
    [OPTION_JSON] = SPEC_FLAG("json", "print one JSON object instead of values with\n"
                                      "standard errors"),
};

static bool take(void *context, unsigned option, const char *text)
{
    struct epidemic_table_setting *setting = context;
    (void)option;
    return epidemic_variant_parse(text, &setting->variant);
}

static const struct sim_command command = {
    .name = "epidemic",
    .usage =
        "Usage: brusio-sim epidemic table --variant VARIANT [--nodes N] [--k K] [--runs R]\n"
        "                                 [--seed S] [--json]\n"
        "       brusio-sim epidemic run --help\n"
        "       brusio-sim epidemic fleet --help\n"
        "\n"
        "Spreads one rumor among N nodes in synchronous rounds until no node sends it any\n"
        "more. Repeats this R times and prints the means. Each node runs the real rumor core.\n"
        "Tables 1 to 3 of Demers et al. (1987) give the expected values.\n",
    .notes = "VARIANT is one of:\n"
             "\n"
             "  push-feedback-counter   an infected node pushes to one node per round, and stops\n"
             "                          after K consecutive unnecessary pushes\n"
             "  push-blind-coin         an infected node pushes to one node per round, and then\n"
             "                          stops with probability 1/K\n"
             "  pull-feedback-counter   each node pulls from one node per round; an infected node\n"
             "                          stops after K consecutive rounds of unnecessary pulls\n"
             "\n"
             "  residue   the fraction of nodes that never received the rumor\n"
             "  traffic   messages sent per node\n"
             "  t_ave     the mean number of rounds until a node received the rumor\n"
             "  t_last    the number of rounds until the last node received it\n"
             "\n"
             "Exit status: 0 success; 2 usage error.\n",
    .options = options,
    .option_count = OPTION_COUNT,
    .take = take,
};

static void print_json(const struct epidemic_table_setting *setting,
                       const struct epidemic_table_result *result)
{
    printf("{\"variant\":\"%s\",\"nodes\":%" PRIu32 ",\"k\":%" PRIu32 ",\"runs\":%" PRIu32
           ",\"residue\":%.9f,\"traffic\":%.4f,\"t_ave\":%.3f,\"t_last\":%.3f}\n",
           epidemic_variant_name(setting->variant), setting->nodes, setting->k, setting->runs,
           result->residue.mean, result->traffic.mean, result->t_ave_rounds.mean,
           result->t_last_rounds.mean);
}

static void print_measure(const char *name, const struct epidemic_measure *measure, uint32_t runs)
{
    printf("  %-8s %.7f +- %.7f\n", name, measure->mean, epidemic_measure_error(measure, runs));
}

static void print_text(const struct epidemic_table_setting *setting,
                       const struct epidemic_table_result *result)
{
    printf("%s, %" PRIu32 " nodes, k %" PRIu32 ", %" PRIu32 " runs\n",
           epidemic_variant_name(setting->variant), setting->nodes, setting->k, setting->runs);
    print_measure("residue", &result->residue, setting->runs);
    print_measure("traffic", &result->traffic, setting->runs);
    print_measure("t_ave", &result->t_ave_rounds, setting->runs);
    print_measure("t_last", &result->t_last_rounds, setting->runs);
}

int sim_epidemic(int count, char **arguments)
{
    struct epidemic_table_setting setting = {.variant = EPIDEMIC_VARIANT_COUNT};
    uint64_t numbers[OPTION_COUNT] = {0, 1000, RUMOR_K_DEFAULT, 100, 1, 0};
    const char *word = count >= 2 ? arguments[1] : "";
    if (strcmp(word, "run") == 0)
        return sim_epidemic_run(count - 1, arguments + 1);
    if (strcmp(word, "fleet") == 0)
        return sim_fleet(count - 1, arguments + 1);
    bool helps = strcmp(arguments[count - 1], "--help") == 0;
    enum sim_reading reading =
        helps || strcmp(word, "table") == 0
            ? sim_command_read(&command, count - 1, arguments + 1, numbers, &setting)
            : sim_command_refuse(&command,
                                 "expected 'epidemic table', 'epidemic run' or 'epidemic fleet'");
    if (reading == SIM_READ && setting.variant == EPIDEMIC_VARIANT_COUNT)
        reading = sim_command_refuse(&command, "--variant is missing");
    if (reading != SIM_READ)
        return sim_command_status(reading);
    setting.nodes = (uint32_t)numbers[OPTION_NODES];
    setting.k = (uint32_t)numbers[OPTION_K];
    setting.runs = (uint32_t)numbers[OPTION_RUNS];
    setting.seed = numbers[OPTION_SEED];
    struct epidemic_table_result result;
    epidemic_table_run(&setting, &result);
    if (numbers[OPTION_JSON] != 0)
        print_json(&setting, &result);
    else
        print_text(&setting, &result);
    return 0;
}
