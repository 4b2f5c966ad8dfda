#include "cli/container/admission.h"

#include "base/log.h"
#include "cli/container/redis_images.h"
#include "cli/session/node_settings.h"

#include <sys/stat.h>
#include <unistd.h>

#define HOW_TO_OPEN "To admit clients without a password, set BRUSIOD_REDIS_NO_PASSWORD=yes"

static bool is_turned_on(const struct settings *settings, enum setting_id flag)
{
    const struct setting *setting;
    for (size_t at = 0; (setting = settings_next(settings, &at)) != NULL;)
        if (setting->option == flag)
            return true;
    return false;
}

// Returns whether the tag opens the node, and logs a reason that the command does not show.
static bool tag_opens(const struct redis_service *service, const struct settings *settings,
                      bool may_be_open)
{
    struct slice secret = redis_images_find_unread_secret();
    if (service->password != NULL || service->needs_login ||
        settings_mention(settings, SETTING_REDIS_PASSWORD_FILE) ||
        settings_mention(settings, SETTING_REDIS_NO_PASSWORD))
        return false;
    if (secret.length > 0)
        log_line(LOG_WARNING,
                 "Redis clients need a token, because the variable %.*s may hold a password. Pass "
                 "that with --requirepass. " HOW_TO_OPEN,
                 (int)secret.length, (const char *)secret.bytes);
    else if (!may_be_open)
        log_line(LOG_WARNING,
                 "Redis clients need a token, because this node has required a password or a "
                 "token before. " HOW_TO_OPEN);
    return secret.length == 0 && may_be_open;
}

enum err admission_decide(const struct redis_service *service, const struct settings *settings,
                          const struct volumes *volumes, bool under_tag, enum admission *out,
                          struct errmsg *detail)
{
    char record[FILE_PATH_BYTES_MAX];
    enum err error = file_path(record, detail, "%s/redis-needed-no-password", volumes->home);
    if (error != ERR_OK)
        return error;
    bool is_new = !volumes_is_used(volumes->node);
    bool is_opened_by_user = is_turned_on(settings, SETTING_REDIS_NO_PASSWORD);
    bool is_opened_by_tag =
        under_tag && tag_opens(service, settings, is_new || access(record, F_OK) == 0);
    *out = !is_opened_by_tag ? ADMIT_AS_SET : service->is_protected ? ADMIT_LOCAL : ADMIT_PRIVATE;
    if (is_opened_by_user && service->is_protected && service->password == NULL)
        log_line(LOG_WARNING, "redis-no-password overrides 'protected-mode yes', so remote clients "
                              "need no password either");
    if (!is_opened_by_tag && !is_opened_by_user)
        return file_remove_tree(record, detail);
    return under_tag && is_new ? file_write(record, slice_of_text(""), S_IRUSR | S_IWUSR, detail)
                               : ERR_OK;
}
