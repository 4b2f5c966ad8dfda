#include "cli/backup/import_databases.h"

#include "base/check.h"
#include "cli/backup/cluster_settings.h"
#include "cli/client/call.h"
#include "cli/client/keyspace_list.h"
#include "cli/session/key_pages.h"
#include "cli/util/omissions.h"
#include "json/members.h"
#include "model/database.h"
#include "redis_format/resp.h"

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
        settings.min_in_sync = model->has_auto_minimum ? 0 : model->min_in_sync;
    }
    enum err error =
        cluster_settings_raise(client, "next_keyspace_id", DATABASES_BUILT_IN, &reason);
    if (error == ERR_OK)
        error = keyspace_create(client, name, &settings, NULL, &reason);
    if (error == ERR_OK)
        return ERR_OK;
    return errmsg_set(detail, error, "cannot create the keyspace '%.40s': %.400s", name,
                      reason.text);
}

static bool is_given(const struct session *session, unsigned number)
{
    return number == 0 || options_have(&session->options, OPTION_KEYSPACE);
}

static bool writes(const struct session *session)
{
    return !options_have(&session->options, OPTION_DRY_RUN) &&
           !options_have(&session->options, OPTION_COMPARE);
}

// Returns the name of a database's keyspace, which the caller frees.
static char *name_keyspace(const struct session *session, const struct keyspace_list *list,
                           unsigned number)
{
    char fallback[sizeof "db4294967295"];
    const struct keyspace_entry *entry = find_selectable(list, number);
    snprintf(fallback, sizeof fallback, "db%u", number);
    const char *name = is_given(session, number) ? session_keyspace(session)
                       : entry != NULL           ? entry->name
                                                 : fallback;
    return memory_copy(name, strlen(name) + 1);
}

// A later command would recreate an evicted key with only a part of its value.
static enum err refuse_eviction(const struct keyspace_entry *entry, struct errmsg *detail)
{
    if (entry->size_limit_bytes == 0 || strcmp(entry->eviction, "noeviction") == 0)
        return ERR_OK;
    return errmsg_set(
        detail, ERR_INVALID,
        "cannot replay commands in a keyspace that evicts keys: run 'brusio keyspaces "
        "change %.64s --size-limit 0', and set the limit again after the import",
        entry->name);
}

static enum err choose(struct import_databases *databases, struct session *session, unsigned number,
                       struct errmsg *detail)
{
    struct keyspace_list list;
    keyspace_list_init(&list);
    enum err error = is_given(session, number) && !databases->gets_commands
                         ? ERR_OK
                         : keyspace_list_fetch(&list, &session->client, detail);
    free(databases->keyspaces[number]);
    const char *name = databases->keyspaces[number] = name_keyspace(session, &list, number);
    const struct keyspace_entry *entry = keyspace_list_find(&list, name);
    if (error == ERR_OK && entry == NULL && !is_given(session, number) && writes(session))
        error = create(&session->client, &list, name, detail);
    if (error == ERR_OK && entry != NULL && databases->gets_commands)
        error = refuse_eviction(entry, detail);
    keyspace_list_release(&list);
    return error;
}

static bool note_database_key(void *found, struct slice key)
{
    (void)key;
    *(bool *)found = true;
    return false;
}

static enum err find_key(struct client *client, const char *keyspace, bool *found,
                         struct errmsg *detail)
{
    *found = false;
    enum err error = key_pages_walk(client, keyspace, NULL, note_database_key, found, detail);
    return error == ERR_NOT_FOUND || error == ERR_FORBIDDEN ? ERR_OK : error;
}

enum err import_databases_add(struct import_databases *databases, struct session *session,
                              unsigned number, struct errmsg *detail)
{
    const struct options *options = &session->options;
    enum err error = choose(databases, session, number, detail);
    databases->is_replaced[number] = options_have(options, OPTION_REPLACE);
    if (error != ERR_OK || databases->is_replaced[number] || options_have(options, OPTION_COMPARE))
        return error;
    error = find_key(&session->client, databases->keyspaces[number],
                     &databases->has_old_keys[number], detail);
    if (error == ERR_OK && databases->has_old_keys[number] && databases->gets_commands)
        return errmsg_set(detail, ERR_EXISTS,
                          "cannot import database %u: the keyspace '%.64s' is not empty; "
                          "--replace deletes its keys",
                          number, databases->keyspaces[number]);
    return error;
}

bool import_databases_include(const struct import_databases *databases, uint64_t number)
{
    return !databases->takes_one ||
           (number < RDB_DATABASES_MAX && databases->keyspaces[number] != NULL);
}

static enum err confirm(const struct import_databases *databases, const struct session *session,
                        struct errmsg *detail)
{
    struct buf names;
    buf_init(&names, SIZE_MAX);
    for (unsigned number = 0; number < RDB_DATABASES_MAX; number++)
        if (databases->is_replaced[number])
            buf_append_format(&names, "%s'%s'", names.length > 0 ? ", " : "",
                              databases->keyspaces[number]);
    bool is_confirmed = names.length == 0 || !writes(session) ||
                        session_confirm(session, "Delete every key of %.*s first?",
                                        (int)names.length, (const char *)names.bytes);
    buf_release(&names);
    return is_confirmed ? ERR_OK : errmsg_set(detail, ERR_INVALID, "the import was canceled");
}

enum err import_databases_prepare(struct import_databases *databases, struct session *session,
                                  int64_t only, struct errmsg *detail)
{
    enum err error = ERR_OK;
    bool is_repeated = databases->is_prepared;
    if (databases->takes_one)
        return ERR_OK;
    if (only < 0 && options_have(&session->options, OPTION_KEYSPACE))
        only = 0;
    databases->takes_one = only >= 0;
    databases->only = only;
    databases->is_prepared = true;
    for (unsigned number = 0; number < RDB_DATABASES_MAX && error == ERR_OK; number++)
        if ((only >= 0 ? number == only : databases->is_wanted[number]) &&
            databases->keyspaces[number] == NULL)
            error = import_databases_add(databases, session, number, detail);
    return error == ERR_OK && !is_repeated ? confirm(databases, session, detail) : error;
}

enum err import_databases_flush(const struct import_databases *databases, struct client *client,
                                struct errmsg *detail)
{
    struct buf command;
    enum err error = ERR_OK;
    buf_init(&command, SIZE_MAX);
    resp_append_command(&command, (const char *const[]){"FLUSHDB"}, 1);
    for (unsigned number = 0; number < RDB_DATABASES_MAX && error == ERR_OK; number++)
        if (databases->is_replaced[number])
            error = call_run(client, databases->keyspaces[number], buf_slice(&command), 0, detail);
    buf_release(&command);
    return error;
}

// A database that had keys during a rehearsal may be empty now. Its keyspace is not emptied,
// because it may just as well belong to another application.
static enum err warn_of_unused(const struct import_databases *databases, struct session *session,
                               struct key_report *report, struct errmsg *detail)
{
    struct keyspace_list list;
    keyspace_list_init(&list);
    enum err error = keyspace_list_fetch(&list, &session->client, detail);
    for (unsigned number = 0; number < RDB_DATABASES_MAX && error == ERR_OK; number++) {
        char *name = name_keyspace(session, &list, number);
        bool has_keys = false;
        if (databases->keyspaces[number] == NULL && keyspace_list_find(&list, name) != NULL)
            error = find_key(&session->client, name, &has_keys, detail);
        if (has_keys)
            key_report_key(report, KEY_WARNING_UNUSED_KEYSPACE, slice_of_text(name));
        free(name);
    }
    keyspace_list_release(&list);
    return error;
}

enum err import_databases_warn(const struct import_databases *databases, struct session *session,
                               struct key_report *report, struct errmsg *detail)
{
    const option_set wants_equal =
        OPTION_BIT(OPTION_REPLACE) | OPTION_BIT(OPTION_FOLLOW) | OPTION_BIT(OPTION_COMPARE);
    for (unsigned number = 0; number < RDB_DATABASES_MAX; number++)
        if (databases->has_old_keys[number])
            key_report_key(report, KEY_WARNING_NOT_EMPTY,
                           slice_of_text(databases->keyspaces[number]));
    return databases->takes_one || (session->options.given & wants_equal) == 0
               ? ERR_OK
               : warn_of_unused(databases, session, report, detail);
}

// Returns false if no database corresponds to the keyspace.
static bool assign_number(struct import_databases *databases, const struct session *session,
                          const struct keyspace_list *list, const char *keyspace)
{
    for (unsigned number = 0; number < RDB_DATABASES_MAX; number++) {
        char *name = name_keyspace(session, list, number);
        if (strcmp(name, keyspace) == 0) {
            databases->keyspaces[number] = name;
            return true;
        }
        free(name);
    }
    return false;
}

enum err import_databases_find(struct import_databases *databases, struct session *session,
                               int64_t only, json_t *omissions, struct errmsg *detail)
{
    struct keyspace_list list;
    if (only >= RDB_DATABASES_MAX)
        return errmsg_set(detail, ERR_INVALID, "the database number must be below %u",
                          RDB_DATABASES_MAX);
    keyspace_list_init(&list);
    enum err error = keyspace_list_fetch(&list, &session->client, detail);
    databases->takes_one = only >= 0;
    if (only >= 0)
        databases->keyspaces[only] = name_keyspace(session, &list, (unsigned)only);
    for (size_t i = 0; only < 0 && i < list.count && error == ERR_OK; i++) {
        const struct keyspace_entry *entry = &list.entries[i];
        bool has_keys = false;
        if (entry->is_family || keyspace_is_reserved(entry->name))
            continue;
        if (databases->includes_empty && assign_number(databases, session, &list, entry->name))
            continue;
        error = find_key(&session->client, entry->name, &has_keys, detail);
        if (has_keys && !assign_number(databases, session, &list, entry->name))
            omissions_add(
                omissions,
                "the keyspace '%s', which has no database number; export it with --keyspace",
                entry->name);
    }
    keyspace_list_release(&list);
    return error;
}

json_t *import_databases_json(const struct import_databases *databases)
{
    json_t *array = json_array();
    for (unsigned number = 0; number < RDB_DATABASES_MAX; number++)
        if (databases->keyspaces[number] != NULL)
            members_append(array, json_pack("{si,ss}", "database", (int)number, "keyspace",
                                            databases->keyspaces[number]));
    return array;
}

void import_databases_release(struct import_databases *databases)
{
    for (unsigned number = 0; number < RDB_DATABASES_MAX; number++)
        free(databases->keyspaces[number]);
}
