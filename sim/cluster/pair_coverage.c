#include "sim/cluster/pair_coverage.h"

static bool is_on(const struct choices *choices, uint64_t faults, unsigned feature)
{
    return feature < CHOICE_COUNT ? choices->of[feature] != 0
                                  : (faults & FAULT_KIND_BIT(feature - CHOICE_COUNT)) != 0;
}

void pair_coverage_add(struct pair_coverage *coverage, const struct choices *choices,
                       uint64_t faults)
{
    for (unsigned first = 0; first < FEATURE_COUNT; first++)
        for (unsigned second = first + 1; second < FEATURE_COUNT; second++)
            coverage->has_met[first][second] |=
                is_on(choices, faults, first) && is_on(choices, faults, second);
}

// Pins the choice without which the feature does not occur.
static void require(struct choices *choices, unsigned feature)
{
    if (feature < CHOICE_COUNT) {
        choices_pin(choices, (enum choice)feature, 1);
        return;
    }
    choices_pin(choices, CHOICE_RANDOM_FAULTS, 1);
    for (const struct chosen_fault *row = chosen_faults; row->choice != CHOICE_COUNT; row++)
        if (row->kind == feature - CHOICE_COUNT)
            choices_pin(choices, row->choice, 1);
}

static const char *name_of(unsigned feature)
{
    return feature < CHOICE_COUNT ? choice_name((enum choice)feature)
                                  : fault_name((enum fault_kind)(feature - CHOICE_COUNT));
}

unsigned pair_coverage_print(const struct pair_coverage *coverage, bool lists_missing, FILE *out)
{
    unsigned met = 0;
    unsigned missing = 0;
    for (unsigned first = 0; first < FEATURE_COUNT; first++) {
        for (unsigned second = first + 1; second < FEATURE_COUNT; second++) {
            struct choices needed = {0};
            enum choice conflict[2];
            require(&needed, first);
            require(&needed, second);
            met += coverage->has_met[first][second];
            if (coverage->has_met[first][second] || choices_find_conflict(&needed, conflict))
                continue;
            missing++;
            if (lists_missing)
                fprintf(out, "not covered: pair: %s, %s\n", name_of(first), name_of(second));
        }
    }
    fprintf(out, "pairs: %u of %u legal pairs of settings, workloads and faults have met\n", met,
            met + missing);
    return missing;
}
