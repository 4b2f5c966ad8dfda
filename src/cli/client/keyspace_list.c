#include "cli/client/keyspace_list.h"

#include "base/check.h"
#include "base/percent.h"
#include "base/utf8.h"
#include "json/members.h"
#include "model/database.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { KEYSPACE_PATH_BYTES_MAX = 4096, MOVE_WAIT_MS = 6000 };

void keyspace_list_init(struct keyspace_list *list)
{
    *list = (struct keyspace_list){0};
}

void keyspace_list_release(struct keyspace_list *list)
{
    free(list->entries);
    keyspace_list_init(list);
}

static struct copies copies_of(const json_t *object)
{
    return (struct copies){.wanted = members_number(object, "copies"),
                           .held = members_number(object, "copies_held"),
                           .cross_slot_calls =
                               members_number(json_object_get(object, "cross_slot"), "calls"),
                           .moves_left = members_number(object, "moves_left")};
}

void copies_text(const struct copies *copies, char text[COPIES_TEXT_BYTES])
{
    unsigned long long wanted = copies->wanted;
    const char *noun = wanted == 1 ? "copy, so a disk failure loses data" : "copies";
    text[0] = '\0';
    if (wanted > 0 && copies->held < wanted)
        snprintf(text, COPIES_TEXT_BYTES, "each key will have %llu %s; the current minimum is %llu",
                 wanted, noun, (unsigned long long)copies->held);
    else if (wanted > 0)
        snprintf(text, COPIES_TEXT_BYTES, "each key has %llu %s", wanted, noun);
}

void copies_print(const struct copies *copies)
{
    char text[COPIES_TEXT_BYTES];
    copies_text(copies, text);
    if (text[0] != '\0')
        printf("%s\n", text);
    if (copies->moves_left > 0)
        printf("the move is still running: 'brusio nodes' shows its progress\n");
    if (copies->cross_slot_calls > 0)
        printf("commands with keys in several slots now fail with CROSSSLOT; the last day had "
               "%" PRIu64 "\n",
               copies->cross_slot_calls);
}

void copies_add_json(const struct copies *copies, json_t *object)
{
    if (copies->wanted == 0)
        return;
    json_object_set_new(object, "copies", json_integer((json_int_t)copies->wanted));
    json_object_set_new(object, "copies_held", json_integer((json_int_t)copies->held));
    json_object_set_new(object, "moves_left", json_integer((json_int_t)copies->moves_left));
    if (copies->cross_slot_calls > 0)
        members_put_number(object, "cross_slot_calls", copies->cross_slot_calls);
}

static bool has_selectable_id(const json_t *all, uint32_t id)
{
    for (size_t i = 0; i < json_array_size(all); i++) {
        const json_t *other = json_array_get(all, i);
        if (members_number(other, "id") == id && !json_is_true(json_object_get(other, "family")))
            return true;
    }
    return false;
}

struct database_number keyspace_database_of(const json_t *keyspace, const json_t *all)
{
    const json_t *stated = json_object_get(keyspace, "database");
    const char *name = json_string_value(json_object_get(keyspace, "name"));
    uint32_t id = (uint32_t)members_number(keyspace, "id");
    uint32_t number = 0;
    if (stated != NULL)
        return (struct database_number){json_is_integer(stated),
                                        (uint32_t)json_integer_value(stated)};
    if (name == NULL || !members_have(keyspace, "id") ||
        json_is_true(json_object_get(keyspace, "family")))
        return (struct database_number){.is_set = false};
    bool follows_name = slice_equal(members_slice(keyspace, "mode"), slice_of_text("strong")) &&
                        database_derives_from_name(name, id, &number) &&
                        !has_selectable_id(all, number);
    return (struct database_number){.is_set = true, .value = follows_name ? number : id};
}

static void decode_entry(struct keyspace_entry *entry, const json_t *object, const json_t *all)
{
    const char *name = json_string_value(json_object_get(object, "name"));
    const char *strategy = json_string_value(json_object_get(object, "strategy"));
    const char *mode = json_string_value(json_object_get(object, "mode"));
    *entry = (struct keyspace_entry){
        .id = members_number(object, "id"),
        .database = keyspace_database_of(object, all),
        .shards = members_number(object, "shards"),
        .replication_factor = members_number(object, "replication_factor"),
        .min_in_sync = members_number(object, "min_in_sync"),
        .has_auto_minimum = json_is_true(json_object_get(object, "min_in_sync_auto")),
        .copies = copies_of(object),
        .has_size = json_is_integer(json_object_get(object, "size_bytes")),
        .size_bytes = members_number(object, "size_bytes"),
        .size_limit_bytes = members_number(object, "size_limit_bytes"),
        .is_family = json_is_true(json_object_get(object, "family")),
        .is_scattered = json_is_true(json_object_get(object, "scattered")),
        .is_signed = json_is_true(json_object_get(object, "signed")),
        .is_first_wins = json_is_true(json_object_get(object, "first_wins")),
        .is_paused = json_is_true(json_object_get(object, "paused")),
        .primary = members_number(object, "primary"),
        .retention_ms = members_number(object, "retention_ms")};
    snprintf(entry->name, sizeof entry->name, "%s", name != NULL ? name : "");
    snprintf(entry->strategy, sizeof entry->strategy, "%s", strategy != NULL ? strategy : "");
    members_copy(entry->eviction, sizeof entry->eviction, object, "eviction");
    snprintf(entry->mode, sizeof entry->mode, "%s", mode != NULL ? mode : "");
}

enum err keyspace_list_fetch(struct keyspace_list *list, struct client *client,
                             struct errmsg *detail)
{
    json_t *answer = NULL;
    enum err e = client_ask_json(client, METHOD_GET, "/v1/keyspaces", NULL, &answer, detail);
    if (e != ERR_OK)
        return e;
    const json_t *keyspaces = json_object_get(answer, "keyspaces");
    size_t count = json_array_size(keyspaces);
    if (!json_is_array(keyspaces) || count > KEYSPACE_LIST_MAX) {
        e = errmsg_set(detail, ERR_CORRUPT, "the server's reply contains no list of keyspaces");
    } else {
        keyspace_list_release(list);
        list->entries = memory_zeroed(count > 0 ? count : 1, sizeof *list->entries);
        list->count = count;
        for (size_t i = 0; i < count; i++)
            decode_entry(&list->entries[i], json_array_get(keyspaces, i), keyspaces);
    }
    json_decref(answer);
    return e;
}

const struct keyspace_entry *keyspace_list_find(const struct keyspace_list *list, const char *name)
{
    for (size_t i = 0; i < list->count; i++) {
        if (strcmp(list->entries[i].name, name) == 0)
            return &list->entries[i];
    }
    return NULL;
}

const struct keyspace_entry *keyspace_list_find_database(const struct keyspace_list *list,
                                                         uint32_t number)
{
    for (size_t i = 0; i < list->count; i++)
        if (list->entries[i].database.is_set && list->entries[i].database.value == number)
            return &list->entries[i];
    return NULL;
}

static json_t *encode_settings(const struct keyspace_settings *settings)
{
    const struct {
        const char *name;
        uint64_t value;
    } numbers[] = {
        {"database", settings->database},
        {"replication_factor", settings->replication_factor},
        {"min_in_sync", settings->min_in_sync},
        {"rumor_k", settings->rumor_k},
        {"rumor_ms", settings->rumor_ms},
        {"anti_entropy_ms", settings->anti_entropy_ms},
        {"audit_ms", settings->audit_ms},
        {"retention_ms", settings->retention_ms},
        {"outcome_retention_ms", settings->outcome_retention_ms},
        {"stability_ms", settings->stability_ms},
    };
    json_t *body = json_object();
    if (settings->mode != NULL)
        json_object_set_new(body, "mode", json_string(settings->mode));
    if (settings->strategy != NULL)
        json_object_set_new(body, "strategy", json_string(settings->strategy));
    if (settings->primaries != NULL)
        json_object_set_new(body, "primaries", json_string(settings->primaries));
    if (settings->options != NULL)
        json_object_update(body, settings->options);
    if (settings->is_family)
        json_object_set_new(body, "family", json_true());
    if (settings->is_first_wins)
        json_object_set_new(body, "first_wins", json_true());
    if (settings->is_paused)
        json_object_set_new(body, "paused", json_true());
    if (settings->is_signed)
        json_object_set_new(body, "signed", json_true());
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) {
        if (numbers[i].value > 0)
            json_object_set_new(body, numbers[i].name, json_integer((json_int_t)numbers[i].value));
    }
    if (settings->min_in_sync == MIN_IN_SYNC_AUTO)
        json_object_set_new(body, "min_in_sync", json_string("auto"));
    return body;
}

// Asks for a change, and takes from the answer what it says of copies.
static enum err ask_for_copies(struct client *client, enum method method, const char *path,
                               const json_t *body, struct copies *copies, struct errmsg *detail)
{
    json_t *reply = NULL;
    char target[KEYSPACE_PATH_BYTES_MAX + 16];
    // The node must not wait for the move for longer than this client waits for the reply.
    snprintf(target, sizeof target, "%s%s", path,
             client->timeout_ms <= MOVE_WAIT_MS ? "?wait=false" : "");
    enum err e = client_ask_json(client, method, target, body, &reply, detail);
    if (e == ERR_OK && copies != NULL)
        *copies = copies_of(reply);
    json_decref(reply);
    return e;
}

enum err strategy_set(struct client *client, const char *strategy, uint64_t replication_factor,
                      struct copies *copies, struct errmsg *detail)
{
    struct keyspace_settings settings = {.strategy = strategy,
                                         .replication_factor = replication_factor};
    json_t *body = encode_settings(&settings);
    enum err e =
        ask_for_copies(client, METHOD_POST, "/set_replication_strategy", body, copies, detail);
    json_decref(body);
    return e;
}

enum err keyspace_create(struct client *client, const char *name,
                         const struct keyspace_settings *settings, struct copies *copies,
                         struct errmsg *detail)
{
    if (name[0] == '\0' || !utf8_is_valid(slice_of_text(name)))
        return errmsg_set(detail, ERR_INVALID, "a keyspace name must be valid UTF-8 and not empty");
    json_t *body = encode_settings(settings);
    json_object_set_new(body, "name", json_string(name));
    enum err e = ask_for_copies(client, METHOD_POST, "/v1/keyspaces", body, copies, detail);
    json_decref(body);
    return e;
}

// A cluster below LEVEL_0_8 cannot be told the number. It derives one below DATABASES_DEFAULT from
// the name, if the keyspace's ID is not such a number itself.
enum err keyspace_create_database(struct client *client, const struct keyspace_list *list,
                                  uint32_t number, struct errmsg *detail)
{
    const struct keyspace_entry *model = keyspace_list_find(list, KEYSPACE_DEFAULT);
    struct keyspace_settings settings = {.primaries = "one"};
    char name[KEYSPACE_NAME_BYTES_MAX + 1];
    struct errmsg reason;
    enum err error = ERR_OK;
    database_keyspace_name(number, name);
    if (model != NULL) {
        settings.strategy = model->strategy;
        settings.replication_factor = model->replication_factor;
        settings.min_in_sync = model->has_auto_minimum ? 0 : model->min_in_sync;
    }
    if (number >= DATABASES_DEFAULT) {
        settings.database = number;
    } else {
        json_t *body = json_pack("{si}", "next_keyspace_id", (int)DATABASES_DEFAULT);
        error = client_ask_json(client, METHOD_POST, "/v1/counters", body, NULL, &reason);
        json_decref(body);
    }
    if (error == ERR_OK)
        error = keyspace_create(client, name, &settings, NULL, &reason);
    if (error == ERR_OK)
        return ERR_OK;
    return errmsg_set(detail, error,
                      "cannot create the keyspace '%s' for database %" PRIu32 ": %.350s", name,
                      number, reason.text);
}

// Gives "<prefix><name><suffix>" with a closing NUL; to be released in any case.
static enum err make_path(struct buf *path, const char *prefix, const char *name,
                          const char *suffix, struct errmsg *detail)
{
    buf_init(path, KEYSPACE_PATH_BYTES_MAX);
    buf_append_slice(path, slice_of_text(prefix));
    percent_append(path, slice_of_text(name));
    buf_append_slice(path, slice_of_text(suffix));
    buf_append_u8(path, 0);
    return name[0] != '\0' && !path->overflown
               ? ERR_OK
               : errmsg_set(detail, ERR_INVALID, "a keyspace name must be 1 to %d bytes long",
                            KEYSPACE_NAME_BYTES_MAX);
}

enum err keyspace_change(struct client *client, const char *name,
                         const struct keyspace_settings *settings, struct copies *copies,
                         struct errmsg *detail)
{
    struct buf path;
    json_t *body = encode_settings(settings);
    enum err e = make_path(&path, "/v1/keyspaces/", name, "", detail);
    if (e == ERR_OK)
        e = ask_for_copies(client, METHOD_PATCH, (const char *)path.bytes, body, copies, detail);
    json_decref(body);
    buf_release(&path);
    return e;
}

enum err keyspace_cross_slot(struct client *client, const char *name, json_t **report,
                             struct errmsg *detail)
{
    struct buf path;
    enum err e = make_path(&path, "/v1/cluster/cross-slot?keyspace=", name, "", detail);
    if (e == ERR_OK)
        e = client_ask_json(client, METHOD_GET, (const char *)path.bytes, NULL, report, detail);
    buf_release(&path);
    return e;
}

enum err keyspace_plan_regroup(struct client *client, const char *name, json_t **plan,
                               struct errmsg *detail)
{
    struct buf path;
    enum err e = make_path(&path, "/v1/cluster/plan?regroup=", name, "", detail);
    if (e == ERR_OK)
        e = client_ask_json(client, METHOD_GET, (const char *)path.bytes, NULL, plan, detail);
    buf_release(&path);
    return e;
}

enum err keyspace_regroup(struct client *client, const char *name, struct copies *copies,
                          struct errmsg *detail)
{
    struct buf path;
    enum err e = make_path(&path, "/v1/keyspaces/", name, "/regroup", detail);
    if (e == ERR_OK)
        e = ask_for_copies(client, METHOD_POST, (const char *)path.bytes, NULL, copies, detail);
    buf_release(&path);
    return e;
}

enum err keyspace_resume(struct client *client, const char *name, struct errmsg *detail)
{
    struct buf path;
    enum err e = make_path(&path, "/v1/keyspaces/", name, "/resume", detail);
    if (e == ERR_OK)
        e = client_ask_json(client, METHOD_POST, (const char *)path.bytes, NULL, NULL, detail);
    buf_release(&path);
    return e;
}

enum err keyspace_lost_decisions(struct client *client, const char *name, const char *digest,
                                 json_t **answer, struct errmsg *detail)
{
    char suffix[64] = "/lost-decisions";
    struct buf path;
    if (digest != NULL)
        snprintf(suffix, sizeof suffix, "/lost-decisions?digest=%.16s", digest);
    enum err e = make_path(&path, "/v1/keyspaces/", name, suffix, detail);
    if (e == ERR_OK)
        e = client_ask_json(client, digest != NULL ? METHOD_POST : METHOD_GET,
                            (const char *)path.bytes, NULL, answer, detail);
    buf_release(&path);
    return e;
}

enum err keyspace_discard_lost(struct client *client, const char *name, struct errmsg *detail)
{
    struct buf path;
    enum err e = make_path(&path, "/v1/keyspaces/", name, "/lost-decisions", detail);
    if (e == ERR_OK)
        e = client_ask_json(client, METHOD_DELETE, (const char *)path.bytes, NULL, NULL, detail);
    buf_release(&path);
    return e;
}

enum err keyspace_doubts(struct client *client, const char *name, json_t *resolution,
                         json_t **answer, struct errmsg *detail)
{
    struct buf path;
    enum err e = make_path(&path, "/v1/keyspaces/", name, "/doubts", detail);
    if (e == ERR_OK)
        e = client_ask_json(client, resolution != NULL ? METHOD_POST : METHOD_GET,
                            (const char *)path.bytes, resolution, answer, detail);
    buf_release(&path);
    return e;
}

enum err keyspace_hand_over(struct client *client, const char *name, uint64_t node, json_t **answer,
                            struct errmsg *detail)
{
    struct buf path;
    json_t *body = json_object();
    if (node != 0)
        members_put_number(body, "node_id", node);
    enum err e = make_path(&path, "/v1/keyspaces/", name, "/handover", detail);
    if (e == ERR_OK)
        e = client_ask_json(client, METHOD_POST, (const char *)path.bytes, body, answer, detail);
    json_decref(body);
    buf_release(&path);
    return e;
}

enum err keyspace_delete(struct client *client, const char *name, struct errmsg *detail)
{
    struct buf path;
    enum err e = make_path(&path, "/v1/keyspaces/", name, "", detail);
    if (e == ERR_OK)
        e = client_ask_json(client, METHOD_DELETE, (const char *)path.bytes, NULL, NULL, detail);
    buf_release(&path);
    return e;
}

enum err keyspace_channels(struct client *client, const char *name, json_t **channels,
                           struct errmsg *detail)
{
    struct buf path;
    json_t *answer = NULL;
    enum err e = make_path(&path, "/v1/keyspaces/", name, "", detail);
    if (e == ERR_OK)
        e = client_ask_json(client, METHOD_GET, (const char *)path.bytes, NULL, &answer, detail);
    *channels = json_incref(json_object_get(json_object_get(answer, "keyspace"), "channels"));
    json_decref(answer);
    buf_release(&path);
    return e;
}
