// Reads the directives of a redis-server command line and of the files that it names.
//
// The syntax is that of Redis 7: an optional file comes first, "-" stands for standard input, and
// each further directive starts with "--". This module interprets only `dir`, and `include` and
// `aclfile`, whose lines are directives too.
#ifndef BRUSIO_CLI_CONTAINER_REDIS_CONFIG_H
#define BRUSIO_CLI_CONTAINER_REDIS_CONFIG_H

#include "base/buf.h"
#include "cli/util/file.h"

enum { REDIS_DIRECTIVES_MAX = 4096, REDIS_VALUES_MAX = 256, REDIS_FILES_MAX = 64 };

struct redis_directive {
    char *name;    // owned; in lower case
    char **values; // owned
    size_t count;
};

// A zeroed value is empty.
struct redis_config {
    struct redis_directive *items; // owned; in the order in which Redis applies them
    size_t count;
    unsigned files; // the number of files that were read
    // Redis changes to each `dir` as soon as it reads it. Empty before the first one.
    char directory[FILE_PATH_BYTES_MAX];
    char acl_file[FILE_PATH_BYTES_MAX]; // the last `aclfile`, or empty
    bool is_in_acl_file;                // that file is being read
};

void redis_config_release(struct redis_config *config);

// Appends the directives of the arguments that follow the program's name.
WARN_UNUSED enum err redis_config_add_arguments(struct redis_config *config, size_t count,
                                                const char *const *arguments,
                                                struct errmsg *detail);

// Appends the directives of arguments that are separated by blanks, and are not quoted.
WARN_UNUSED enum err redis_config_add_flags(struct redis_config *config, const char *flags,
                                            struct errmsg *detail);

// Appends the directives in the text of a file. `path` is used in messages.
WARN_UNUSED enum err redis_config_add_text(struct redis_config *config, struct slice text,
                                           const char *path, struct errmsg *detail);

// Appends the directives of the ACL file, which Redis reads after all others.
WARN_UNUSED enum err redis_config_finish(struct redis_config *config, struct errmsg *detail);

// Returns the last directive with this name, which is the one in effect, or NULL. It is borrowed.
const struct redis_directive *redis_config_find(const struct redis_config *config,
                                                const char *name);

#endif
