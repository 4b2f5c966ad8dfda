#include "measure.h"

#include "base/check.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

uint64_t now_ns(void)
{
    struct timespec now;
    CHECK(clock_gettime(CLOCK_MONOTONIC, &now) == 0);
    return (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
}

static void on_signal(int number)
{
    (void)number;
}

enum err bench_begin(const char *directory, struct errmsg *detail)
{
    struct sigaction action = {.sa_handler = on_signal};
    // A closed output pipe must not kill the program, because it still has to stop its nodes.
    struct sigaction ignored = {.sa_handler = SIG_IGN};
    CHECK(sigaction(SIGINT, &action, NULL) == 0 && sigaction(SIGTERM, &action, NULL) == 0 &&
          sigaction(SIGPIPE, &ignored, NULL) == 0);
    if (mkdir(directory, 0700) != 0 && errno != EEXIST)
        return errmsg_set(detail, ERR_IO, "cannot create %.300s: %s", directory, strerror(errno));
    return ERR_OK;
}

static int compare_numbers(const void *a, const void *b)
{
    double left = *(const double *)a;
    double right = *(const double *)b;
    return (left > right) - (left < right);
}

double median(double *numbers, size_t count)
{
    qsort(numbers, count, sizeof *numbers, compare_numbers);
    return numbers[count / 2];
}
