#include "cli/session/key_pages.h"

#include "cli/client/cursor.h"
#include "cli/util/interrupt.h"
#include "cli/client/kv.h"

enum { PAGE_KEYS = 1000 };

static bool visit_page(const json_t *keys, key_pages_visit *visit, void *context)
{
    struct buf key;
    buf_init(&key, CURSOR_BYTES_MAX);
    bool proceed = true;
    for (size_t i = 0; i < json_array_size(keys) && proceed; i++) {
        buf_clear(&key);
        output_read_bytes(&key, json_array_get(keys, i), "key");
        proceed = visit(context, buf_slice(&key));
    }
    buf_release(&key);
    return proceed && !interrupt_seen();
}

enum err key_pages_walk(struct client *client, const char *keyspace, const char *prefix,
                        key_pages_visit *visit, void *context, struct errmsg *detail)
{
    char cursor[CURSOR_BYTES_MAX] = "";
    enum err error = ERR_OK;
    for (bool more = true; more && error == ERR_OK;) {
        json_t *page = NULL;
        error = kv_list(client, keyspace, slice_of_text(prefix != NULL ? prefix : ""), PAGE_KEYS,
                        cursor[0] != '\0' ? cursor : NULL, &page, detail);
        if (error == ERR_OK && visit_page(json_object_get(page, "keys"), visit, context))
            error = cursor_move(cursor, page, &more, detail);
        else
            more = false;
        json_decref(page);
    }
    return error;
}
