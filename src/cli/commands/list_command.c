// The command `list`. In a pipe it streams the keys page by page. On a terminal it prints one table
// with types, sizes and ETags, and reports if the listing is truncated.

#include "cli/commands/kv_commands.h"

#include "base/check.h"
#include "cli/client/cursor.h"
#include "cli/client/kv.h"
#include "cli/commands/json_result.h"
#include "cli/util/encoding.h"

#include <stdlib.h>

enum {
    PAGE_KEYS = 1000,
    PAGES_MAX = 1 << 24,
    TABLE_ROWS_MAX = 100000,
    TABLE_VALUE_BYTES_MAX = 60 // a table shows only the start of a longer value
};

struct listing {
    struct session *session;
    struct kv_range range;
    bool is_table;
    json_t *deferred;              // the listing's entries that are printed at the end
    uint64_t left;                 // how many more entries the limit allows
    bool is_first;                 // no key has been printed yet
    bool has_more;                 // entries exist beyond the limit
    char cursor[CURSOR_BYTES_MAX]; // "" for the first page
};

// --- rows

// Returns whether an entry of a listing is a common prefix (with --delimiter) and not a key.
static bool is_prefix(const json_t *entry)
{
    return json_object_get(entry, "etag") == NULL;
}

static bool has_value(const json_t *entry)
{
    return json_object_get(entry, "value") != NULL ||
           json_object_get(entry, "value_base64") != NULL;
}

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

// Returns one row for each entry, in sorted order. The caller frees them with free_rows.
static struct row *sort_entries(const json_t *entries)
{
    size_t count = json_array_size(entries);
    struct row *rows = memory_new((count + 1) * sizeof *rows);
    for (size_t i = 0; i < count; i++) {
        rows[i].entry = json_array_get(entries, i);
        buf_init(&rows[i].key, ANSWER_BYTES_MAX);
        output_read_bytes(&rows[i].key, rows[i].entry, is_prefix(rows[i].entry) ? "prefix" : "key");
    }
    qsort(rows, count, sizeof *rows, compare_rows);
    return rows;
}

static void free_rows(struct row *rows, size_t count)
{
    for (size_t i = 0; i < count; i++)
        buf_release(&rows[i].key);
    free(rows);
}

// --- output for programs

static void print_json(struct listing *listing, const json_t *keys)
{
    for (size_t i = 0; i < json_array_size(keys); i++) {
        if (!listing->is_first)
            putchar(',');
        json_dumpf(json_array_get(keys, i), stdout, JSON_COMPACT);
        listing->is_first = false;
    }
}

static void end_json(const struct listing *listing, bool is_complete)
{
    putchar(']');
    if (listing->range.delimiter != NULL) {
        printf(", \"prefixes\": ");
        json_dumpf(listing->deferred, stdout, JSON_COMPACT);
    }
    printf(", \"complete\": %s, \"more\": %s}\n", is_complete ? "true" : "false",
           listing->has_more ? "true" : "false");
}

// Prints a tab and the entry's escaped value. It does not use output_printable, because a value can
// exceed that function's length limit.
static void print_list_value(const json_t *entry)
{
    struct buf value;
    struct buf text;
    buf_init(&value, ANSWER_BYTES_MAX);
    buf_init(&text, ANSWER_BYTES_MAX);
    output_read_bytes(&value, entry, "value");
    buf_append_u8(&text, '\t');
    encoding_printable(&text, buf_slice(&value));
    fwrite(text.bytes, 1, text.length, stdout);
    buf_release(&text);
    buf_release(&value);
}

static void print_lines(const json_t *entries)
{
    struct row *rows = sort_entries(entries);
    for (size_t i = 0; i < json_array_size(entries); i++) {
        output_printable(stdout, buf_slice(&rows[i].key));
        if (has_value(rows[i].entry))
            print_list_value(rows[i].entry);
        putchar('\n');
    }
    free_rows(rows, json_array_size(entries));
}

// --- the table

// Adds the table cells for a key's type and size. A collection gets no size, because the size that
// the server lists for it does not include its items.
static void add_type_and_size(struct grid *grid, const json_t *entry)
{
    const char *type = json_string_value(json_object_get(entry, "type"));
    if (type == NULL)
        type = is_prefix(entry) ? "prefix" : "string";
    grid_add_bytes(grid, slice_of_text(type));
    if (strcmp(type, "string") == 0)
        grid_add(grid, COLOR_NONE, "%lld",
                 (long long)json_integer_value(json_object_get(entry, "size")));
    else
        grid_add(grid, COLOR_DIM, "-");
}

static void add_ttl(struct grid *grid, const json_t *entry)
{
    const json_t *ttl = json_object_get(entry, "ttl_ms");
    char text[OUTPUT_DURATION_BYTES] = "-";
    if (ttl != NULL)
        output_duration(text, (uint64_t)json_integer_value(ttl));
    grid_add(grid, ttl != NULL ? COLOR_NONE : COLOR_DIM, "%s", text);
}

static void add_list_value(struct grid *grid, const json_t *entry)
{
    struct buf value;
    buf_init(&value, ANSWER_BYTES_MAX);
    output_read_bytes(&value, entry, "value");
    grid_add_bytes(grid, buf_slice(&value));
    buf_release(&value);
}

// Truncates the entry's value for display, so that the table's memory use does not depend on the
// sizes of the values.
static void shorten_value(json_t *entry)
{
    struct buf value;
    buf_init(&value, ANSWER_BYTES_MAX);
    output_read_bytes(&value, entry, "value");
    if (value.length > TABLE_VALUE_BYTES_MAX) {
        value.length = TABLE_VALUE_BYTES_MAX;
        buf_append_slice(&value, slice_of_text("..."));
        json_object_del(entry, "value");
        output_json_bytes(entry, "value", buf_slice(&value));
    }
    buf_release(&value);
}

static void print_table(const struct listing *listing)
{
    static const char *const titles[] = {"TYPE", ">SIZE", ">TTL", "ETAG", "KEY", "VALUE"};
    size_t count = json_array_size(listing->deferred);
    struct row *rows = sort_entries(listing->deferred);
    struct grid grid;
    grid_init(&grid, sizeof titles / sizeof *titles - !listing->range.with_values, titles);
    for (size_t i = 0; i < count; i++) {
        const char *etag = json_string_value(json_object_get(rows[i].entry, "etag"));
        add_type_and_size(&grid, rows[i].entry);
        add_ttl(&grid, rows[i].entry);
        grid_add(&grid, COLOR_DIM, "%s", etag != NULL ? etag : "-");
        grid_add_bytes(&grid, buf_slice(&rows[i].key));
        if (listing->range.with_values)
            add_list_value(&grid, rows[i].entry);
    }
    grid_print(&grid, &listing->session->output);
    grid_release(&grid);
    free_rows(rows, count);
    if (listing->has_more)
        printf("Only %zu keys are shown. Use --prefix, or a larger --limit (a terminal shows at "
               "most %d).\n",
               count, TABLE_ROWS_MAX);
}

// --- pages

static size_t count_entries(const json_t *page)
{
    return json_array_size(json_object_get(page, "keys")) +
           json_array_size(json_object_get(page, "prefixes"));
}

static enum err take_page(struct listing *listing, json_t *page, uint64_t wanted,
                          struct errmsg *detail)
{
    json_t *keys = json_object_get(page, "keys");
    json_t *prefixes = json_object_get(page, "prefixes");
    if (count_entries(page) > wanted)
        return errmsg_set(detail, ERR_CORRUPT, "the server returned more keys than requested");
    listing->left -= count_entries(page);
    for (size_t i = 0; i < json_array_size(keys); i++) {
        json_result_unquote_etag(json_array_get(keys, i));
        if (listing->is_table)
            shorten_value(json_array_get(keys, i));
    }
    if (listing->session->output.json) {
        print_json(listing, keys);
        json_array_extend(listing->deferred, prefixes);
        return ERR_OK;
    }
    json_array_extend(keys, prefixes);
    if (listing->is_table)
        json_array_extend(listing->deferred, keys);
    else
        print_lines(keys);
    return ERR_OK;
}

// Fetches pages of keys until the listing ends or the maximum number of keys is reached. At that
// maximum, requests one more key to learn whether the listing is truncated.
static enum err list_pages(struct listing *listing, struct errmsg *detail)
{
    const struct session *session = listing->session;
    enum err e = ERR_OK;
    for (size_t at = 0; at < PAGES_MAX; at++) {
        json_t *page = NULL;
        uint64_t wanted = listing->left < PAGE_KEYS ? listing->left : PAGE_KEYS;
        e = kv_list(&listing->session->client, session_keyspace(session), &listing->range,
                    wanted > 0 ? wanted : 1, listing->cursor[0] != '\0' ? listing->cursor : NULL,
                    &page, detail);
        if (e != ERR_OK)
            return e;
        if (wanted == 0)
            listing->has_more = count_entries(page) > 0;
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
    const struct options *options = &session->options;
    bool json = session->output.json;
    struct errmsg detail = {0};
    struct listing listing = {.session = session,
                              .range = {.prefix = options->text[OPTION_PREFIX],
                                        .start = options->text[OPTION_START],
                                        .end = options->text[OPTION_END],
                                        .delimiter = options->text[OPTION_DELIMITER],
                                        .with_values = options_have(options, OPTION_VALUES)},
                              .is_table = !json && session->output.terminal,
                              .deferred = json_array(),
                              .left = UINT64_MAX,
                              .is_first = true};
    if (options_have(options, OPTION_LIMIT))
        listing.left = options->number[OPTION_LIMIT];
    if (listing.is_table && listing.left > TABLE_ROWS_MAX)
        listing.left = TABLE_ROWS_MAX;
    if (json)
        printf("{\"status\": \"success\", \"keys\": [");
    enum err e = list_pages(&listing, &detail);
    if (json)
        end_json(&listing, e == ERR_OK);
    if (listing.is_table)
        print_table(&listing);
    json_decref(listing.deferred);
    return e == ERR_OK ? session_finish(session) : session_fail(session, e, &detail);
}
