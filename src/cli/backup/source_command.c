#include "cli/backup/source_command.h"

#include "base/integer.h"

#include <strings.h>

enum resp_state source_command_read(struct slice *in, struct source_command *out)
{
    struct resp_item item;
    *out = (struct source_command){0};
    enum resp_state state = resp_read_value(in, &out->encoded);
    struct slice words = out->encoded;
    if (state != RESP_COMPLETE)
        return state;
    if (resp_read_item(&words, &item) != RESP_COMPLETE || item.count == 0)
        return RESP_MALFORMED;
    for (size_t i = 0; i < SOURCE_WORDS_MAX && resp_read_item(&words, &item) == RESP_COMPLETE; i++)
        out->words[i] = item.text;
    return RESP_COMPLETE;
}

static bool is_keyword(struct slice word, const char *name)
{
    return word.length == strlen(name) &&
           strncasecmp((const char *)word.bytes, name, word.length) == 0;
}

bool source_command_is(const struct source_command *command, const char *name)
{
    return is_keyword(command->words[0], name);
}

bool source_command_is_among(const struct source_command *command, const char *const *names)
{
    while (*names != NULL && !source_command_is(command, *names))
        names++;
    return *names != NULL;
}

bool source_command_has_data(const struct source_command *command)
{
    static const char *const without_data[] = {"multi",   "exec",     "ping",   "replconf",
                                               "publish", "spublish", "script", NULL};
    return !source_command_is_among(command, without_data);
}

bool source_command_copies_across(const struct source_command *command, uint64_t selected,
                                  uint64_t *destination)
{
    for (size_t i = 3; i + 1 < SOURCE_WORDS_MAX && source_command_is(command, "copy"); i++)
        if (is_keyword(command->words[i], "db") &&
            integer_read_unsigned(command->words[i + 1], destination))
            return *destination != selected;
    return false;
}
