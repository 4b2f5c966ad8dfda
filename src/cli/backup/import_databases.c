#include "cli/backup/import_databases.h"

#include "base/check.h"
#include "cli/backup/cluster_settings.h"
#include "cli/client/keyspace_list.h"
#include "model/database.h"

#include <stdlib.h>

static const struct keyspace_entry *find_selectable(const struct keyspace_list *list, unsigned id)
{
    for (size_t i = 0; i < list->count && id < DATABASES_BUILT_IN; i++) {
        const struct keyspace_entry *entry = &list->entries[i];
        if (entry->id == id && !entry->is_family && !keyspace_is_reserved(entry->name))
            return entry;
    }
    return NULL;
}

// Creates a keyspace for a Redis database, with the settings that the server would choose if a
// Redis client wrote to that database.
static enum err create(struct client *client, const struct keyspace_list *list, const char *name,
                       struct errmsg *detail)
{
    const struct keyspace_entry *model = keyspace_list_find(list, KEYSPACE_DEFAULT);
    struct keyspace_settings settings = {.primaries = "one"};
    struct errmsg reason;
    if (model != NULL) {
        settings.strategy = model->strategy;
        settings.replication_factor = model->replication_factor;
        settings.min_in_sync = model->min_in_sync;
    }
    enum err error =
        cluster_settings_raise(client, "next_keyspace_id", DATABASES_BUILT_IN, &reason);
    if (error == ERR_OK)
        error = keyspace_create(client, name, &settings, NULL, &reason);
    if (error == ERR_OK)
        return ERR_OK;
    return errmsg_set(detail, error, "cannot create the keyspace '%.40s': %.400s\n%s", name,
                      reason.text, "No keys were imported.");
}

static enum err choose(struct session *session, struct keyspace_list *list, unsigned number,
                       char **out, struct errmsg *detail)
{
    char name[sizeof "db4294967295"];
    enum err error = list->count > 0 ? ERR_OK : keyspace_list_fetch(list, &session->client, detail);
    if (error != ERR_OK)
        return error;
    const struct keyspace_entry *entry = find_selectable(list, number);
    snprintf(name, sizeof name, "db%u", number);
    const char *chosen = entry != NULL ? entry->name : name;
    *out = memory_copy(chosen, strlen(chosen) + 1);
    if (keyspace_list_find(list, chosen) != NULL || options_have(&session->options, OPTION_DRY_RUN))
        return ERR_OK;
    return create(&session->client, list, chosen, detail);
}

enum err import_databases_prepare(struct import_databases *databases, struct session *session,
                                  struct errmsg *detail)
{
    const char *given = session_keyspace(session);
    bool takes_one = options_have(&session->options, OPTION_KEYSPACE);
    struct keyspace_list list;
    enum err error = ERR_OK;
    keyspace_list_init(&list);
    for (unsigned number = 0; number < RDB_DATABASES_MAX && error == ERR_OK; number++) {
        if (!databases->is_wanted[number])
            continue;
        if (number == 0 || takes_one)
            databases->keyspaces[number] = memory_copy(given, strlen(given) + 1);
        else
            error = choose(session, &list, number, &databases->keyspaces[number], detail);
        if (takes_one)
            break;
    }
    keyspace_list_release(&list);
    return error;
}

void import_databases_release(struct import_databases *databases)
{
    for (unsigned number = 0; number < RDB_DATABASES_MAX; number++)
        free(databases->keyspaces[number]);
}
