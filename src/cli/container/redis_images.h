// Reads the settings that images of Redis and Valkey take from outside their command.
//
// The official images of Valkey take flags from a variable. Redis Stack and Bitnami's images have
// further variables, and read configuration files at fixed paths.
#ifndef BRUSIO_CLI_CONTAINER_REDIS_IMAGES_H
#define BRUSIO_CLI_CONTAINER_REDIS_IMAGES_H

#include "cli/container/redis_config.h"

// Appends the directives that the container's command overrides.
WARN_UNUSED enum err redis_images_add_defaults(struct redis_config *config, struct errmsg *detail);

// Appends the flags that follow the container's command. Without `all_images`, only those of the
// official images are read.
WARN_UNUSED enum err redis_images_add_flags(struct redis_config *config, bool all_images,
                                            struct errmsg *detail);

// Returns the name of a variable that could hold a password and that this module does not read, or
// an empty slice. It is borrowed from the environment.
struct slice redis_images_find_unread_secret(void);

#endif
