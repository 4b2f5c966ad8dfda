#include "prog/brusio/import_entry.h"

#include "cli/backup/dump_commands.h"
#include "cli/client/redis_url.h"
#include "cli/container/redis_users.h"
#include "cli/keyfile/key_file.h"

static enum err read_user_file(const char *path, struct import_users *users, struct errmsg *detail)
{
    struct redis_config config = {0};
    struct acl_user user;
    enum err error = key_file_has_extension(path, ".acl")
                         ? file_path(config.acl_file, detail, "%s", path)
                         : redis_config_add_arguments(&config, 1, &path, detail);
    if (error == ERR_OK)
        error = redis_config_finish(&config, detail);
    if (error == ERR_OK && redis_users_parse_password(&config, &user))
        (void)import_users_add(users, &user);
    for (size_t i = 0; i < config.count && error == ERR_OK; i++) {
        if (!redis_users_is_definition(&config.items[i]))
            continue;
        redis_users_parse(&config, &config.items[i], &user);
        (void)import_users_add(users, &user);
    }
    redis_config_release(&config);
    if (error == ERR_OK && users->count == 0)
        return errmsg_set(detail, ERR_INVALID,
                          "%.300s has no line that starts with 'user' or 'requirepass'", path);
    return error;
}

enum exit_code import_entry_command(struct session *session)
{
    const char *path = session->words[0];
    struct import_users users = {0};
    struct errmsg detail = {""};
    if (redis_url_is_url(path))
        return import_command(session, users);
    if (key_file_has_extension(path, ".acl") || key_file_has_extension(path, ".conf"))
        session->options.given |= OPTION_BIT(OPTION_USERS);
    enum err error = options_have(&session->options, OPTION_USERS)
                         ? read_user_file(path, &users, &detail)
                         : ERR_OK;
    return error == ERR_OK ? import_command(session, users) : session_fail(session, error, &detail);
}
