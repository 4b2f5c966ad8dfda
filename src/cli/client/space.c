#include "cli/client/space.h"

#include "base/check.h"
#include "base/percent.h"
#include "base/utf8.h"
#include "cli/client/peer_list.h"
#include "model/keyspace.h"

#include <stdlib.h>

enum { SPACE_PATH_BYTES_MAX = 4096, NAMES_SHOWN_MAX = 8 };

// "/v1/keyspaces/<name>/<what>" with a closing NUL; `query` may be NULL.
static enum err make_path(struct buf *path, const char *name, const char *what, const char *query,
                          struct errmsg *detail)
{
    buf_init(path, SPACE_PATH_BYTES_MAX);
    if (name[0] == '\0')
        return errmsg_set(detail, ERR_INVALID, "the keyspace name must not be empty");
    buf_append_slice(path, slice_of_text("/v1/keyspaces/"));
    percent_append(path, slice_of_text(name));
    buf_append_format(path, "/%s", what);
    if (query != NULL) {
        buf_append_slice(path, slice_of_text("?since="));
        percent_append(path, slice_of_text(query));
    }
    buf_append_u8(path, 0);
    return path->overflown
               ? errmsg_set(detail, ERR_TOO_LARGE, "the name is too long: the limit is %d bytes",
                            KEYSPACE_NAME_BYTES_MAX)
               : ERR_OK;
}

static enum err ask(struct client *client, enum method method, const char *name, const char *what,
                    const json_t *body, json_t **answer, struct errmsg *detail)
{
    struct buf path;
    enum err e = make_path(&path, name, what, NULL, detail);
    if (e == ERR_OK)
        e = client_ask_json(client, method, (const char *)path.bytes, body, answer, detail);
    buf_release(&path);
    return e;
}

enum err space_stability(struct client *client, const char *name, json_t **answer,
                         struct errmsg *detail)
{
    return ask(client, METHOD_GET, name, "stability", NULL, answer, detail);
}

struct download {
    FILE *out;
    uint64_t bytes;
};

static void write_piece(void *context, struct slice piece)
{
    struct download *download = context;
    download->bytes += fwrite(piece.bytes, 1, piece.length, download->out);
}

enum err space_export(struct client *client, const char *name, const char *since, FILE *out,
                      uint64_t *bytes, struct errmsg *detail)
{
    struct buf path;
    struct answer answer;
    struct download download = {.out = out};
    answer_init(&answer);
    enum err e = make_path(&path, name, "bundle", since, detail);
    struct request request = {.method = METHOD_GET,
                              .path = (const char *)path.bytes,
                              .take = write_piece,
                              .context = &download};
    if (e == ERR_OK)
        e = client_ask(client, &request, &answer, detail);
    *bytes = download.bytes;
    answer_release(&answer);
    buf_release(&path);
    return e;
}

enum err space_import(struct client *client, const char *name, FILE *bundle, json_t **answer,
                      struct errmsg *detail)
{
    struct buf path;
    struct answer said;
    answer_init(&said);
    *answer = NULL;
    enum err e = make_path(&path, name, "bundle", NULL, detail);
    struct request request = {.method = METHOD_POST,
                              .path = (const char *)path.bytes,
                              .upload = bundle,
                              .content_type = "application/octet-stream"};
    if (e == ERR_OK)
        e = client_ask(client, &request, &said, detail);
    if (e == ERR_OK)
        *answer = json_loadb((const char *)said.body.bytes, said.body.length, JSON_ALLOW_NUL, NULL);
    if (e == ERR_OK && *answer == NULL)
        e = errmsg_set(detail, ERR_CORRUPT,
                       "the server's reply is not JSON: check that it is a Brusio node");
    answer_release(&said);
    buf_release(&path);
    return e;
}

enum err space_subscribe(struct client *client, const char *name, struct errmsg *detail)
{
    return ask(client, METHOD_POST, name, "subscription", NULL, NULL, detail);
}

enum err space_unsubscribe(struct client *client, const char *name, struct errmsg *detail)
{
    return ask(client, METHOD_DELETE, name, "subscription", NULL, NULL, detail);
}

enum err space_exchange(struct client *client, const char *name, const char *peer,
                        struct errmsg *detail)
{
    if (peer == NULL)
        return ask(client, METHOD_POST, name, "exchange", NULL, NULL, detail);
    if (!utf8_is_valid(slice_of_text(peer)))
        return errmsg_set(detail, ERR_INVALID, "invalid peer id: see 'brusio peers' for the ids");
    json_t *body = json_pack("{ss}", "peer", peer);
    enum err e = ask(client, METHOD_POST, name, "exchange", body, NULL, detail);
    json_decref(body);
    return e;
}

// Some of the names, for a message.
static void append_names(struct buf *text, const json_t *names)
{
    for (size_t i = 0; i < json_array_size(names) && i < NAMES_SHOWN_MAX; i++) {
        const char *name = json_string_value(json_array_get(names, i));
        buf_append_format(text, "%s%.64s", i == 0 ? "" : ", ", name != NULL ? name : "");
    }
    buf_append_format(text, "%s%c", json_array_size(names) > NAMES_SHOWN_MAX ? ", ..." : "", 0);
}

enum err space_only(struct client *client, char **name, struct errmsg *detail)
{
    struct peer_list list;
    struct buf names;
    *name = NULL;
    peer_list_init(&list);
    buf_init(&names, ERRMSG_BYTES_MAX);
    enum err e = peer_list_fetch(&list, client, detail);
    if (e != ERR_OK)
        goto done;
    const json_t *kept = peer_list_kept(&list);
    const char *first = json_string_value(json_array_get(kept, 0));
    append_names(&names, kept);
    if (first == NULL)
        e = errmsg_set(detail, ERR_INVALID, "the node stores no optimistic keyspace");
    else if (json_array_size(kept) > 1)
        e = errmsg_set(detail, ERR_INVALID,
                       "use --keyspace to choose one of the node's keyspaces: %s",
                       (const char *)names.bytes);
    else
        *name = memory_copy(first, strlen(first) + 1);
done:
    buf_release(&names);
    peer_list_release(&list);
    return e;
}
