#include "sim/main/sim_epidemic.h"
#include "sim/main/sim_epidemic_run.h"

#include "core/gossip/rumor.h"
#include "sim/gossip/epidemic_table.h"
#include "sim/main/sim_command.h"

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
    [OPTION_VARIANT] = SPEC_TEXT("variant", "VARIANT", "how they tell it: one of those below"),
    [OPTION_NODES] =
        SPEC_NUMBER("nodes", "N", 2, EPIDEMIC_TABLE_NODES_MAX, "how many nodes (default 1000)"),
    [OPTION_K] = SPEC_NUMBER("k", "K", 1, RUMOR_K_MAX, "rounds in vain, as below (default 4)"),
    [OPTION_RUNS] = SPEC_NUMBER("runs", "R", 1, EPIDEMIC_TABLE_RUNS_MAX, "how often (default 100)"),
    [OPTION_SEED] = SPEC_NUMBER("seed", "S", 0, UINT64_MAX, "what all follows from (1)"),
    [OPTION_JSON] = SPEC_FLAG("json", "one JSON object; without, each value with its\n"
                                      "standard error"),
};

static bool take(void *context, unsigned option, const char *text)
{
    struct epidemic_table_setting *setting = context;
    (void)option;
    return epidemic_variant_parse(text, &setting->variant);
}

static const struct sim_command command = {
    .name = "epidemic",
    .usage = "Usage: brusio-sim epidemic table --variant VARIANT [--nodes N] [--k K] [--runs R]\n"
             "                                 [--seed S] [--json]\n"
             "       brusio-sim epidemic run --help\n"
             "\n"
             "Spreads one rumor among N nodes in synchronous rounds until nobody tells it any\n"
             "more, R times, and prints the means. Every node is the rumor core itself; Demers et\n"
             "al. (1987), Tables 1 to 3, say what to expect.\n",
    .notes =
        "VARIANT is\n"
        "\n"
        "  push-feedback-counter   who has it tells one node in each round, and stops after K\n"
        "                          rounds in vain with no useful one between them\n"
        "  push-blind-coin         who has it tells one node in each round, and stops after\n"
        "                          each by a chance of 1/K\n"
        "  pull-feedback-counter   each node asks one in each round; who has it stops after K\n"
        "                          rounds in which all that asked knew it, as above\n"
        "\n"
        "  residue   the part of the nodes that never had it\n"
        "  traffic   how often it was sent, for each node\n"
        "  t_ave     rounds until a node first had it, the mean over those who had it\n"
        "  t_last    rounds until the last of them first had it\n"
        "\n"
        "Exit status: 0 done, 2 usage.\n",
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
    bool helps = strcmp(arguments[count - 1], "--help") == 0;
    enum sim_reading reading =
        helps || strcmp(word, "table") == 0
            ? sim_command_read(&command, count - 1, arguments + 1, numbers, &setting)
            : sim_command_refuse(&command, "it is epidemic table, or epidemic run");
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
