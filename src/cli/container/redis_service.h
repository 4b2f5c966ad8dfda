// Translates the configuration of a Redis server into settings of brusiod.
//
// Each directive takes effect, is ignored, or is refused by name. A directive is ignored if
// Brusio's guarantees exceed it, or if it only tunes the internals of Redis. An unknown directive
// is refused.
#ifndef BRUSIO_CLI_CONTAINER_REDIS_SERVICE_H
#define BRUSIO_CLI_CONTAINER_REDIS_SERVICE_H

#include "cli/container/redis_config.h"

enum { REDIS_OPTIONS_MAX = 24, REDIS_OPTION_BYTES = 1024 };

// The names of Redis's files.
struct redis_files {
    const char *directory;
    const char *snapshot;
    const char *log;           // the append-only file of Redis 6 and earlier
    const char *log_directory; // that of later releases
    bool is_append_only;       // Redis loads its append-only file instead of its snapshot
    bool needs_whole_log;      // Redis refuses an append-only file that ends inside a command
};

// The names that Redis uses unless it is configured otherwise. The directory is NULL.
extern const struct redis_files redis_default_files;

// The pointers are borrowed from the configuration.
struct redis_service {
    char options[REDIS_OPTIONS_MAX][REDIS_OPTION_BYTES]; // for brusiod, such as "--redis=:6380"
    size_t option_count;
    // For --redis, or empty if none is given. An address that starts with '-' is optional.
    char addresses[REDIS_OPTION_BYTES];
    const char *time_limit;   // for `brusio time-limit`, or NULL
    const char *password;     // NULL if there is none
    const char *log_file;     // NULL for standard error
    bool sets_limit;          // maxmemory or its policy is given
    bool has_no_port;         // clients use only the Unix socket
    bool needs_login;         // the user `default` is off, or becomes a token
    bool is_protected;        // without a password, Redis admits only local clients
    bool accepts_lost_second; // the directives ask for no more than one fsync per second
    bool sets_save_points;
    struct buf save_points; // such as "900 1 300 10"
    struct buf users;       // the lines of the users that become tokens (redis_users_append)
    struct redis_files files;
    struct buf ignored;  // the names of such directives, separated by commas
    struct buf warnings; // one line for each directive that takes effect with a difference
    struct buf refusals; // one line for each refused directive
};

// `directory` is the working directory of Redis, and is borrowed. The configuration is acceptable
// if `out->refusals` is empty. Release `out` in any case.
void redis_service_translate(const struct redis_config *config, const char *directory,
                             struct redis_service *out);
void redis_service_release(struct redis_service *service);

// Returns whether an argument such as "--appendonly" is an option of Redis and not of brusiod.
bool redis_service_owns_option(const char *argument);

#endif
