// The command `list`. In a pipe it streams the keys in the server's order. On a terminal it sorts
// them, adds types, sizes and ETags, and reports if the listing is truncated.

#include "cli/commands/kv_commands.h"

#include "base/check.h"
#include "cli/client/cursor.h"
#include "cli/client/kv.h"
#include "cli/commands/json_result.h"

#include <stdlib.h>

enum {
    PAGE_KEYS = 1000,
    PAGES_MAX = 1 << 24,
    SORTED_KEYS_MAX = 100000 // the most keys that are listed on a terminal
};

struct listing {
    struct session *session;
    bool sorts;
    json_t *sorted;                // keys collected for sorting
    uint64_t left;                 // how many more keys the limit allows
    bool is_first;                 // no key has been printed yet
    bool has_more;                 // keys exist beyond the limit
    char cursor[CURSOR_BYTES_MAX]; // "" for the first page
};

static void print_json(struct listing *listing, const json_t *keys)
{
    for (size_t i = 0; i < json_array_size(keys); i++) {
        if (!listing->is_first)
            putchar(',');
        json_dumpf(json_array_get(keys, i), stdout, JSON_COMPACT);
        listing->is_first = false;
    }
}

static void print_lines(const json_t *keys)
{
    for (size_t i = 0; i < json_array_size(keys); i++) {
        json_result_print(json_array_get(keys, i), "key");
        putchar('\n');
    }
}

// --- sorted

struct row {
    struct buf key;
    const json_t *entry;
};

static int compare_rows(const void *left, const void *right)
{
    const struct row *a = left;
    const struct row *b = right;
    return slice_compare(buf_slice(&a->key), buf_slice(&b->key));
}

// The size that a listing reports for a collection is not that of its items, so it is left out.
static void add_type_and_size(struct grid *grid, const json_t *entry)
{
    const char *type = json_string_value(json_object_get(entry, "type"));
    grid_add_bytes(grid, slice_of_text(type != NULL ? type : "string"));
    if (type == NULL || strcmp(type, "string") == 0)
        grid_add(grid, COLOR_NONE, "%lld",
                 (long long)json_integer_value(json_object_get(entry, "size")));
    else
        grid_add(grid, COLOR_DIM, "-");
}

static void print_sorted(const struct listing *listing)
{
    static const char *const titles[] = {"TYPE", ">SIZE", "ETAG", "KEY"};
    size_t count = json_array_size(listing->sorted);
    struct row *rows = memory_new((count + 1) * sizeof *rows);
    struct grid grid;
    for (size_t i = 0; i < count; i++) {
        rows[i].entry = json_array_get(listing->sorted, i);
        buf_init(&rows[i].key, ANSWER_BYTES_MAX);
        output_read_bytes(&rows[i].key, rows[i].entry, "key");
    }
    qsort(rows, count, sizeof *rows, compare_rows);
    grid_init(&grid, sizeof titles / sizeof *titles, titles);
    for (size_t i = 0; i < count; i++) {
        const char *etag = json_string_value(json_object_get(rows[i].entry, "etag"));
        add_type_and_size(&grid, rows[i].entry);
        grid_add(&grid, COLOR_DIM, "%s", etag != NULL ? etag : "");
        grid_add_bytes(&grid, buf_slice(&rows[i].key));
        buf_release(&rows[i].key);
    }
    grid_print(&grid, &listing->session->output);
    grid_release(&grid);
    free(rows);
    if (listing->has_more)
        printf("Only %zu keys are shown. Use --prefix, or a larger --limit (a terminal shows at "
               "most %d).\n",
               count, SORTED_KEYS_MAX);
}

// --- pages

static enum err take_page(struct listing *listing, json_t *page, uint64_t wanted,
                          struct errmsg *detail)
{
    json_t *keys = json_object_get(page, "keys");
    if (json_array_size(keys) > wanted)
        return errmsg_set(detail, ERR_CORRUPT, "the server returned more keys than requested");
    for (size_t i = 0; i < json_array_size(keys); i++)
        json_result_unquote_etag(json_array_get(keys, i));
    if (listing->sorts)
        json_array_extend(listing->sorted, keys);
    else if (listing->session->output.json)
        print_json(listing, keys);
    else
        print_lines(keys);
    listing->left -= json_array_size(keys);
    return ERR_OK;
}

// Fetches pages of keys until the listing ends or the maximum number of keys is reached. At that
// maximum, requests one more key to learn whether the listing is truncated.
static enum err list_pages(struct listing *listing, struct errmsg *detail)
{
    const struct session *session = listing->session;
    const char *prefix = session->options.text[OPTION_PREFIX];
    enum err e = ERR_OK;
    for (size_t at = 0; at < PAGES_MAX; at++) {
        json_t *page = NULL;
        uint64_t wanted = listing->left < PAGE_KEYS ? listing->left : PAGE_KEYS;
        e = kv_list(&listing->session->client, session_keyspace(session),
                    slice_of_text(prefix != NULL ? prefix : ""), wanted > 0 ? wanted : 1,
                    listing->cursor[0] != '\0' ? listing->cursor : NULL, &page, detail);
        if (e != ERR_OK)
            return e;
        if (wanted == 0)
            listing->has_more = json_array_size(json_object_get(page, "keys")) > 0;
        else
            e = take_page(listing, page, wanted, detail);
        bool more = false;
        if (e == ERR_OK && !listing->has_more)
            e = cursor_move(listing->cursor, page, &more, detail);
        json_decref(page);
        if (e != ERR_OK || !more)
            break;
    }
    return e;
}

enum exit_code list_command(struct session *session)
{
    bool json = session->output.json;
    struct errmsg detail = {0};
    struct listing listing = {.session = session,
                              .sorts = !json && session->output.terminal,
                              .left = UINT64_MAX,
                              .is_first = true};
    if (listing.sorts)
        listing.left = SORTED_KEYS_MAX;
    if (options_have(&session->options, OPTION_LIMIT))
        listing.left = session->options.number[OPTION_LIMIT];
    if (listing.sorts && listing.left > SORTED_KEYS_MAX)
        listing.left = SORTED_KEYS_MAX;
    listing.sorted = json_array();
    if (json)
        printf("{\"status\": \"success\", \"keys\": [");
    enum err e = list_pages(&listing, &detail);
    if (json)
        printf("], \"complete\": %s, \"more\": %s}\n", e == ERR_OK ? "true" : "false",
               listing.has_more ? "true" : "false");
    if (listing.sorts)
        print_sorted(&listing);
    json_decref(listing.sorted);
    return e == ERR_OK ? session_finish(session) : session_fail(session, e, &detail);
}
