#include "cli/util/secret_arguments.h"

#include "base/check.h"

#include <stdbool.h>
#include <string.h>

static bool has_secret(const char *previous, const char *argument)
{
    const char *authority = strstr(argument, "://");
    return strcmp(previous, "--token") == 0 || strstr(argument, "--token=") == argument ||
           strstr(argument, "invite=") != NULL ||
           (authority != NULL && strchr(authority, '@') != NULL);
}

char **secret_arguments_hide(size_t count, char **arguments)
{
    size_t bytes = (count + 1) * sizeof *arguments;
    for (size_t i = 0; i < count; i++)
        bytes += strlen(arguments[i]) + 1;
    char **copies = memory_zeroed(1, bytes);
    char *next = (char *)(copies + count + 1);
    for (size_t i = 0; i < count; i++) {
        copies[i] = next;
        next = stpcpy(next, arguments[i]) + 1;
        if (i > 0 && has_secret(copies[i - 1], copies[i]))
            memset(arguments[i], '*', strlen(arguments[i]));
    }
    return copies;
}
