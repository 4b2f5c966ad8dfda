#include "scratch_store.h"

#include "base/check.h"

#include <sys/wait.h>
#include <unistd.h>

struct scratch_directory scratch;
struct store_fixture fixture;
struct errmsg detail;

int make_scratch(void **state)
{
    (void)state;
    scratch_directory_init(&scratch);
    detail.text[0] = '\0';
    return 0;
}

int remove_scratch(void **state)
{
    (void)state;
    scratch_directory_release(&scratch);
    return 0;
}

int in_child(int (*work)(void))
{
    pid_t child = fork();
    CHECK(child >= 0);
    if (child == 0)
        _exit(work());
    int status = 0;
    CHECK(waitpid(child, &status, 0) == child);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

unsigned scale_to_page_size(unsigned values)
{
    return getpagesize() == 4096 ? values : values / 2;
}
