#include "front/http/server/worker.h"
#include "testing.h"

#include <poll.h>
#include <pthread.h>

enum { JOBS = 100 };

struct task {
    struct job job;
    struct bench *bench;
    int number;
    pthread_t worked_by;
    bool worked;
};

struct bench {
    struct worker *worker;
    struct task tasks[JOBS];
    int done;
};

static void work(struct job *job)
{
    struct task *task = (struct task *)(void *)job;
    task->worked_by = pthread_self();
    task->worked = true;
}

static void done(struct job *job)
{
    struct task *task = (struct task *)(void *)job;
    assert_int_equal(task->number, task->bench->done);
    task->bench->done++;
}

static void give_all(struct bench *bench)
{
    for (int i = 0; i < JOBS; i++) {
        bench->tasks[i] =
            (struct task){.job = {.work = work, .done = done}, .bench = bench, .number = i};
        worker_submit(bench->worker, &bench->tasks[i].job);
    }
}

TEST(test_worker__hands_back_in_order)
{
    struct bench bench = {0};
    struct errmsg detail;
    assert_int_equal(worker_new(&bench.worker, &detail), ERR_OK);
    worker_collect(bench.worker); // there is nothing
    give_all(&bench);
    struct pollfd fd = {.fd = worker_fd(bench.worker), .events = POLLIN};
    while (bench.done < JOBS) {
        assert_int_equal(poll(&fd, 1, 10000), 1);
        worker_collect(bench.worker);
    }
    for (int i = 0; i < JOBS; i++) {
        assert_true(bench.tasks[i].worked);
        assert_false(pthread_equal(bench.tasks[i].worked_by, pthread_self()));
    }
    worker_free(bench.worker);
}

// Each once, worked on or not.
TEST(test_worker__hands_all_back_at_its_end)
{
    struct bench bench = {0};
    struct errmsg detail;
    assert_int_equal(worker_new(&bench.worker, &detail), ERR_OK);
    give_all(&bench);
    worker_free(bench.worker);
    assert_int_equal(bench.done, JOBS);
    worker_free(NULL);
}
