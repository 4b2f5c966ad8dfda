#include "sim/gossip/epidemic_table.h"
#include "testing.h"

#include <math.h>
#include <stdio.h>

enum { NODES = 1000, SEED = 1 };

#define WITHIN 0.05    // of the printed value
#define ERRORS_MAX 3   // standard errors of our own mean, beside it
#define ROUNDS_MAX 1.0 // by which t_last may differ
#define EQUATION_PART 0.03

// Demers et al. (1987), Tables 1 to 3, for 1000 sites.
struct printed {
    uint32_t k;
    uint32_t runs;
    double residue;
    double traffic;
    double t_last;
};

static bool near(double value, double wanted, double part, double error)
{
    return fabs(value - wanted) <= part * wanted + error;
}

static void run(enum epidemic_variant variant, const struct printed *row,
                struct epidemic_table_result *out)
{
    const struct epidemic_table_setting setting = {
        .variant = variant, .nodes = NODES, .k = row->k, .runs = row->runs, .seed = SEED};
    epidemic_table_run(&setting, out);
    printf("%s k %u: residue %.7f (printed %g), traffic %.3f (%g), t_ave %.2f, t_last %.2f (%g)\n",
           epidemic_variant_name(variant), row->k, out->residue.mean, row->residue,
           out->traffic.mean, row->traffic, out->t_ave_rounds.mean, out->t_last_rounds.mean,
           row->t_last);
}

// Our mean's standard error; at least what is due to counting so few as the paper expects.
static double error_of(const struct epidemic_measure *residue, const struct printed *row)
{
    double counted = sqrt(row->residue / ((double)NODES * row->runs));
    return fmax(epidemic_measure_error(residue, row->runs), counted);
}

static void assert_residue_and_traffic(const struct epidemic_table_result *result,
                                       const struct printed *row)
{
    assert_true(near(result->residue.mean, row->residue, WITHIN,
                     ERRORS_MAX * error_of(&result->residue, row)));
    assert_true(near(result->traffic.mean, row->traffic, WITHIN, 0));
}

TEST(test_epidemic_table__agrees_with_table_1)
{
    static const struct printed rows[] = {
        {.k = 1, .runs = 100, .residue = 0.18, .traffic = 1.7, .t_last = 16.8},
        {.k = 2, .runs = 100, .residue = 0.037, .traffic = 3.3, .t_last = 16.9},
        {.k = 3, .runs = 100, .residue = 0.011, .traffic = 4.5, .t_last = 17.4},
        {.k = 4, .runs = 100, .residue = 0.0036, .traffic = 5.6, .t_last = 17.5},
        {.k = 5, .runs = 100, .residue = 0.0012, .traffic = 6.7, .t_last = 17.7},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct epidemic_table_result result;
        run(EPIDEMIC_PUSH_FEEDBACK_COUNTER, &rows[i], &result);
        assert_residue_and_traffic(&result, &rows[i]);
        assert_true(near(result.t_last_rounds.mean, rows[i].t_last, 0, ROUNDS_MAX));
    }
}

// How many a blind rumor misses does not depend on when it is told, only on how often: each node
// that has it tells it k times on average, to anybody, so that s = exp(-k (1 - s)).
static double blind_residue(double k)
{
    double s = 0;
    for (unsigned i = 0; i < 200; i++)
        s = exp(-k * (1 - s));
    return s;
}

// The printed residues for k = 4 and 5 are 6 and 15 percent above that equation, and so above ours.
// Single runs of ours differ from their mean by several times as much, so those two are judged by
// that, and by the equation.
TEST(test_epidemic_table__agrees_with_table_2)
{
    static const struct printed rows[] = {
        {.k = 1, .runs = 100, .residue = 0.96, .traffic = 0.04, .t_last = 38},
        {.k = 2, .runs = 100, .residue = 0.20, .traffic = 1.6, .t_last = 33},
        {.k = 3, .runs = 100, .residue = 0.060, .traffic = 2.8, .t_last = 32},
        {.k = 4, .runs = 100, .residue = 0.021, .traffic = 3.9, .t_last = 32},
        {.k = 5, .runs = 100, .residue = 0.008, .traffic = 4.9, .t_last = 32},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct epidemic_table_result result;
        run(EPIDEMIC_PUSH_BLIND_COIN, &rows[i], &result);
        double error = error_of(&result.residue, &rows[i]);
        if (rows[i].k >= 4)
            assert_true(near(result.residue.mean, rows[i].residue, 0, result.residue.deviation));
        else
            assert_true(near(result.residue.mean, rows[i].residue, WITHIN, ERRORS_MAX * error));
        if (rows[i].k >= 2)
            assert_true(near(result.residue.mean, blind_residue(rows[i].k), EQUATION_PART,
                             ERRORS_MAX * error));
        assert_true(near(result.traffic.mean, rows[i].traffic, WITHIN,
                         ERRORS_MAX * epidemic_measure_error(&result.traffic, rows[i].runs)));
    }
}

TEST(test_epidemic_table__agrees_with_table_3)
{
    static const struct printed rows[] = {
        {.k = 1, .runs = 100, .residue = 0.031, .traffic = 2.7, .t_last = 17.6},
        {.k = 2, .runs = 100, .residue = 5.8e-4, .traffic = 4.5, .t_last = 15.4},
        {.k = 3, .runs = 1000, .residue = 4.0e-6, .traffic = 6.1, .t_last = 14.0},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct epidemic_table_result result;
        run(EPIDEMIC_PULL_FEEDBACK_COUNTER, &rows[i], &result);
        assert_residue_and_traffic(&result, &rows[i]);
        assert_true(near(result.t_last_rounds.mean, rows[i].t_last, 0, ROUNDS_MAX));
    }
}

// Between two, each course can be told by hand: who has it tells the other, and then both tell each
// other in vain, k times; by coin with k = 1, each tells it once.
TEST(test_epidemic_table__two_nodes_leave_nothing_to_chance)
{
    static const struct {
        enum epidemic_variant variant;
        uint32_t k;
        double traffic;
    } cases[] = {
        {EPIDEMIC_PUSH_FEEDBACK_COUNTER, 1, 1.5}, {EPIDEMIC_PUSH_FEEDBACK_COUNTER, 3, 3.5},
        {EPIDEMIC_PUSH_BLIND_COIN, 1, 1},         {EPIDEMIC_PULL_FEEDBACK_COUNTER, 1, 1.5},
        {EPIDEMIC_PULL_FEEDBACK_COUNTER, 3, 3.5},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct epidemic_table_setting setting = {
            .variant = cases[i].variant, .nodes = 2, .k = cases[i].k, .runs = 3, .seed = SEED};
        struct epidemic_table_result result;
        epidemic_table_run(&setting, &result);
        assert_true(result.residue.mean == 0 && result.traffic.mean == cases[i].traffic);
        assert_true(result.t_ave_rounds.mean == 0.5 && result.t_last_rounds.mean == 1);
        assert_true(result.traffic.deviation == 0);
    }
}

TEST(test_epidemic_table__is_repeatable)
{
    struct epidemic_table_setting setting = {
        .variant = EPIDEMIC_PUSH_BLIND_COIN, .nodes = 200, .k = 3, .runs = 5, .seed = SEED};
    struct epidemic_table_result results[3];
    epidemic_table_run(&setting, &results[0]);
    epidemic_table_run(&setting, &results[1]);
    setting.seed++;
    epidemic_table_run(&setting, &results[2]);
    assert_true(results[0].traffic.mean == results[1].traffic.mean);
    assert_true(results[0].t_ave_rounds.mean == results[1].t_ave_rounds.mean);
    assert_false(results[0].t_ave_rounds.mean == results[2].t_ave_rounds.mean);
}

TEST(test_epidemic_table__knows_its_variants_by_name)
{
    enum epidemic_variant found;
    for (unsigned i = 0; i < EPIDEMIC_VARIANT_COUNT; i++) {
        assert_true(
            epidemic_variant_parse(epidemic_variant_name((enum epidemic_variant)i), &found));
        assert_int_equal(found, i);
    }
    assert_false(epidemic_variant_parse("push", &found));
    assert_false(epidemic_variant_parse("", &found));
}
