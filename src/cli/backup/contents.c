#include "cli/backup/contents.h"

#include "base/check.h"
#include "base/percent.h"
#include "cli/backup/cut.h"
#include "cli/client/values.h"
#include "cli/session/key_pages.h"
#include "json/members.h"
#include "model/slot.h"

#include <inttypes.h>
#include <stdlib.h>

enum { PATH_BYTES_MAX = 4096, CONTENTS_CONVERGENCE_WAIT_MS = 20000 };

// --- listing

static bool is_true(const json_t *object, const char *name)
{
    return json_is_true(json_object_get(object, name));
}

void contents_add(struct contents *contents, const char *name, const json_t *settings)
{
    bool is_channel = members_have(settings, "channel");
    json_t *copy = json_deep_copy(settings);
    members_put(copy, "name", json_string(name));
    json_object_del(copy, "channels");
    contents->items =
        memory_resize(contents->items, (contents->count + 1) * sizeof *contents->items);
    contents->items[contents->count++] = (struct content){
        .name = memory_copy(name, strlen(name) + 1),
        .settings = copy,
        .is_strong = slice_equal(members_slice(settings, "mode"), slice_of_text("strong")),
        .is_family = !is_channel && is_true(settings, "family"),
        .is_signed = is_true(settings, "signed"),
        .is_first_wins = is_true(settings, "first_wins"),
        .is_omitted = is_true(settings, CONTENT_OMITTED),
        .is_channel = is_channel};
}

// Fetches the settings of one keyspace, including the names of its channels if it has any. The
// caller owns `*keyspace`.
static enum err fetch_keyspace(struct session *session, const char *name, json_t **keyspace,
                               struct errmsg *detail)
{
    struct buf path;
    json_t *answer = NULL;
    buf_init(&path, PATH_BYTES_MAX);
    buf_append_slice(&path, slice_of_text("/v1/keyspaces/"));
    percent_append(&path, slice_of_text(name));
    buf_append_u8(&path, 0);
    enum err error = name[0] == '\0' || path.overflown
                         ? errmsg_set(detail, ERR_INVALID, "the keyspace name is empty or too long")
                         : client_ask_json(&session->client, METHOD_GET, (const char *)path.bytes,
                                           NULL, &answer, detail);
    *keyspace = json_incref(json_object_get(answer, "keyspace"));
    if (error == ERR_OK && *keyspace == NULL)
        error = errmsg_set(detail, ERR_CORRUPT, "the server's response contains no keyspace");
    json_decref(answer);
    buf_release(&path);
    return error;
}

static bool is_state_channel(const struct signed_family *family, const char *name)
{
    const char *channel = signed_family_channel(family, name);
    return channel != NULL && strcmp(channel, family->state_channel) == 0;
}

// Adds the channels of keyspace `name` to `contents`. Asks every member for its channels, because a
// single node may not have heard of a new channel yet.
static void add_channels(struct contents *contents, const struct session *session, const char *name,
                         json_t *settings)
{
    json_t *names = json_object();
    const json_t *listed = json_object_get(settings, "channels");
    const char *channel;
    json_t *unused;
    for (size_t i = 0; i < json_array_size(listed); i++)
        json_object_set_new(names, json_string_value(json_array_get(listed, i)), json_true());
    convergence_add_channels(&contents->convergence, name, names);
    json_object_del(settings, "channels");
    json_object_foreach(names, channel, unused)
    {
        char path[PATH_BYTES_MAX];
        snprintf(path, sizeof path, "%s/%s", name, channel);
        members_put(settings, "channel", json_string(channel));
        if (!is_state_channel(session->signed_family, path))
            contents_add(contents, path, settings);
    }
    json_decref(names);
}

static enum err add_named(struct contents *contents, struct session *session, const char *name,
                          struct errmsg *detail)
{
    const struct signed_family *family = session->signed_family;
    json_t *settings = NULL;
    enum err error = fetch_keyspace(session, name, &settings, detail);
    if (error != ERR_OK)
        return error;
    bool is_channel = members_have(settings, "channel");
    bool is_application = is_channel ? signed_family_channel(family, name) != NULL
                                     : is_true(settings, "family") && family != NULL &&
                                           strcmp(name, family->name) == 0;
    bool is_omitted = is_true(settings, "signed") && !is_application;
    if (is_channel && (is_omitted || is_state_channel(family, name)))
        error = errmsg_set(detail, ERR_INVALID,
                           "cannot read the signed channel '%s' separately from its parent "
                           "keyspace; use 'brusio bundle export'",
                           name);
    if (is_omitted)
        members_put(settings, CONTENT_OMITTED, json_true());
    if (error == ERR_OK)
        contents_add(contents, name, settings);
    if (!is_channel && !is_omitted && is_true(settings, "family"))
        add_channels(contents, session, name, settings);
    json_decref(settings);
    return error;
}

static enum err add_all(struct contents *contents, struct session *session, struct errmsg *detail)
{
    json_t *answer = NULL;
    enum err error =
        client_ask_json(&session->client, METHOD_GET, "/v1/keyspaces", NULL, &answer, detail);
    const json_t *keyspaces = json_object_get(answer, "keyspaces");
    for (size_t i = 0; i < json_array_size(keyspaces) && error == ERR_OK; i++) {
        const char *name = json_string_value(json_object_get(json_array_get(keyspaces, i), "name"));
        error = name != NULL ? add_named(contents, session, name, detail) : ERR_OK;
        error = error == ERR_NOT_FOUND ? ERR_OK : error; // deleted since it was listed
    }
    json_decref(answer);
    return error;
}

enum err contents_find(struct contents *contents, struct session *session, const char *name,
                       struct errmsg *detail)
{
    *contents = (struct contents){.converged = true};
    convergence_init(&contents->convergence, session, CONTENTS_CONVERGENCE_WAIT_MS);
    enum err error = name == NULL ? add_all(contents, session, detail)
                                  : add_named(contents, session, name, detail);
    if (error == ERR_OK && name != NULL)
        contents->items[0].is_requested = true;
    if (error == ERR_OK && contents->count > CONTENTS_MAX)
        error = errmsg_set(detail, ERR_TOO_LARGE,
                           "too many keyspaces and channels: the limit is %d; select one with "
                           "--keyspace",
                           CONTENTS_MAX);
    return error;
}

enum err contents_find_complete(struct contents *contents, struct session *session,
                                const char *name, struct errmsg *detail)
{
    bool has_optimistic = false;
    bool has_caught_up = false;
    enum err error = contents_find(contents, session, name, detail);
    for (size_t i = 0; i < contents->count; i++)
        has_optimistic |= !contents->items[i].is_strong;
    if (error == ERR_OK && has_optimistic)
        error = convergence_catch_up(session, &has_caught_up, detail);
    if (has_caught_up) { // the node may have learned of more channels
        contents_release(contents);
        error = contents_find(contents, session, name, detail);
    }
    contents->convergence.has_caught_up = has_caught_up;
    contents->one_moment = true;
    return error;
}

void contents_remove(struct contents *contents, size_t item)
{
    struct content *content = &contents->items[item];
    free(content->name);
    json_decref(content->settings);
    memmove(content, content + 1, (--contents->count - item) * sizeof *content);
}

void contents_release(struct contents *contents)
{
    for (size_t i = 0; i < contents->count; i++) {
        free(contents->items[i].name);
        json_decref(contents->items[i].settings);
    }
    free(contents->items);
    convergence_release(&contents->convergence);
    *contents = (struct contents){0};
}

void content_digest_text(const struct content *content, char text[CONTENT_DIGEST_BYTES])
{
    snprintf(text, CONTENT_DIGEST_BYTES, "%016" PRIx64 "%016" PRIx64, content->digest.sum_high,
             content->digest.sum_low);
}

// For a signed item, such as an annotation, only the key is hashed. The key is already a hash of
// the item's content, whereas the value is encoded differently in each cluster.
void content_add_entry(struct content *content, const struct snapshot_entry *entry)
{
    struct snapshot_entry key_only = {.key = entry->key};
    struct hash128 sum = snapshot_entry_summand(content->is_signed ? &key_only : entry);
    digest_merge(&content->digest, &(struct digest){.count = snapshot_entry_chunk(entry).is_last,
                                                    .sum_high = sum.high,
                                                    .sum_low = sum.low});
}

// --- reading

struct walk {
    struct contents *contents;
    contents_visit *visit;
    void *context;
    const size_t *places; // the index in `contents` of each strong keyspace
    size_t item;          // the index of the eventually consistent keyspace being read
    uint64_t behind;      // the number of slots in the keyspaces after the current one
};

static enum err take(struct walk *walk, size_t item, const struct snapshot_entry *entry,
                     uint64_t left, struct errmsg *detail)
{
    content_add_entry(&walk->contents->items[item], entry);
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
    enum err error = contents->one_moment
                         ? cut_begin(session, names, count, &cut, detail)
                         : cut_begin_unaligned(session, names, count, &cut, detail);
    if (error == ERR_OK) {
        error = cut_read(cut, take_strong, walk, detail);
        cut_end(cut);
    }
    free(places);
    free(names);
    return error;
}

static enum err take_signed(void *context, const struct sha256 *id, const json_t *item,
                            struct errmsg *detail)
{
    struct walk *walk = context;
    char *text = json_dumps(item, JSON_COMPACT);
    CHECK(text != NULL);
    struct snapshot_entry entry = {.key = slice_of(id, sizeof *id), .value = slice_of_text(text)};
    enum err error = take(walk, walk->item, &entry, walk->behind, detail);
    free(text);
    return error;
}

// The listed keys of an optimistic keyspace whose values have not been read yet.
struct key_queue {
    struct walk *walk;
    struct client *client;
    struct buf keys; // length-prefixed
    size_t count;
    enum err error;
    struct errmsg *detail;
};

static enum err take_values(struct walk *walk, struct slice entries, struct errmsg *detail)
{
    struct cursor in = cursor_of(entries);
    enum err error = ERR_OK;
    for (struct snapshot_entry entry; error == ERR_OK && snapshot_entry_next(&in, &entry);)
        error = take(walk, walk->item, &entry, walk->behind + SLOTS - 1 - slot_of_key(entry.key),
                     detail);
    return in.failed ? errmsg_set(detail, ERR_CORRUPT, "the server sent malformed values") : error;
}

static bool read_queued_keys(struct key_queue *queue)
{
    const char *keyspace = queue->walk->contents->items[queue->walk->item].name;
    struct cursor unread = cursor_of(buf_slice(&queue->keys));
    while (queue->error == ERR_OK && cursor_left(&unread) > 0) {
        struct buf entries;
        buf_init(&entries, SIZE_MAX);
        queue->error = values_read(queue->client, keyspace, &unread, &entries, queue->detail);
        if (queue->error == ERR_OK)
            queue->error = take_values(queue->walk, buf_slice(&entries), queue->detail);
        buf_release(&entries);
    }
    buf_clear(&queue->keys);
    queue->count = 0;
    return queue->error == ERR_OK;
}

static bool queue_key(void *context, struct slice key)
{
    struct key_queue *queue = context;
    buf_append_counted(&queue->keys, key);
    return ++queue->count < VALUES_KEYS_MAX || read_queued_keys(queue);
}

static enum err read_keys(struct walk *walk, struct client *client, struct errmsg *detail)
{
    struct key_queue queue = {.walk = walk, .client = client, .detail = detail};
    buf_init(&queue.keys, SIZE_MAX);
    enum err error = key_pages_walk(client, walk->contents->items[walk->item].name,
                                    walk->contents->prefix, queue_key, &queue, detail);
    if (error == ERR_OK && !read_queued_keys(&queue))
        error = queue.error;
    buf_release(&queue.keys);
    return error;
}

// Lists and reads the keys of an eventually consistent keyspace. Both steps use the same node,
// because other nodes may not have all the listed keys yet.
static enum err read_at(struct walk *walk, const struct session *session,
                        const struct client *client, struct errmsg *detail)
{
    const struct content *content = &walk->contents->items[walk->item];
    const struct signed_family *family = session->signed_family;
    struct client pinned = *client;
    client_keep_to_current(&pinned);
    return content->is_signed ? family->read(&pinned, signed_family_channel(family, content->name),
                                             take_signed, walk, detail)
                              : read_keys(walk, &pinned, detail);
}

static enum err walk_optimistic(struct walk *walk, struct session *session, size_t item,
                                struct errmsg *detail)
{
    const struct content *content = &walk->contents->items[item];
    const struct client *holder;
    walk->item = item;
    walk->behind -= SLOTS;
    if (content->is_family || content->is_omitted)
        return ERR_OK;
    bool converged = convergence_await(&walk->contents->convergence, content->name, &holder);
    walk->contents->converged &= converged;
    enum err error = read_at(walk, session, &session->client, detail);
    if (error != ERR_NOT_FOUND || content->digest.count > 0)
        return error;
    // The node that the client is connected to does not store this keyspace, for example because it
    // is at its channel limit. Read from a member that stores it. If no member stores the keyspace,
    // it is empty.
    if (holder != NULL)
        return read_at(walk, session, holder, detail);
    return converged && !content->is_requested ? ERR_OK : error;
}

enum err contents_walk(struct contents *contents, struct session *session, contents_visit *visit,
                       void *context, struct errmsg *detail)
{
    struct walk walk = {.contents = contents, .visit = visit, .context = context};
    enum err error = walk_strong(&walk, session, detail);
    for (size_t i = 0; i < contents->count && error == ERR_OK; i++)
        if (!contents->items[i].is_strong)
            error = walk_optimistic(&walk, session, i, detail);
    return error;
}

void contents_warn(const struct contents *contents)
{
    if (!contents->converged)
        fprintf(stderr, "brusio: could not confirm that all members agree on the optimistic "
                        "keyspaces, so the most recent writes to them may be missing\n");
}
