// What a peer shows of a key is judged: each thing that it may not show is found out.

#include "epidemic_sample.h"
#include "sim/check/epidemic_sight.h"
#include "testing.h"

#include <string.h>

static const struct dot nothing = {0, 0};
static const struct dot put = {7, 1};
static const struct dot beside = {8, 2};
static const struct dot over = {7, 3}; // covers `put`

// A peer that knows sets, and shows a list.
struct scene {
    struct epidemic_oracle oracle;
    struct knowledge known;
    struct knowledge strays;
    struct knowledge stable;
    struct epidemic_marks marks;
    struct epidemic_sight sight;
    char text[EPIDEMIC_SIGHT_TEXT_BYTES];
};

static struct scene scene;

static int set_up(void **state)
{
    (void)state;
    memset(&scene, 0, sizeof scene);
    epidemic_oracle_init(&scene.oracle, 1);
    (void)epidemic_sample_add(&scene.oracle, put, "put", nothing);
    (void)epidemic_sample_add(&scene.oracle, beside, "beside", nothing);
    (void)epidemic_sample_add(&scene.oracle, over, "over", put);
    scene.sight.known = &scene.known;
    scene.sight.strays = &scene.strays;
    scene.sight.stable = &scene.stable;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    epidemic_oracle_release(&scene.oracle);
    knowledge_release(&scene.known);
    knowledge_release(&scene.strays);
    knowledge_release(&scene.stable);
    epidemic_marks_release(&scene.marks);
    return 0;
}

static struct epidemic_shown *show(struct dot dot)
{
    const struct oracle_operation *operation = epidemic_oracle_find(&scene.oracle, dot);
    struct epidemic_shown *shown = &scene.sight.list[scene.sight.count++];
    *shown = (struct epidemic_shown){.dot = dot,
                                     .id = operation->id,
                                     .stamp = operation->stamp,
                                     .value_hash = operation->value_hash,
                                     .is_stable = knowledge_has(&scene.stable, dot)};
    return shown;
}

static const char *judge_with(enum epidemic_rigor rigor)
{
    return epidemic_sight_judge(&scene.oracle, &scene.sight, rigor, &scene.marks, scene.text);
}

static void assert_wrong(const char *what)
{
    const char *wrong = judge_with(EPIDEMIC_RIGOR_FULL);
    assert_non_null(wrong);
    assert_non_null(strstr(wrong, what));
}

static void assert_right(void)
{
    assert_null(judge_with(EPIDEMIC_RIGOR_FULL));
}

TEST_WITH(test_epidemic_sight__takes_what_nothing_known_covers, set_up, tear_down)
{
    assert_right();
    epidemic_sample_know(&scene.known, put);
    epidemic_sample_know(&scene.known, beside);
    (void)show(beside);
    (void)show(put);
    assert_right();
}

TEST_WITH(test_epidemic_sight__minds_what_nobody_wrote_so, set_up, tear_down)
{
    epidemic_sample_know(&scene.known, put);
    struct epidemic_shown *shown = show(put);
    shown->value_hash++;
    assert_wrong("differs from what was written");
    shown->value_hash--;
    shown->stamp.counter++;
    assert_wrong("differs from what was written");
    shown->stamp.counter--;
    shown->id.bytes[0] ^= 1;
    assert_wrong("differs from what was written");
    shown->id.bytes[0] ^= 1;
    assert_right();
    shown->dot.sequence = 99;
    assert_wrong("never written");
}

TEST_WITH(test_epidemic_sight__minds_what_is_not_known, set_up, tear_down)
{
    (void)show(put);
    assert_wrong("missing from the version vector");
}

TEST_WITH(test_epidemic_sight__minds_a_wrong_mark_of_stability, set_up, tear_down)
{
    epidemic_sample_know(&scene.known, put);
    show(put)->is_stable = true;
    assert_wrong("stable flag");
}

TEST_WITH(test_epidemic_sight__minds_the_order, set_up, tear_down)
{
    epidemic_sample_know(&scene.known, put);
    epidemic_sample_know(&scene.known, beside);
    (void)show(put);
    (void)show(beside);
    assert_wrong("wrong order");
}

TEST_WITH(test_epidemic_sight__minds_what_a_known_operation_covers, set_up, tear_down)
{
    epidemic_sample_know(&scene.known, put);
    epidemic_sample_know(&scene.known, over);
    (void)show(over);
    (void)show(put);
    assert_wrong("supersedes it");
}

TEST_WITH(test_epidemic_sight__minds_what_a_stray_header_covers, set_up, tear_down)
{
    epidemic_sample_know(&scene.known, put);
    (void)show(put);
    assert_right();
    epidemic_sample_know(&scene.strays, over);
    assert_wrong("supersedes it");
}

TEST_WITH(test_epidemic_sight__minds_what_is_missing, set_up, tear_down)
{
    epidemic_sample_know(&scene.known, put);
    assert_wrong("but not visible");
    assert_null(judge_with(EPIDEMIC_RIGOR_WRITTEN));
}

TEST_WITH(test_epidemic_sight__takes_what_was_dropped_under_the_horizon, set_up, tear_down)
{
    epidemic_sample_know(&scene.known, put);
    epidemic_sample_know(&scene.oracle.horizon, put);
    assert_right();
    // What nobody ever replaced may not be dropped.
    epidemic_sample_know(&scene.known, beside);
    epidemic_sample_know(&scene.oracle.horizon, beside);
    assert_wrong("but not visible");
}

TEST_WITH(test_epidemic_sight__minds_what_comes_back, set_up, tear_down)
{
    epidemic_sample_know(&scene.known, put);
    epidemic_sample_know(&scene.strays, over);
    assert_right();
    // The header that covered it is gone, and it is shown again.
    knowledge_clear(&scene.strays);
    (void)show(put);
    assert_wrong("reappeared");
}

TEST_WITH(test_epidemic_sight__forgets_marks_with_a_copy_of_older_ones, set_up, tear_down)
{
    struct epidemic_marks before = {0};
    epidemic_marks_copy(&before, &scene.marks);
    epidemic_marks_set(&scene.marks, 130);
    assert_true(epidemic_marks_have(&scene.marks, 130));
    assert_false(epidemic_marks_have(&scene.marks, 129));
    assert_false(epidemic_marks_have(&scene.marks, 1000));
    epidemic_marks_copy(&scene.marks, &before);
    assert_false(epidemic_marks_have(&scene.marks, 130));
    epidemic_marks_release(&before);
}

static const char *judge_stable(const struct epidemic_shown *shown)
{
    return epidemic_sight_judge_stable(&scene.oracle, &scene.sight, shown, &scene.marks,
                                       scene.text);
}

TEST_WITH(test_epidemic_sight__minds_what_is_shown_as_stable, set_up, tear_down)
{
    struct epidemic_shown first = *show(put);
    struct epidemic_shown second = *show(over);
    assert_non_null(strstr(judge_stable(&first), "is not"));
    epidemic_sample_know(&scene.stable, put);
    assert_null(judge_stable(&first));
    epidemic_sample_know(&scene.stable, over);
    assert_null(judge_stable(&second));
    assert_non_null(strstr(judge_stable(&first), "went back to a superseded version"));
    second.value_hash++;
    assert_non_null(strstr(judge_stable(&second), "never written"));
}
