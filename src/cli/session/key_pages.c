#include "cli/session/key_pages.h"

#include "cli/client/cursor.h"
#include "cli/util/interrupt.h"
#include "cli/client/kv.h"

enum { PAGE_KEYS = 1000 };

struct visitor {
    key_pages_visit *visit;
    void *context;
    bool skips_expired;
};

static bool is_expired_entry(const json_t *entry)
{
    const json_t *ttl_ms = json_object_get(entry, "ttl_ms");
    return ttl_ms != NULL && json_integer_value(ttl_ms) == 0;
}

// Visits each key in one page of a listing. Clears `*more` if the iteration must stop.
static enum err visit_page(const json_t *keys, const struct visitor *visitor, bool *more,
                           struct errmsg *detail)
{
    struct buf key;
    enum err error = ERR_OK;
    buf_init(&key, ANSWER_BYTES_MAX);
    for (size_t i = 0; i < json_array_size(keys) && *more && error == ERR_OK; i++) {
        const json_t *entry = json_array_get(keys, i);
        if (visitor->skips_expired && is_expired_entry(entry))
            continue;
        buf_clear(&key);
        if (output_read_bytes(&key, entry, "key"))
            *more = visitor->visit(visitor->context, buf_slice(&key));
        else
            error =
                errmsg_set(detail, ERR_CORRUPT, "cannot decode a key in the server's list of keys");
    }
    buf_release(&key);
    *more &= !interrupt_seen();
    return error;
}

static enum err walk_key_pages(struct client *client, const char *keyspace, const char *prefix,
                               const struct visitor *visitor, struct errmsg *detail)
{
    char cursor[CURSOR_BYTES_MAX] = "";
    enum err error = ERR_OK;
    for (bool more = true; more && error == ERR_OK;) {
        json_t *page = NULL;
        error = kv_list(client, keyspace, &(struct kv_range){.prefix = prefix}, PAGE_KEYS,
                        cursor[0] != '\0' ? cursor : NULL, &page, detail);
        if (error == ERR_OK)
            error = visit_page(json_object_get(page, "keys"), visitor, &more, detail);
        if (error == ERR_OK && more)
            error = cursor_move(cursor, page, &more, detail);
        json_decref(page);
    }
    return error;
}

enum err key_pages_walk(struct client *client, const char *keyspace, const char *prefix,
                        key_pages_visit *visit, void *context, struct errmsg *detail)
{
    const struct visitor visitor = {.visit = visit, .context = context};
    return walk_key_pages(client, keyspace, prefix, &visitor, detail);
}

enum err key_pages_walk_unexpired(struct client *client, const char *keyspace,
                                  key_pages_visit *visit, void *context, struct errmsg *detail)
{
    const struct visitor visitor = {.visit = visit, .context = context, .skips_expired = true};
    return walk_key_pages(client, keyspace, NULL, &visitor, detail);
}
