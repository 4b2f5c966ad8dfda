#include "cli/container/programs.h"

#include "base/check.h"
#include "base/log.h"

#include <errno.h>
#include <spawn.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

int programs_run(const char *const *arguments, const struct program_setup *setup)
{
    posix_spawn_file_actions_t actions;
    char *const *words; // posix_spawnp does not change them, although its type allows that
    pid_t child;
    int status = 0;
    memcpy(&words, &arguments, sizeof words);
    CHECK(posix_spawn_file_actions_init(&actions) == 0);
    if (setup != NULL) {
        CHECK(posix_spawn_file_actions_adddup2(&actions, setup->input, STDIN_FILENO) == 0);
        CHECK(posix_spawn_file_actions_adddup2(&actions, setup->output, STDOUT_FILENO) == 0);
    }
    int error = posix_spawnp(&child, words[0], &actions, NULL, words,
                             setup != NULL ? setup->environment : environ);
    posix_spawn_file_actions_destroy(&actions);
    if (error != 0)
        return -1;
    // The first process of a container also inherits the orphans.
    for (pid_t ended = 0; ended != child;)
        if ((ended = wait(&status)) < 0 && errno != EINTR)
            return -1;
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

enum exit_code programs_replace_process(char *const *arguments)
{
    execvp(arguments[0], arguments);
    log_line(LOG_ERROR, "cannot run %s: %s", arguments[0], strerror(errno));
    return EXIT_CODE_FAILED;
}
