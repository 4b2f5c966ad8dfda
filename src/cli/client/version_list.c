#include "cli/client/version_list.h"

#include "base/check.h"
#include "cli/util/output.h"
#include "json/members.h"

#include <stdio.h>
#include <stdlib.h>

void version_list_init(struct version_list *list)
{
    *list = (struct version_list){0};
}

void version_list_release(struct version_list *list)
{
    for (size_t i = 0; i < list->count; i++)
        buf_release(&list->entries[i].value);
    free(list->entries);
    version_list_init(list);
}

static void add(struct version_list *list, const json_t *object)
{
    struct version_entry *entry = &list->entries[list->count++];
    members_copy(entry->etag, sizeof entry->etag, object, "version");
    members_copy(entry->state, sizeof entry->state, object, "state");
    members_copy(entry->expires, sizeof entry->expires, object, "expires");
    buf_init(&entry->value, ANSWER_BYTES_MAX);
    output_read_bytes(&entry->value, object, "value");
}

static enum err add_all(struct version_list *list, const json_t *answer, struct errmsg *detail)
{
    const json_t *conflicts = json_object_get(answer, "conflicts");
    size_t count = json_array_size(conflicts);
    bool goes_on = list->count > 0;
    if (!json_is_array(conflicts) || count >= VERSION_LIST_MAX ||
        list->count + count > VERSION_LIST_MAX)
        return errmsg_set(detail, ERR_CORRUPT, "the server's reply contains no versions");
    if (goes_on && count == 0)
        return ERR_NOT_FOUND;
    size_t room = list->count + count + 1;
    list->entries = memory_resize(list->entries, room * sizeof *list->entries);
    if (!goes_on)
        add(list, answer);
    for (size_t i = 0; i < count; i++)
        add(list, json_array_get(conflicts, i));
    json_int_t total = json_integer_value(json_object_get(answer, "conflicts_total"));
    if (!goes_on)
        list->total = total >= (json_int_t)count ? (size_t)total + 1 : count + 1;
    return ERR_OK;
}

enum err version_list_add(struct version_list *list, struct slice body, struct errmsg *detail)
{
    json_t *answer = json_loadb((const char *)body.bytes, body.length, JSON_ALLOW_NUL, NULL);
    enum err e = add_all(list, answer, detail);
    json_decref(answer);
    return e;
}

enum err version_list_decode(struct version_list *list, struct slice body, struct errmsg *detail)
{
    version_list_release(list);
    return version_list_add(list, body, detail);
}
