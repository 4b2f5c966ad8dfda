#include "cli/container/redis_images.h"

#include "base/glob.h"
#include "cli/util/file.h"

#include <stdlib.h>
#include <strings.h>
#include <unistd.h>

enum { VARIABLE_NAME_BYTES = 64 };

static const char *const products[] = {"REDIS_", "VALKEY_"};

static const char *const mounted_files[] = {"/redis-stack.conf",
                                            "/opt/bitnami/redis/etc/redis.conf",
                                            "/opt/bitnami/redis/mounted-etc/redis.conf",
                                            "/opt/bitnami/redis/mounted-etc/overrides.conf",
                                            "/opt/bitnami/valkey/etc/valkey.conf",
                                            "/opt/bitnami/valkey/mounted-etc/valkey.conf",
                                            "/opt/bitnami/valkey/mounted-etc/overrides.conf"};

typedef enum err variable_reader(struct redis_config *config, const char *value,
                                 struct errmsg *detail);

static enum err add_pair(struct redis_config *config, const char *option, const char *value,
                         struct errmsg *detail)
{
    return redis_config_add_arguments(config, 2, (const char *const[]){option, value}, detail);
}

static enum err read_password_file(struct redis_config *config, const char *path,
                                   struct errmsg *detail)
{
    char password[SECRET_BYTES_MAX];
    enum err error = file_read_secret(password, path, detail);
    return error == ERR_OK ? add_pair(config, "--requirepass", password, detail) : error;
}

static enum err read_disabled_commands(struct redis_config *config, const char *names,
                                       struct errmsg *detail)
{
    enum err error = ERR_OK;
    while (error == ERR_OK && *(names += strspn(names, ", ")) != '\0') {
        char name[VARIABLE_NAME_BYTES];
        size_t length = strcspn(names, ", ");
        snprintf(name, sizeof name, "%.*s", (int)length, names);
        names += length;
        error = redis_config_add_arguments(
            config, 3, (const char *const[]){"--rename-command", name, ""}, detail);
    }
    return error;
}

// A replica that started as a node of its own would serve no keys, and accept writes.
static enum err read_replication_mode(struct redis_config *config, const char *mode,
                                      struct errmsg *detail)
{
    bool is_primary = strcasecmp(mode, "master") == 0 || strcasecmp(mode, "primary") == 0;
    return is_primary ? ERR_OK : add_pair(config, "--replicaof", mode, detail);
}

static enum err read_tls_switch(struct redis_config *config, const char *value,
                                struct errmsg *detail)
{
    (void)config;
    if (strcasecmp(value, "no") == 0 || strcasecmp(value, "false") == 0)
        return ERR_OK;
    return errmsg_set(detail, ERR_INVALID,
                      "TLS cannot be configured with Bitnami's variables; remove them, and pass "
                      "--port 0, --tls-port, --tls-cert-file, --tls-key-file and "
                      "--tls-auth-clients no");
}

// A variable is the value of an `option` of Redis, or has a function to `read` it.
static const struct variable {
    const char *suffix;
    const char *option;
    variable_reader *read;
} variables[] = {{"PASSWORD", .option = "--requirepass"},
                 {"PASSWORD_FILE", .read = read_password_file},
                 {"ACLFILE", .option = "--aclfile"},
                 {"PORT_NUMBER", .option = "--port"},
                 {"AOF_ENABLED", .option = "--appendonly"},
                 {"DISABLE_COMMANDS", .read = read_disabled_commands},
                 {"REPLICATION_MODE", .read = read_replication_mode},
                 {"TLS_ENABLED", .read = read_tls_switch}};

// The official images have the first.
static const char *const flag_variables[] = {"VALKEY_EXTRA_FLAGS", "REDIS_EXTRA_FLAGS",
                                             "REDIS_ARGS"};

static enum err add_variable(struct redis_config *config, const char *product,
                             const struct variable *variable, struct errmsg *detail)
{
    char name[VARIABLE_NAME_BYTES];
    snprintf(name, sizeof name, "%s%s", product, variable->suffix);
    const char *value = getenv(name);
    if (value == NULL || value[0] == '\0')
        return ERR_OK;
    return variable->option != NULL ? add_pair(config, variable->option, value, detail)
                                    : variable->read(config, value, detail);
}

enum err redis_images_add_defaults(struct redis_config *config, struct errmsg *detail)
{
    enum err error = ERR_OK;
    for (size_t i = 0; i < sizeof mounted_files / sizeof *mounted_files; i++)
        if (error == ERR_OK && access(mounted_files[i], F_OK) == 0)
            error = add_pair(config, "--include", mounted_files[i], detail);
    for (size_t p = 0; p < sizeof products / sizeof *products; p++)
        for (size_t i = 0; i < sizeof variables / sizeof *variables && error == ERR_OK; i++)
            error = add_variable(config, products[p], &variables[i], detail);
    return error;
}

enum err redis_images_add_flags(struct redis_config *config, bool all_images, struct errmsg *detail)
{
    size_t count = all_images ? sizeof flag_variables / sizeof *flag_variables : 1;
    enum err error = ERR_OK;
    for (size_t i = 0; i < count && error == ERR_OK; i++) {
        const char *flags = getenv(flag_variables[i]);
        if (flags != NULL)
            error = redis_config_add_flags(config, flags, detail);
    }
    return error;
}

static bool is_unread_secret(struct slice name, const char *product)
{
    static const char *const patterns[] = {"*PASS*", "*PWD*", "*AUTH", "*ARGS", "*FLAGS"};
    size_t skipped = strlen(product);
    if (!slice_begins(name, slice_of_text(product)))
        return false;
    struct slice suffix = slice_of(name.bytes + skipped, name.length - skipped);
    for (size_t i = 0; i < sizeof variables / sizeof *variables; i++)
        if (slice_equal(suffix, slice_of_text(variables[i].suffix)))
            return false;
    for (size_t i = 0; i < sizeof flag_variables / sizeof *flag_variables; i++)
        if (slice_equal(name, slice_of_text(flag_variables[i])))
            return false;
    for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++)
        if (glob_matches(slice_of_text(patterns[i]), suffix))
            return true;
    return false;
}

struct slice redis_images_find_unread_secret(void)
{
    for (char **entry = environ; *entry != NULL; entry++) {
        struct slice name = slice_of(*entry, strcspn(*entry, "="));
        bool has_value = strlen(*entry) > name.length + 1;
        for (size_t p = 0; p < sizeof products / sizeof *products && has_value; p++)
            if (is_unread_secret(name, products[p]))
                return name;
    }
    return slice_of_text("");
}
