#include "cli/backup/contents.h"

#include "base/check.h"
#include "base/percent.h"
#include "base/utc_time.h"
#include "cli/backup/agreement.h"
#include "cli/session/crew.h"
#include "cli/backup/cut.h"
#include "cli/session/key_pages.h"
#include "cli/client/kv.h"
#include "cli/client/version_list.h"
#include "model/slot.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdlib.h>

enum { ITEMS_MAX = 65536, PATH_BYTES_MAX = 4096 };

// --- which there are

static bool is_true(const json_t *object, const char *name)
{
    return json_is_true(json_object_get(object, name));
}

static void add_item(struct contents *contents, const struct signed_family *family,
                     const char *name, const json_t *settings, bool is_channel)
{
    const char *mode = json_string_value(json_object_get(settings, "mode"));
    bool is_signed = is_true(settings, "signed");
    bool is_known = signed_family_channel(family, name) != NULL ||
                    (family != NULL && strcmp(name, family->name) == 0);
    if (is_signed && !is_known) {
        contents->left_out++;
        return;
    }
    contents->items =
        memory_resize(contents->items, (contents->count + 1) * sizeof *contents->items);
    contents->items[contents->count++] =
        (struct content){.name = memory_copy(name, strlen(name) + 1),
                         .settings = json_deep_copy(settings),
                         .is_strong = mode != NULL && strcmp(mode, "strong") == 0,
                         .is_family = !is_channel && is_true(settings, "family"),
                         .is_signed = is_signed,
                         .is_channel = is_channel};
}

// One keyspace as the server tells of it alone: with its channels, if it is a family.
static enum err ask_for(struct session *session, const char *name, json_t **keyspace,
                        struct errmsg *detail)
{
    struct buf path;
    json_t *answer = NULL;
    buf_init(&path, PATH_BYTES_MAX);
    buf_append_slice(&path, slice_of_text("/v1/keyspaces/"));
    percent_append(&path, slice_of_text(name));
    buf_append_u8(&path, 0);
    enum err error = name[0] == '\0' || path.overflown
                         ? errmsg_set(detail, ERR_INVALID, "that is no name of a keyspace")
                         : client_ask_json(&session->client, METHOD_GET, (const char *)path.bytes,
                                           NULL, &answer, detail);
    *keyspace = json_incref(json_object_get(answer, "keyspace"));
    if (error == ERR_OK && *keyspace == NULL)
        error = errmsg_set(detail, ERR_CORRUPT, "the server's answer holds no keyspace");
    json_decref(answer);
    buf_release(&path);
    return error;
}

static enum err add_named(struct contents *contents, struct session *session, const char *name,
                          struct errmsg *detail)
{
    json_t *keyspace = NULL;
    const json_t *channel;
    size_t i;
    enum err error = ask_for(session, name, &keyspace, detail);
    if (error == ERR_OK) {
        add_item(contents, session->signed_family, name, keyspace,
                 json_object_get(keyspace, "channel") != NULL);
        json_array_foreach(json_object_get(keyspace, "channels"), i, channel)
        {
            char path[PATH_BYTES_MAX];
            snprintf(path, sizeof path, "%s/%s", name, json_string_value(channel));
            add_item(contents, session->signed_family, path, keyspace, true);
        }
    }
    json_decref(keyspace);
    return error;
}

enum err contents_find(struct contents *contents, struct session *session, const char *name,
                       struct errmsg *detail)
{
    json_t *answer = NULL;
    const json_t *keyspace;
    size_t i;
    *contents = (struct contents){.one_moment = true, .agreed = true};
    if (name != NULL)
        return add_named(contents, session, name, detail);
    enum err error =
        client_ask_json(&session->client, METHOD_GET, "/v1/keyspaces", NULL, &answer, detail);
    json_array_foreach(json_object_get(answer, "keyspaces"), i, keyspace)
    {
        const char *text = json_string_value(json_object_get(keyspace, "name"));
        if (error == ERR_OK && text != NULL && contents->count < ITEMS_MAX)
            error = add_named(contents, session, text, detail);
    }
    json_decref(answer);
    return error;
}

void contents_release(struct contents *contents)
{
    for (size_t i = 0; i < contents->count; i++) {
        free(contents->items[i].name);
        json_decref(contents->items[i].settings);
    }
    free(contents->items);
    *contents = (struct contents){0};
}

void content_digest_text(const struct content *content, char text[CONTENT_DIGEST_BYTES])
{
    snprintf(text, CONTENT_DIGEST_BYTES, "%016" PRIx64 "%016" PRIx64, content->digest.sum_high,
             content->digest.sum_low);
}

struct hash128 content_entry_hash(bool is_signed, const struct snapshot_entry *entry)
{
    struct snapshot_entry named = {.key = entry->key};
    return snapshot_entry_hash(is_signed ? &named : entry);
}

// --- what they hold

struct walk {
    struct contents *contents;
    contents_visit *visit;
    void *context;
    const size_t *places; // of strong keyspaces, among the items
    size_t item;          // the optimistic one that is read
    uint64_t behind;      // slots of those after it
    pthread_mutex_t mutex;
    struct crew *crew;
};

static enum err take(struct walk *walk, size_t item, const struct snapshot_entry *entry,
                     uint64_t left, struct errmsg *detail)
{
    struct content *content = &walk->contents->items[item];
    digest_add(&content->digest, content_entry_hash(content->is_signed, entry));
    return walk->visit == NULL ? ERR_OK : walk->visit(walk->context, item, entry, left, detail);
}

static enum err take_strong(void *context, size_t keyspace, const struct snapshot_entry *entry,
                            uint64_t left, struct errmsg *detail)
{
    struct walk *walk = context;
    return take(walk, walk->places[keyspace], entry, left + walk->behind, detail);
}

static enum err walk_strong(struct walk *walk, struct session *session, struct errmsg *detail)
{
    struct contents *contents = walk->contents;
    const char **names = memory_zeroed(contents->count + 1, sizeof *names);
    size_t *places = memory_zeroed(contents->count + 1, sizeof *places);
    struct cut *cut = NULL;
    size_t count = 0;
    for (size_t i = 0; i < contents->count; i++) {
        if (!contents->items[i].is_strong)
            continue;
        names[count] = contents->items[i].name;
        places[count++] = i;
    }
    walk->places = places;
    walk->behind = (contents->count - count) * SLOTS;
    enum err error = cut_begin(session, names, count, &cut, detail);
    if (error == ERR_OK) {
        contents->one_moment = count == 0 || cut_is_one_moment(cut);
        error = cut_read(cut, take_strong, walk, detail);
        cut_end(cut);
    }
    free(places);
    free(names);
    return error;
}

// On a thread of the crew.
static enum err read_key(void *context, struct client *client, const struct crew_job *job,
                         struct errmsg *detail)
{
    struct walk *walk = context;
    struct version_list versions;
    struct answer answer;
    struct kv_view view = {.versions = true};
    answer_init(&answer);
    version_list_init(&versions);
    enum err error = kv_get(client, walk->contents->items[walk->item].name, buf_slice(&job->key),
                            &view, &answer, detail);
    if (error == ERR_OK)
        error = version_list_decode(&versions, buf_slice(&answer.body), detail);
    if (error == ERR_OK) {
        const struct version_entry *winner = &versions.entries[0];
        struct snapshot_entry entry = {.key = buf_slice(&job->key),
                                       .value = buf_slice(&winner->value)};
        if (utc_time_parse(slice_of_text(winner->expires), &entry.expiry_ms) != ERR_OK)
            entry.expiry_ms = 0; // it does not expire
        pthread_mutex_lock(&walk->mutex);
        error = take(walk, walk->item, &entry, walk->behind + SLOTS - 1 - slot_of_key(entry.key),
                     detail);
        pthread_mutex_unlock(&walk->mutex);
    }
    version_list_release(&versions);
    answer_release(&answer);
    return error == ERR_NOT_FOUND ? ERR_OK : error; // deleted meanwhile
}

static enum err take_signed(void *context, const struct sha256 *id, const json_t *thing,
                            struct errmsg *detail)
{
    struct walk *walk = context;
    char *text = json_dumps(thing, JSON_COMPACT);
    CHECK(text != NULL);
    struct snapshot_entry entry = {.key = slice_of(id, sizeof *id), .value = slice_of_text(text)};
    enum err error = take(walk, walk->item, &entry, walk->behind, detail);
    free(text);
    return error;
}

static enum err walk_optimistic(struct walk *walk, struct session *session, size_t item,
                                struct errmsg *detail)
{
    uint64_t number;
    struct errmsg other = {""};
    walk->item = item;
    walk->behind -= SLOTS;
    if (walk->contents->items[item].is_family)
        return ERR_OK;
    walk->contents->agreed &= agreement_await(session, walk->contents->items[item].name);
    // Another node may not have all that this one lists.
    struct session *here = memory_copy(session, sizeof *session);
    client_keep_to_current(&here->client);
    const struct content *content = &walk->contents->items[item];
    enum err error;
    if (content->is_signed) {
        error = here->signed_family->read(&here->client,
                                          signed_family_channel(here->signed_family, content->name),
                                          take_signed, walk, detail);
        goto done;
    }
    error = crew_begin(here, read_key, walk, &walk->crew, detail);
    if (error != ERR_OK)
        goto done;
    error = key_pages_walk(&here->client, walk->contents->items[item].name, NULL, crew_give_key,
                           walk->crew, detail);
    enum err worked = crew_end(walk->crew, &number, &other);
    if (error == ERR_OK && worked != ERR_OK) {
        *detail = other;
        error = worked;
    }
done:
    free(here);
    return error;
}

enum err contents_walk(struct contents *contents, struct session *session, contents_visit *visit,
                       void *context, struct errmsg *detail)
{
    struct walk walk = {.contents = contents,
                        .visit = visit,
                        .context = context,
                        .mutex = PTHREAD_MUTEX_INITIALIZER};
    enum err error = walk_strong(&walk, session, detail);
    for (size_t i = 0; i < contents->count && error == ERR_OK; i++)
        if (!contents->items[i].is_strong)
            error = walk_optimistic(&walk, session, i, detail);
    return error;
}
