#include "prog/brusiod/redis_options.h"

#include "base/integer.h"
#include "front/entry/unix_listener.h"
#include "front/resp/pubsub/topics.h"
#include "prog/brusiod/daemon_addresses.h"

#include <stdlib.h>

enum { SOCKET_MODE_MAX = 0777 };

bool redis_options_take_socket(struct resp_settings *settings, const char *text)
{
    settings->socket_path = text;
    return (text[0] != '\0' && strlen(text) <= UNIX_LISTENER_PATH_BYTES_MAX) ||
           option_refuse("--redis-socket takes a path of 1 to 107 bytes", text);
}

bool redis_options_take_socket_mode(struct resp_settings *settings, const char *text)
{
    bool is_octal = text[0] != '\0' && text[strspn(text, "01234567")] == '\0';
    unsigned long mode = strtoul(text, NULL, 8);
    settings->socket_mode = (unsigned)mode;
    return (is_octal && mode <= SOCKET_MODE_MAX) ||
           option_refuse("--redis-socket-mode takes octal permissions up to 777, such as 770",
                         text);
}

bool redis_options_take_disabled(struct resp_settings *settings, const char *text)
{
    struct errmsg detail;
    return disabled_commands_add(&settings->disabled, text, &detail) == ERR_OK ||
           option_refuse("--redis-disabled-commands", detail.text);
}

bool redis_options_take_events(struct resp_settings *settings, const char *text)
{
    settings->keyspace_events = text;
    return topics_are_notices(slice_of_text(text)) ||
           option_refuse("--redis-keyspace-events takes the letters of Redis's "
                         "notify-keyspace-events, such as Ex",
                         text);
}

bool redis_options_take_slowlog_threshold(struct resp_settings *settings, const char *text)
{
    settings->has_slowlog_threshold = true;
    return (integer_read(slice_of_text(text), &settings->slowlog_threshold_us) &&
            settings->slowlog_threshold_us >= -1) ||
           option_refuse("--redis-slowlog-log-slower-than takes a number of microseconds, or -1",
                         text);
}

bool redis_options_agree(const struct resp_settings *settings)
{
    if (settings->needs_no_password && settings->password != NULL)
        return option_refuse("conflicting options",
                             "--redis-no-password would make the Redis password useless; remove "
                             "one of them");
    return true;
}
