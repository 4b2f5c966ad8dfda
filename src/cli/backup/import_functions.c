#include "cli/backup/import_functions.h"

#include "base/check.h"
#include "base/text.h"
#include "cli/client/call.h"
#include "cli/keyfile/libraries.h"
#include "json/members.h"
#include "model/keyspace.h"
#include "redis_format/resp.h"

void import_functions_init(struct import_functions *functions)
{
    *functions = (struct import_functions){json_object(), json_object()};
    CHECK(functions->wanted != NULL && functions->sent != NULL);
}

void import_functions_release(struct import_functions *functions)
{
    json_decref(functions->wanted);
    json_decref(functions->sent);
}

static void remove_library(json_t *libraries, struct slice name)
{
    json_t *terminated = members_new_string("", name);
    (void)json_object_del(libraries, json_string_value(terminated));
    json_decref(terminated);
}

// Redis replicates only the commands that have succeeded, so their options need no checks.
bool import_functions_replay(struct import_functions *functions, struct slice command)
{
    (void)resp_next(&command); // the number of words
    (void)resp_next(&command); // FUNCTION
    struct slice action = resp_next(&command).text;
    struct slice first = resp_next(&command).text;
    struct slice last = first;
    for (struct resp_item word; resp_read_item(&command, &word) == RESP_COMPLETE;)
        last = word.text;
    bool restores = text_begins(action, "restore");
    if (text_begins(action, "flush") || (restores && text_begins(last, "flush")))
        CHECK(json_object_clear(functions->wanted) == 0);
    else if (text_begins(action, "load"))
        libraries_add(functions->wanted, last);
    else if (text_begins(action, "delete"))
        remove_library(functions->wanted, first);
    else if (!restores)
        return false;
    return !restores || libraries_add_dump(functions->wanted, first);
}

static bool is_refusal(enum err error)
{
    return error == ERR_INVALID || error == ERR_FORBIDDEN || error == ERR_TOO_LARGE;
}

static enum err delete_unwanted(struct import_functions *functions, struct client *client,
                                struct errmsg *detail)
{
    for (void *at = json_object_iter(functions->sent); at != NULL;) {
        const char *name = json_object_iter_key(at);
        const struct slice words[] = {slice_of_text("FUNCTION"), slice_of_text("DELETE"),
                                      slice_of_text(name)};
        at = json_object_iter_next(functions->sent, at);
        if (members_have(functions->wanted, name))
            continue;
        // The library is missing if it was refused, or if an earlier attempt has deleted it.
        enum err error = call_ask(client, KEYSPACE_DEFAULT, words, 3, NULL, detail);
        if (error != ERR_OK && !is_refusal(error))
            return error;
        remove_library(functions->sent, words[2]);
    }
    return ERR_OK;
}

enum err import_functions_copy(struct import_functions *functions, struct client *client,
                               struct key_report *report, struct errmsg *detail)
{
    enum err error = delete_unwanted(functions, client, detail);
    for (void *at = json_object_iter(functions->wanted); at != NULL && error == ERR_OK;
         at = json_object_iter_next(functions->wanted, at)) {
        const char *name = json_object_iter_key(at);
        json_t *code = json_object_iter_value(at);
        const struct slice words[] = {slice_of_text("FUNCTION"), slice_of_text("LOAD"),
                                      slice_of_text("REPLACE"), slice_of_json(code)};
        if (code == json_object_get(functions->sent, name))
            continue;
        error = call_ask(client, KEYSPACE_DEFAULT, words, 4, NULL, detail);
        if (is_refusal(error)) {
            key_report_key(report, KEY_WARNING_REFUSED_FUNCTION, slice_of_text(name));
            error = ERR_OK;
        }
        if (error == ERR_OK)
            members_put(functions->sent, name, json_incref(code));
    }
    return error;
}

static enum err fetch_stored(struct client *client, json_t *libraries, struct errmsg *detail)
{
    const struct slice words[] = {slice_of_text("FUNCTION"), slice_of_text("DUMP")};
    struct buf payload;
    buf_init(&payload, SIZE_MAX);
    enum err error = call_ask(client, KEYSPACE_DEFAULT, words, 2, &payload, detail);
    if (error == ERR_OK && !libraries_add_dump(libraries, buf_slice(&payload)))
        error = errmsg_set(detail, ERR_CORRUPT, "the reply to FUNCTION DUMP is malformed");
    buf_release(&payload);
    return error == ERR_FORBIDDEN ? ERR_OK : error;
}

enum err import_functions_copy_all(struct import_functions *functions, struct client *client,
                                   struct key_report *report, struct errmsg *detail)
{
    struct import_functions previous = {json_object(), functions->sent};
    json_t *stored = json_object();
    size_t warning_count = report->count;
    enum err error =
        json_object_size(functions->wanted) > 0 ? fetch_stored(client, stored, detail) : ERR_OK;
    if (error == ERR_OK)
        error = import_functions_copy(functions, client, report, detail);
    for (void *at = json_object_iter(stored); at != NULL; at = json_object_iter_next(stored, at))
        if (members_have(functions->sent, json_object_iter_key(at)))
            json_object_set(previous.wanted, json_object_iter_key(at), json_object_iter_value(at));
    if (error == ERR_OK && report->count > warning_count)
        error = import_functions_copy(&previous, client, &(struct key_report){0}, detail);
    json_decref(previous.wanted);
    json_decref(stored);
    return error;
}

enum err import_functions_compare(const struct import_functions *functions, struct client *client,
                                  unsigned checks, struct key_report *report, struct errmsg *detail)
{
    json_t *stored = json_object();
    enum err error = checks != 0 ? fetch_stored(client, stored, detail) : ERR_OK;
    for (void *at = json_object_iter(functions->wanted);
         at != NULL && (checks & FUNCTIONS_MISSING) != 0;
         at = json_object_iter_next(functions->wanted, at)) {
        const char *name = json_object_iter_key(at);
        if (!json_equal(json_object_iter_value(at), json_object_get(stored, name)))
            key_report_key(report, KEY_WARNING_FUNCTION, slice_of_text(name));
    }
    for (void *at = json_object_iter(stored); at != NULL && (checks & FUNCTIONS_EXTRA) != 0;
         at = json_object_iter_next(stored, at)) {
        const char *name = json_object_iter_key(at);
        if (!members_have(functions->wanted, name) && !members_have(functions->sent, name))
            key_report_key(report, KEY_WARNING_EXTRA_FUNCTION, slice_of_text(name));
    }
    json_decref(stored);
    return error;
}
