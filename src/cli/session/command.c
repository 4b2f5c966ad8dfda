#include "cli/session/command.h"

const struct command *command_at(const struct command_list *list, size_t index)
{
    for (size_t i = 0; i < list->group_count; i++) {
        if (index < list->groups[i]->count)
            return &list->groups[i]->items[index];
        index -= list->groups[i]->count;
    }
    return NULL;
}

bool command_is_below(const struct command *command, const char *parent)
{
    size_t length = strlen(parent);
    return strncmp(command->name, parent, length) == 0 && command->name[length] == ' ';
}

static struct slice canonical(struct slice word)
{
    return slice_equal(word, slice_of_text("ls")) ? slice_of_text("list") : word;
}

// Returns the number of words in `name` if `words` starts with all of them, and 0 otherwise.
static size_t match(const char *name, const char *const *words, size_t count)
{
    size_t matched = 0;
    for (; name != NULL; matched++) {
        size_t length = strcspn(name, " ");
        if (matched == count || !slice_equal(canonical(slice_of(name, length)),
                                             canonical(slice_of_text(words[matched]))))
            return 0;
        name = name[length] == ' ' ? name + length + 1 : NULL;
    }
    return matched;
}

const struct command *command_find(const struct command_list *list, const char *const *words,
                                   size_t count, size_t *name_count)
{
    const struct command *found = NULL;
    const struct command *command;
    *name_count = 0;
    for (size_t i = 0; (command = command_at(list, i)) != NULL; i++) {
        size_t by_name = match(command->name, words, count);
        size_t by_alias = match(command->alias, words, count);
        size_t length = by_name > by_alias ? by_name : by_alias;
        if (length > *name_count) {
            found = command;
            *name_count = length;
        }
    }
    return found;
}
