#include "cli/session/command.h"

const struct command *command_at(const struct command_list *list, size_t place)
{
    for (size_t i = 0; i < list->table_count; i++) {
        if (place < list->tables[i]->count)
            return &list->tables[i]->items[place];
        place -= list->tables[i]->count;
    }
    return NULL;
}

size_t command_name_words(const struct command *command, const char *const *words, size_t count)
{
    const char *blank = strchr(command->name, ' ');
    size_t first = blank != NULL ? (size_t)(blank - command->name) : strlen(command->name);
    if (count == 0 || strlen(words[0]) != first || memcmp(words[0], command->name, first) != 0)
        return 0;
    if (blank == NULL)
        return 1;
    return count > 1 && strcmp(words[1], blank + 1) == 0 ? 2 : 0;
}

const struct command *command_find(const struct command_list *list, const char *const *words,
                                   size_t count, size_t *name_count)
{
    const struct command *found = NULL;
    const struct command *command;
    *name_count = 0;
    for (size_t i = 0; (command = command_at(list, i)) != NULL; i++) {
        size_t length = command_name_words(command, words, count);
        if (length > *name_count) {
            found = command;
            *name_count = length;
        }
    }
    return found;
}
