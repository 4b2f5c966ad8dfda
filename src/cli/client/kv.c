#include "cli/client/kv.h"

#include "base/percent.h"
#include "base/utf8.h"

#include <inttypes.h>
#include <stdio.h>

// A node accepts 32 KiB for the request line and the headers together.
enum { PATH_BYTES_MAX = 24 * 1024 };

// Starts "<route><keyspace>" in `path`.
static void begin_path(struct buf *path, const char *route, const char *keyspace)
{
    buf_init(path, PATH_BYTES_MAX);
    buf_append_slice(path, slice_of_text(route));
    percent_append(path, slice_of_text(keyspace));
}

// Starts "<route><keyspace>/<key>" in `path`.
static enum err key_path(struct buf *path, const char *route, const char *keyspace,
                         struct slice key, struct errmsg *detail)
{
    begin_path(path, route, keyspace);
    // Without a key the path would name the list of all keys.
    if (key.length == 0 || keyspace[0] == '\0')
        return errmsg_set(detail, ERR_INVALID, "the %s must not be empty",
                          key.length == 0 ? "key" : "keyspace");
    buf_append_u8(path, '/');
    percent_append(path, key);
    return ERR_OK;
}

static enum err end_path(struct buf *path, struct errmsg *detail)
{
    buf_append_u8(path, 0);
    return path->overflown
               ? errmsg_set(detail, ERR_TOO_LARGE,
                            "the key is too long for a URL: the limit is %d KiB after "
                            "percent-encoding; 'brusio txn' accepts keys of up to 64 KiB",
                            PATH_BYTES_MAX / 1024)
               : ERR_OK;
}

static void append_argument(struct buf *path, const char **separator, const char *name,
                            const char *value)
{
    buf_append_format(path, "%s%s=", *separator, name);
    percent_append(path, slice_of_text(value));
    *separator = "&";
}

enum err kv_get(struct client *client, const char *keyspace, struct slice key,
                const struct kv_view *view, struct answer *answer, struct errmsg *detail)
{
    struct buf path;
    struct kv_view wanted = view != NULL ? *view : (struct kv_view){0};
    enum err e = key_path(&path, "/v1/kv/", keyspace, key, detail);
    if (e != ERR_OK)
        goto done;
    // Both at once are refused by either kind of keyspace.
    const char *separator = "?";
    if (wanted.local)
        append_argument(&path, &separator, "consistency", "local");
    if (wanted.stable)
        append_argument(&path, &separator, "view", "stable");
    if (wanted.after != NULL)
        append_argument(&path, &separator, "after", wanted.after);
    e = end_path(&path, detail);
    if (e != ERR_OK)
        goto done;
    struct request request = {
        .method = METHOD_GET, .path = (const char *)path.bytes, .accepts_json = wanted.versions};
    e = client_ask(client, &request, answer, detail);
done:
    buf_release(&path);
    return e;
}

// Puts the condition's ETag between quotes when it has none.
static enum err set_condition(struct request *request, char quoted[ETAG_BYTES_MAX + 2],
                              const struct kv_condition *condition, struct errmsg *detail)
{
    if (condition == NULL)
        return ERR_OK;
    request->if_absent = condition->absent;
    const char *etag = condition->etag;
    if (etag == NULL)
        return ERR_OK;
    size_t length = strlen(etag);
    if (length == 0 || length >= ETAG_BYTES_MAX || !utf8_is_valid(slice_of_text(etag)) ||
        strpbrk(etag, "\r\n") != NULL)
        return errmsg_set(detail, ERR_INVALID, "'%.100s' is not a valid ETag", etag);
    bool bare = etag[0] != '"' && strcmp(etag, "*") != 0;
    snprintf(quoted, ETAG_BYTES_MAX + 2, bare ? "\"%s\"" : "%s", etag);
    request->if_match = quoted;
    return ERR_OK;
}

// Sends a change of one key. `ttl_s` is 0 for none.
static enum err change(struct client *client, const char *keyspace, struct slice key,
                       uint64_t ttl_s, struct request *request,
                       const struct kv_condition *condition, struct kv_outcome *outcome,
                       struct errmsg *detail)
{
    struct answer answer;
    answer_init(&answer);
    struct buf path;
    char quoted[ETAG_BYTES_MAX + 2];
    enum err e = key_path(&path, "/v1/kv/", keyspace, key, detail);
    if (e == ERR_OK && ttl_s > 0)
        buf_append_format(&path, "?ttl=%" PRIu64, ttl_s);
    if (e == ERR_OK)
        e = end_path(&path, detail);
    if (e == ERR_OK)
        e = set_condition(request, quoted, condition, detail);
    if (e == ERR_OK) {
        request->path = (const char *)path.bytes;
        e = client_ask(client, request, &answer, detail);
    }
    *outcome = (struct kv_outcome){.created = answer.status == 201};
    if (answer.state[0] != '\0')
        outcome->state = strcmp(answer.state, "stable") == 0 ? "final" : "tentative";
    memcpy(outcome->etag, answer.etag, sizeof outcome->etag);
    answer_release(&answer);
    buf_release(&path);
    return e;
}

enum err kv_put(struct client *client, const char *keyspace, struct slice key, struct slice value,
                const struct kv_condition *condition, struct kv_outcome *outcome,
                struct errmsg *detail)
{
    return kv_put_for(client, keyspace, key, value, 0, condition, outcome, detail);
}

enum err kv_put_for(struct client *client, const char *keyspace, struct slice key,
                    struct slice value, uint64_t ttl_s, const struct kv_condition *condition,
                    struct kv_outcome *outcome, struct errmsg *detail)
{
    struct request request = {
        .method = METHOD_PUT, .body = value, .content_type = "application/octet-stream"};
    return change(client, keyspace, key, ttl_s, &request, condition, outcome, detail);
}

enum err kv_put_many(struct client *client, const char *keyspace, struct slice entries,
                     uint64_t *written, struct errmsg *detail)
{
    struct buf path;
    struct answer answer;
    begin_path(&path, "/v1/kv/", keyspace);
    answer_init(&answer);
    enum err e = end_path(&path, detail);
    struct request request = {.method = METHOD_POST,
                              .path = (const char *)path.bytes,
                              .body = entries,
                              .content_type = "application/octet-stream"};
    if (e == ERR_OK)
        e = client_ask(client, &request, &answer, detail);
    json_t *reply = e == ERR_OK
                        ? json_loadb((const char *)answer.body.bytes, answer.body.length, 0, NULL)
                        : NULL;
    *written = (uint64_t)json_integer_value(json_object_get(reply, "written"));
    json_decref(reply);
    answer_release(&answer);
    buf_release(&path);
    return e;
}

enum err kv_delete(struct client *client, const char *keyspace, struct slice key,
                   const struct kv_condition *condition, struct errmsg *detail)
{
    struct kv_outcome outcome;
    return kv_delete_with_outcome(client, keyspace, key, condition, &outcome, detail);
}

enum err kv_delete_with_outcome(struct client *client, const char *keyspace, struct slice key,
                                const struct kv_condition *condition, struct kv_outcome *outcome,
                                struct errmsg *detail)
{
    struct request request = {.method = METHOD_DELETE};
    return change(client, keyspace, key, 0, &request, condition, outcome, detail);
}

static void append_parameter(struct buf *path, const char *name, const char *value)
{
    if (value == NULL)
        return;
    buf_append_format(path, "&%s=", name);
    percent_append(path, slice_of_text(value));
}

static enum err ask_about_write(struct client *client, enum method method, const char *keyspace,
                                struct slice key, const char *version, uint64_t wait_s,
                                json_t **write, struct errmsg *detail)
{
    struct buf path;
    enum err e = key_path(&path, "/v1/writes/", keyspace, key, detail);
    buf_append_format(&path, "?wait=%" PRIu64, wait_s);
    append_parameter(&path, "version", version);
    if (e == ERR_OK)
        e = end_path(&path, detail);
    if (e == ERR_OK)
        e = client_ask_json(client, method, (const char *)path.bytes, NULL, write, detail);
    buf_release(&path);
    return e;
}

enum err kv_write_outcome(struct client *client, const char *keyspace, struct slice key,
                          const char *version, uint64_t wait_s, json_t **write,
                          struct errmsg *detail)
{
    return ask_about_write(client, METHOD_GET, keyspace, key, version, wait_s, write, detail);
}

enum err kv_dismiss(struct client *client, const char *keyspace, struct slice key,
                    const char *version, struct errmsg *detail)
{
    return ask_about_write(client, METHOD_DELETE, keyspace, key, version, 0, NULL, detail);
}

enum err kv_conflicts(struct client *client, const char *keyspace, const char *prefix,
                      struct slice cursor, json_t **page, struct errmsg *detail)
{
    struct buf path;
    struct answer answer;
    answer_init(&answer);
    begin_path(&path, "/v1/changes/", keyspace);
    buf_append_format(&path, "?conflicts=true&values=false&limit=1000");
    append_parameter(&path, "prefix", prefix);
    enum err e = end_path(&path, detail);
    struct request request = {.method = METHOD_POST,
                              .path = (const char *)path.bytes,
                              .body = cursor,
                              .content_type = "text/plain",
                              .is_idempotent = true};
    if (e == ERR_OK)
        e = client_ask(client, &request, &answer, detail);
    *page = e == ERR_OK ? json_loadb((const char *)answer.body.bytes, answer.body.length,
                                     JSON_ALLOW_NUL, NULL)
                        : NULL;
    if (e == ERR_OK && *page == NULL)
        e = errmsg_set(detail, ERR_CORRUPT, "the server's reply contains no list of conflicts");
    answer_release(&answer);
    buf_release(&path);
    return e;
}

enum err kv_list(struct client *client, const char *keyspace, const struct kv_range *range,
                 uint64_t limit, const char *cursor, json_t **page, struct errmsg *detail)
{
    struct buf path;
    *page = NULL;
    begin_path(&path, "/v1/kv/", keyspace);
    buf_append_format(&path, "?limit=%llu", (unsigned long long)limit);
    append_parameter(&path, "prefix", range->prefix);
    append_parameter(&path, "start", range->start);
    append_parameter(&path, "end", range->end);
    append_parameter(&path, "delimiter", range->delimiter);
    append_parameter(&path, "values", range->with_values ? "true" : NULL);
    append_parameter(&path, "cursor", cursor);
    enum err e = end_path(&path, detail);
    if (e == ERR_OK)
        e = client_ask_json(client, METHOD_GET, (const char *)path.bytes, NULL, page, detail);
    if (e == ERR_OK && !json_is_array(json_object_get(*page, "keys")))
        e = errmsg_set(detail, ERR_CORRUPT, "the server's reply contains no list of keys");
    if (e != ERR_OK) {
        json_decref(*page);
        *page = NULL;
    }
    buf_release(&path);
    return e;
}

enum err kv_collection_page(struct client *client, const char *keyspace, struct slice key,
                            const char *cursor, json_t **page, struct errmsg *detail)
{
    struct buf path;
    enum err e = key_path(&path, "/v1/collections/", keyspace, key, detail);
    buf_append_slice(&path, slice_of_text("?limit=1000&cursor="));
    percent_append(&path, slice_of_text(cursor));
    if (e == ERR_OK)
        e = end_path(&path, detail);
    if (e == ERR_OK)
        e = client_ask_json(client, METHOD_GET, (const char *)path.bytes, NULL, page, detail);
    buf_release(&path);
    return e;
}

enum err kv_watch_path(const char *keyspace, struct slice prefix, struct buf *path,
                       struct errmsg *detail)
{
    buf_init(path, PATH_BYTES_MAX);
    buf_append_slice(path, slice_of_text("/v1/watch/"));
    percent_append(path, slice_of_text(keyspace));
    buf_append_slice(path, slice_of_text("?prefix="));
    percent_append(path, prefix);
    return end_path(path, detail);
}
