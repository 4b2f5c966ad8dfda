#include "front/entry/input_budget.h"
#include "testing.h"

enum { STEP = 1000, MEDIUM = STEP / 3, LARGE = 4 * STEP, CLAIMS = 8, SECOND_US = 1000 * 1000 };

static struct input_budget budget;
static struct input_claim claims[CLAIMS];

static int start(void **state)
{
    (void)state;
    input_budget_init(&budget, (struct input_limits){STEP, STEP, MEDIUM});
    for (unsigned i = 0; i < CLAIMS; i++) {
        claims[i] = (struct input_claim){0};
        list_init(&claims[i].link);
    }
    return 0;
}

static void resume(struct input_claim *claim)
{
    assert_int_equal(claim->reserved_bytes, claim->needed_bytes);
}

// The client must be admitted. It sends a large request up to `arrived`.
static void upload(unsigned client, size_t arrived)
{
    assert_true(input_budget_request(&budget, &claims[client], LARGE));
    input_budget_count(&budget, &claims[client], arrived, true);
    input_budget_run(&budget, resume);
}

TEST_WITH(test_input_budget__only_the_bytes_that_have_arrived_count, start, NULL)
{
    for (unsigned i = 0; i < CLAIMS; i++)
        upload(i, 10);
    assert_int_equal(budget.bytes, 10 * CLAIMS);
}

TEST_WITH(test_input_budget__slow_senders_wait_only_for_each_other, start, NULL)
{
    upload(0, STEP);
    upload(1, STEP);
    budget.now_us += SECOND_US;
    upload(0, 2 * STEP);
    assert_false(input_budget_request(&budget, &claims[1], LARGE));
    upload(2, STEP);
    upload(2, LARGE);
    input_budget_release(&budget, &claims[0]);
    input_budget_run(&budget, resume);
    assert_false(input_claim_is_waiting(&claims[1]));
}

TEST_WITH(test_input_budget__a_sender_that_becomes_slow_leaves_the_fast_lane, start, NULL)
{
    upload(0, LARGE - 1);
    assert_false(input_budget_request(&budget, &claims[1], LARGE));
    budget.now_us += SECOND_US;
    input_budget_run(&budget, resume);
    assert_false(input_claim_is_waiting(&claims[1]));
}

TEST_WITH(test_input_budget__the_time_in_a_queue_does_not_make_a_sender_slow, start, NULL)
{
    upload(0, 10);
    assert_true(input_budget_request(&budget, &claims[1], LARGE));
    assert_false(input_budget_request(&budget, &claims[0], LARGE));
    budget.now_us += SECOND_US;
    assert_int_equal(input_budget_delay_us(&budget, INPUT_FAST), SECOND_US);
    input_budget_release(&budget, &claims[1]);
    input_budget_run(&budget, resume);
    assert_int_equal(claims[0].reserved_bytes, LARGE);
    assert_int_equal(claims[0].idle_us, 0);
}
