#include "app/annotations/cli/channel_transfer.h"

#include "app/annotations/cli/annotations.h"
#include "base/check.h"
#include "json/members.h"

enum {
    CHANNEL_TRANSFER_PAGES_MAX = 1000000,
    // Limits of one upload request. Both are below the server's limits.
    PAGE_ITEMS_MAX = 5000,
    PAGE_BYTES_MAX = 900 * 1024
};

const char *const channel_sum_names[CHANNEL_SUMS] = {"items",     "created", "replaced",
                                                     "unchanged", "foreign", "unproven"};

// --- download

// Calls `visit` for each annotation in `document`, which is either a collection that embeds its
// only page, or one page of a collection.
static enum err visit_page(const json_t *document, channel_visit *visit, void *context,
                           struct errmsg *detail)
{
    const json_t *first = json_object_get(document, "first");
    const json_t *items = json_object_get(first != NULL ? first : document, "items");
    enum err e = ERR_OK;
    if (!json_is_array(items))
        return errmsg_set(detail, ERR_CORRUPT,
                          "the server's reply is not an annotation collection");
    for (size_t i = 0; i < json_array_size(items) && e == ERR_OK; i++)
        e = visit(context, json_array_get(items, i), detail);
    return e;
}

// Downloads a channel page by page from the path `start`, and calls `visit` for each annotation.
// Sets `*has_begun` once a page has arrived.
static enum err download_channel(struct client *client, const char *start, const char *channel,
                                 channel_visit *visit, void *context, bool *has_begun,
                                 struct errmsg *detail)
{
    struct buf path;
    json_t *document = NULL;
    annotations_path_begin(&path, start);
    annotations_path_argument(&path, "channel", channel);
    const char *next = annotations_path_end(&path, detail);
    enum err e = next != NULL ? ERR_OK : ERR_TOO_LARGE;
    for (size_t i = 0; i < CHANNEL_TRANSFER_PAGES_MAX && next != NULL && e == ERR_OK; i++) {
        json_t *page = NULL;
        e = client_ask_json(client, METHOD_GET, next, NULL, &page, detail);
        json_decref(document);
        document = page;
        *has_begun |= e == ERR_OK;
        if (e == ERR_OK)
            e = visit_page(document, visit, context, detail);
        next = json_string_value(json_object_get(document, "next"));
    }
    json_decref(document);
    buf_release(&path);
    return e;
}

enum err channel_for_each(struct client *client, const char *channel, channel_visit *visit,
                          void *context, struct errmsg *detail)
{
    bool has_begun = false;
    return download_channel(client, "/v1/annotations/export", channel, visit, context, &has_begun,
                            detail);
}

enum err channel_for_each_stored(struct client *client, const char *channel, channel_visit *visit,
                                 void *context, struct errmsg *detail)
{
    bool has_begun = false;
    enum err e = download_channel(client, "/v1/annotations/export?hidden=true", channel, visit,
                                  context, &has_begun, detail);
    // Only some tokens may read hidden annotations.
    bool is_refused = !has_begun && e == ERR_FORBIDDEN;
    return is_refused ? channel_for_each(client, channel, visit, context, detail) : e;
}

// --- upload

// Returns a new array of annotations for one upload request. The array starts with annotation
// `first` and holds as many as fit.
static json_t *make_page(const struct channel_upload *upload, size_t first)
{
    json_t *page = json_array();
    size_t bytes = 0;
    CHECK(page != NULL);
    for (size_t i = first; i < upload->item_count && i - first < PAGE_ITEMS_MAX; i++) {
        json_t *item = upload->item_at(upload->items, i);
        bytes += json_dumpb(item, NULL, 0, JSON_COMPACT);
        if (i > first && bytes > PAGE_BYTES_MAX) {
            json_decref(item);
            break;
        }
        members_append(page, item);
    }
    return page;
}

static void report_skipped(const struct channel_upload *upload, size_t first, const json_t *skipped)
{
    for (size_t i = 0; i < json_array_size(skipped) && upload->on_skipped != NULL; i++) {
        const json_t *entry = json_array_get(skipped, i);
        const char *reason = json_string_value(json_object_get(entry, "reason"));
        uint64_t index = members_number(entry, "index");
        if (reason != NULL && index < upload->item_count - first)
            upload->on_skipped(upload->context, first + index, reason);
    }
}

// Uploads one page of annotations, starting at index `*next`, and advances `*next` past that page.
static enum err send_page(const struct channel_upload *upload, const char *path, size_t *next,
                          long long sums[CHANNEL_SUMS], struct errmsg *detail)
{
    json_t *reply = NULL;
    json_t *page = make_page(upload, *next);
    json_t *body = annotations_document("urn:brusio:import", page);
    enum err e = client_ask_json(upload->client, METHOD_POST, path, body, &reply, detail);
    for (size_t i = 0; i < CHANNEL_SUMS && e == ERR_OK; i++)
        sums[i] += (long long)members_number(reply, channel_sum_names[i]);
    if (e == ERR_OK)
        report_skipped(upload, *next, json_object_get(reply, "skipped"));
    *next += json_array_size(page);
    json_decref(reply);
    json_decref(body);
    return e;
}

enum err channel_upload(const struct channel_upload *upload, long long sums[CHANNEL_SUMS],
                        struct errmsg *detail)
{
    struct buf path;
    annotations_path_begin(&path, "/v1/annotations/import");
    annotations_path_argument(&path, "channel", upload->channel);
    annotations_path_argument(&path, "dry_run", upload->is_dry_run ? "true" : NULL);
    const char *text = annotations_path_end(&path, detail);
    enum err e = text != NULL ? ERR_OK : ERR_TOO_LARGE;
    size_t next = 0;
    // An empty upload is sent too, so that the server checks the channel name and the API token.
    for (bool more = true; more && e == ERR_OK; more = next < upload->item_count)
        e = send_page(upload, text, &next, sums, detail);
    struct errmsg cause = *detail;
    if (e != ERR_OK && sums[CHANNEL_ITEMS] > 0 && !upload->is_dry_run)
        errmsg_set(detail, e,
                   "after %lld annotations: %.400s. Run the same command again to import the rest",
                   sums[CHANNEL_ITEMS], cause.text);
    buf_release(&path);
    return e;
}

json_t *channel_array_item(const void *array, size_t index)
{
    return json_incref(json_array_get(array, index));
}

enum err channel_send(struct client *client, const char *channel, const json_t *items,
                      long long sums[CHANNEL_SUMS], struct errmsg *detail)
{
    struct channel_upload upload = {.client = client,
                                    .channel = channel,
                                    .item_at = channel_array_item,
                                    .items = items,
                                    .item_count = json_array_size(items)};
    return channel_upload(&upload, sums, detail);
}
