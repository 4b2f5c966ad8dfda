// Keys and values through the HTTP API: get, put, delete, list.
//
// Promise: keys and values are any bytes. ERR_NOT_FOUND is an absent key, ERR_MISMATCH a condition
// that did not hold, ERR_UNKNOWN a change that may or may not have taken effect.
#ifndef BRUSIO_CLI_CLIENT_KV_H
#define BRUSIO_CLI_CLIENT_KV_H

#include "cli/client/client.h"

// What a read asks for. All false: the newest value of a strong keyspace, or what the node has of
// an optimistic one.
struct kv_view {
    bool local;        // of a strong keyspace: whatever the node has
    bool stable;       // of an optimistic one: what is stable
    bool versions;     // of an optimistic one: all versions, as JSON (version_list.h)
    const char *after; // the conflicts below this version; NULL: from the greatest on
};

// `answer` (initialized by the caller) gets the value as its body, or, with `versions`, JSON if it
// has a state; and the headers. `view` may be NULL.
WARN_UNUSED enum err kv_get(struct client *client, const char *keyspace, struct slice key,
                            const struct kv_view *view, struct answer *answer,
                            struct errmsg *detail);

struct kv_condition {
    const char *etag; // with or without quotes, or "*"; NULL for none
    bool absent;
};

struct kv_outcome {
    bool created;
    const char *state;         // static; "tentative" or "final" if first-wins, and otherwise NULL
    char etag[ETAG_BYTES_MAX]; // "" when the server gave none
};

// `condition` may be NULL.
WARN_UNUSED enum err kv_put(struct client *client, const char *keyspace, struct slice key,
                            struct slice value, const struct kv_condition *condition,
                            struct kv_outcome *outcome, struct errmsg *detail);
// The same with a lifetime: `ttl_s` is 0 for ever.
WARN_UNUSED enum err kv_put_for(struct client *client, const char *keyspace, struct slice key,
                                struct slice value, uint64_t ttl_s,
                                const struct kv_condition *condition, struct kv_outcome *outcome,
                                struct errmsg *detail);
// Many at once, as snapshot_entry_append writes them (model/snapshot_entry.h): each is written by
// itself, and after an error some may be. `written` is how many there were.
WARN_UNUSED enum err kv_put_many(struct client *client, const char *keyspace, struct slice entries,
                                 uint64_t *written, struct errmsg *detail);
WARN_UNUSED enum err kv_delete(struct client *client, const char *keyspace, struct slice key,
                               const struct kv_condition *condition, struct errmsg *detail);

WARN_UNUSED enum err kv_delete_with_outcome(struct client *client, const char *keyspace,
                                            struct slice key, const struct kv_condition *condition,
                                            struct kv_outcome *outcome, struct errmsg *detail);

// Fetches the state of a write in a first-wins keyspace, after waiting up to `wait_s` for its
// outcome. The caller owns `write`.
WARN_UNUSED enum err kv_write_outcome(struct client *client, const char *keyspace, struct slice key,
                                      const char *version, uint64_t wait_s, json_t **write,
                                      struct errmsg *detail);
WARN_UNUSED enum err kv_dismiss(struct client *client, const char *keyspace, struct slice key,
                                const char *version, struct errmsg *detail);
// Fetches one page of conflicts and rejected writes. `prefix` may be NULL, and `cursor` is empty
// for the first page. The caller owns `page`, which is NULL after an error.
WARN_UNUSED enum err kv_conflicts(struct client *client, const char *keyspace, const char *prefix,
                                  struct slice cursor, json_t **page, struct errmsg *detail);

// Selects the keys of a listing. Each string is borrowed and may be NULL.
struct kv_range {
    const char *prefix;
    const char *start; // inclusive
    const char *end;   // exclusive
    const char *delimiter;
    bool with_values;
};

// Fetches one page of a listing. `cursor` is NULL for the first page. The caller owns `page`, which
// has the array "keys", the array "prefixes" if the range has a delimiter, and the string "cursor"
// unless it is the last page.
WARN_UNUSED enum err kv_list(struct client *client, const char *keyspace,
                             const struct kv_range *range, uint64_t limit, const char *cursor,
                             json_t **page, struct errmsg *detail);

// Gives the path at which changes of such keys are told, with a closing NUL: to be released in any
// case.
WARN_UNUSED enum err kv_watch_path(const char *keyspace, struct slice prefix, struct buf *path,
                                   struct errmsg *detail);

// Fetches one page of a collection, which the caller releases. `cursor` is "" for the first page.
WARN_UNUSED enum err kv_collection_page(struct client *client, const char *keyspace,
                                        struct slice key, const char *cursor, json_t **page,
                                        struct errmsg *detail);

#endif
