#include "cli/backup/import_databases.h"

#include "base/check.h"
#include "cli/client/call.h"
#include "cli/client/keyspace_list.h"
#include "cli/session/key_pages.h"
#include "cli/util/omissions.h"
#include "json/members.h"
#include "model/database.h"
#include "redis_format/resp.h"

#include <stdlib.h>

static bool is_given(const struct session *session, unsigned number)
{
    return number == 0 || options_have(&session->options, OPTION_KEYSPACE);
}

static bool writes(const struct session *session)
{
    return !options_have(&session->options, OPTION_DRY_RUN) &&
           !options_have(&session->options, OPTION_COMPARE);
}

// Returns whether `entry` is the keyspace of a database, and does not merely have its usual name.
static bool is_keyspace_of(const struct session *session, const struct keyspace_entry *entry,
                           unsigned number)
{
    if (is_given(session, number))
        return strcmp(entry->name, session_keyspace(session)) == 0;
    return entry->database.is_set && entry->database.value == number;
}

// Returns the name of a database's keyspace, which the caller frees.
static char *name_keyspace(const struct session *session, const struct keyspace_list *list,
                           unsigned number)
{
    char fallback[KEYSPACE_NAME_BYTES_MAX + 1];
    const struct keyspace_entry *entry = keyspace_list_find_database(list, number);
    database_keyspace_name(number, fallback);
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
        error = keyspace_create_database(&session->client, &list, number, detail);
    if (error == ERR_OK && entry != NULL && !is_keyspace_of(session, entry, number))
        error = errmsg_set(detail, ERR_EXISTS,
                           "cannot import database %u: the keyspace '%.64s' has another number; "
                           "run 'brusio keyspaces change %.64s --database %u', or delete it",
                           number, name, name, number);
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
    enum err error = key_pages_walk_unexpired(client, keyspace, note_database_key, found, detail);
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
        const struct keyspace_entry *entry = keyspace_list_find(&list, name);
        bool has_keys = false;
        if (databases->keyspaces[number] == NULL && entry != NULL &&
            is_keyspace_of(session, entry, number))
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
                          const struct keyspace_entry *entry)
{
    for (unsigned number = 0; number < RDB_DATABASES_MAX; number++) {
        if (is_keyspace_of(session, entry, number)) {
            databases->keyspaces[number] = memory_copy(entry->name, strlen(entry->name) + 1);
            return true;
        }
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
    const struct keyspace_entry *chosen =
        only >= 0 ? keyspace_list_find(&list, databases->keyspaces[only]) : NULL;
    if (chosen != NULL && !is_keyspace_of(session, chosen, (unsigned)only))
        error = errmsg_set(detail, ERR_NOT_FOUND,
                           "database %u has no keyspace, and '%.64s' has another number; name it "
                           "with --keyspace",
                           (unsigned)only, chosen->name);
    for (size_t i = 0; only < 0 && i < list.count && error == ERR_OK; i++) {
        const struct keyspace_entry *entry = &list.entries[i];
        bool has_keys = false;
        if (entry->is_family || keyspace_is_reserved(entry->name))
            continue;
        if (databases->includes_empty && assign_number(databases, session, entry))
            continue;
        error = find_key(&session->client, entry->name, &has_keys, detail);
        if (has_keys && !assign_number(databases, session, entry))
            omissions_add(
                omissions,
                "the keyspace '%s', which has no database number below %u; export it with "
                "--keyspace, or run 'brusio keyspaces change %s --database N'",
                entry->name, RDB_DATABASES_MAX, entry->name);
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
