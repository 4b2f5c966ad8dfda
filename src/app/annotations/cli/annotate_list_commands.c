// Many annotations, their channels, and authors who are not to be seen.
#include "app/annotations/amule/opinion.h"
#include "app/annotations/cli/annotate_commands.h"
#include "app/annotations/cli/annotation_spool.h"
#include "app/annotations/cli/annotation_view.h"
#include "app/annotations/cli/annotations.h"

#include "base/check.h"
#include "cli/client/cursor.h"
#include "json/members.h"

#include <string.h>

enum { PAGE_ITEMS = ANNOTATION_LIMIT_MAX, PAGES_MAX = 1000000, LIMIT_DEFAULT = 50 };

void annotate_add_filters(const struct session *session, struct buf *path)
{
    const struct options *options = &session->options;
    annotations_path_argument(path, "channel", options->text[OPTION_CHANNEL]);
    annotations_path_argument(path, "link", options->text[OPTION_LINK]);
    annotations_path_argument(path, "author", options->text[OPTION_AUTHOR]);
    annotations_path_argument(path, "q", options->text[OPTION_SEARCH]);
    annotations_path_argument(path, "muted", options_have(options, OPTION_MUTED) ? "show" : NULL);
}

enum err annotate_resolve_author(struct session *session, char id[NAMING_ID_BYTES],
                                 struct errmsg *detail)
{
    const char **text = session->options.text;
    if (text[OPTION_AUTHOR] == NULL)
        return ERR_OK;
    enum err error =
        naming_find_author(&session->client, text[OPTION_CHANNEL], text[OPTION_AUTHOR], id, detail);
    text[OPTION_AUTHOR] = id;
    return error;
}

// --- ls

// How far the list has come.
struct listing {
    uint64_t left;
    size_t shown;
    char cursor[CURSOR_BYTES_MAX]; // of the next page, "" for the first
};

static enum err fetch_page(struct session *session, const struct listing *listing, json_t **page,
                           struct errmsg *detail)
{
    const struct options *options = &session->options;
    struct buf path;
    char limit[32];
    snprintf(limit, sizeof limit, "%llu",
             (unsigned long long)(listing->left < PAGE_ITEMS ? listing->left : PAGE_ITEMS));
    annotations_path_begin(&path, "/v1/annotations");
    annotate_add_filters(session, &path);
    annotations_path_argument(&path, "sort", options->text[OPTION_SORT]);
    annotations_path_argument(&path, "order", options->text[OPTION_ORDER]);
    annotations_path_argument(&path, "limit", limit);
    annotations_path_argument(&path, "cursor", listing->cursor[0] != '\0' ? listing->cursor : NULL);
    const char *text = annotations_path_end(&path, detail);
    enum err e =
        text != NULL ? annotations_page(&session->client, text, page, detail) : ERR_TOO_LARGE;
    buf_release(&path);
    return e;
}

static void print_item(const struct session *session, struct listing *listing, const json_t *item)
{
    if (session->output.json) {
        printf(listing->shown > 0 ? "," : "");
        json_dumpf(item, stdout, JSON_COMPACT);
    } else {
        printf(listing->shown > 0 ? "\n" : "");
        annotation_view_print(&session->output, item, false);
    }
    listing->shown++;
    listing->left--;
}

// People who ask about one link, in no order of their own, see its warnings first.
static void print_page(const struct session *session, struct listing *listing, const json_t *items)
{
    size_t count = json_array_size(items) < listing->left ? json_array_size(items) : listing->left;
    const struct options *options = &session->options;
    bool warnings_first = !session->output.json && options_have(options, OPTION_LINK) &&
                          !options_have(options, OPTION_SORT) &&
                          !options_have(options, OPTION_ORDER);
    for (size_t i = 0; i < count && warnings_first; i++)
        if (opinion_is_warning(json_array_get(items, i)))
            print_item(session, listing, json_array_get(items, i));
    for (size_t i = 0; i < count; i++)
        if (!warnings_first || !opinion_is_warning(json_array_get(items, i)))
            print_item(session, listing, json_array_get(items, i));
}

static enum err list_pages(struct session *session, struct listing *listing, struct errmsg *detail)
{
    bool more = true;
    enum err e = ERR_OK;
    for (size_t i = 0; i < PAGES_MAX && more && e == ERR_OK; i++) {
        json_t *page = NULL;
        e = fetch_page(session, listing, &page, detail);
        if (e == ERR_OK) {
            print_page(session, listing, json_object_get(page, "annotations"));
            more = listing->left > 0;
            if (more)
                e = cursor_move(listing->cursor, page, &more, detail);
        }
        json_decref(page);
    }
    return e;
}

// Downloads all matching annotations in storage order.
static enum err scan_pages(struct session *session, struct annotation_spool *spool,
                           struct errmsg *detail)
{
    char cursor[CURSOR_BYTES_MAX] = "";
    bool more = true;
    enum err e = ERR_OK;
    for (size_t i = 0; i < PAGES_MAX && more && e == ERR_OK; i++) {
        struct buf path;
        json_t *page = NULL;
        annotations_path_begin(&path, "/v1/annotations/scan");
        annotate_add_filters(session, &path);
        annotations_path_argument(&path, "cursor", cursor[0] != '\0' ? cursor : NULL);
        const char *text = annotations_path_end(&path, detail);
        e = text != NULL ? annotations_page(&session->client, text, &page, detail) : ERR_TOO_LARGE;
        const json_t *items = json_object_get(page, "annotations");
        for (size_t j = 0; j < json_array_size(items) && e == ERR_OK; j++)
            e = annotation_spool_add(spool, json_array_get(items, j), detail);
        if (e == ERR_OK)
            e = cursor_move(cursor, page, &more, detail);
        json_decref(page);
        buf_release(&path);
    }
    return e;
}

static bool is_chosen(const struct session *session, unsigned option, const char *choice)
{
    const char *text = session->options.text[option];
    return text != NULL && strcmp(text, choice) == 0;
}

// Each sorted page costs the server a scan of all annotations. A listing of several pages is
// therefore scanned once and sorted here.
static enum err list_sorted_locally(struct session *session, struct listing *listing,
                                    struct errmsg *detail)
{
    struct annotation_spool spool;
    enum annotation_sort sort = is_chosen(session, OPTION_SORT, "rating") ? ANNOTATION_SORT_RATING
                                : is_chosen(session, OPTION_SORT, "created")
                                    ? ANNOTATION_SORT_CREATED
                                    : ANNOTATION_SORT_TIME;
    enum err e =
        annotation_spool_open(&spool, sort, is_chosen(session, OPTION_ORDER, "asc"), detail);
    if (e == ERR_OK)
        e = scan_pages(session, &spool, detail);
    annotation_spool_sort(&spool);
    for (size_t i = 0; i < spool.count && listing->left > 0 && e == ERR_OK; i++) {
        json_t *item = NULL;
        e = annotation_spool_get(&spool, i, &item, detail);
        if (e == ERR_OK)
            print_item(session, listing, item);
        json_decref(item);
    }
    annotation_spool_close(&spool);
    return e;
}

static enum err list(struct session *session, struct listing *listing, struct errmsg *detail)
{
    // The server has an index for links.
    if (listing->left <= PAGE_ITEMS || options_have(&session->options, OPTION_LINK))
        return list_pages(session, listing, detail);
    return list_sorted_locally(session, listing, detail);
}

enum exit_code annotate_ls_command(struct session *session)
{
    struct errmsg detail = {0};
    struct listing listing = {.left = options_have(&session->options, OPTION_LIMIT)
                                          ? session->options.number[OPTION_LIMIT]
                                          : LIMIT_DEFAULT};
    char author[NAMING_ID_BYTES];
    enum err e = annotate_resolve_author(session, author, &detail);
    if (e != ERR_OK)
        return session_fail(session, e, &detail);
    if (session->output.json)
        printf("{\"status\": \"success\", \"annotations\": [");
    e = list(session, &listing, &detail);
    if (session->output.json)
        printf("], \"complete\": %s}\n", e == ERR_OK ? "true" : "false");
    else if (e == ERR_OK && listing.shown == 0 && session->output.terminal)
        printf("no annotations found\n");
    return e == ERR_OK ? session_finish(session) : session_fail(session, e, &detail);
}

// --- channels

static void add_count(struct grid *grid, const json_t *channel, const char *name, enum color color)
{
    long long count = (long long)json_integer_value(json_object_get(channel, name));
    grid_add(grid, count > 0 ? color : COLOR_NONE, "%lld", count);
}

static void print_channels(const struct session *session, const json_t *answer)
{
    const json_t *channels = json_object_get(answer, "channels");
    const json_t *nearby = json_object_get(answer, "nearby");
    static const char *const titles[] = {"CHANNEL", ">ANNOTATIONS", ">CONFLICTS", "SUBSCRIBED",
                                         "LAST CHANGE"};
    struct grid grid;
    grid_init(&grid, sizeof titles / sizeof *titles, titles);
    for (size_t i = 0; i < json_array_size(channels) && i < GRID_CELLS_MAX / GRID_COLUMNS_MAX;
         i++) {
        const json_t *channel = json_array_get(channels, i);
        const json_t *name = json_object_get(channel, "name");
        const json_t *modified = json_object_get(channel, "modified");
        grid_add_bytes(&grid, slice_of_json(name));
        add_count(&grid, channel, "annotations", COLOR_NONE);
        add_count(&grid, channel, "conflicts", COLOR_YELLOW);
        grid_add(&grid, COLOR_NONE,
                 json_is_true(json_object_get(channel, "subscribed")) ? "yes" : "no");
        if (json_is_string(modified))
            grid_add_bytes(&grid, slice_of_json(modified));
        else
            grid_add(&grid, COLOR_DIM, "-");
    }
    grid_print(&grid, &session->output);
    grid_release(&grid);
    for (size_t i = 0; i < json_array_size(nearby); i++) {
        printf(i == 0 ? "available from nearby peers: " : ", ");
        annotation_view_print_text(json_array_get(nearby, i));
    }
    if (json_array_size(nearby) > 0)
        putchar('\n');
}

// Asks, and prints the answer as it is, or through `print`.
static enum exit_code ask_and_print(struct session *session, const char *path, const char *member,
                                    void (*print)(const struct session *session,
                                                  const json_t *answer))
{
    struct errmsg detail = {0};
    json_t *answer = NULL;
    enum err e = client_ask_json(&session->client, METHOD_GET, path, NULL, &answer, &detail);
    if (e == ERR_OK && !json_is_array(json_object_get(answer, member)))
        e = errmsg_set(&detail, ERR_CORRUPT, "the server's reply contains no %s", member);
    if (e != ERR_OK) {
        json_decref(answer);
        return session_fail(session, e, &detail);
    }
    if (session->output.json) {
        output_json(answer);
    } else {
        print(session, answer);
        json_decref(answer);
    }
    return session_finish(session);
}

enum exit_code annotate_channels_command(struct session *session)
{
    return ask_and_print(session, "/v1/channels", "channels", print_channels);
}

static void print_authors(const struct session *session, const json_t *answer)
{
    const json_t *authors = json_object_get(answer, "authors");
    (void)session;
    for (size_t i = 0; i < json_array_size(authors); i++) {
        annotation_view_print_text(json_array_get(authors, i));
        putchar('\n');
    }
}

enum exit_code annotate_muted_command(struct session *session)
{
    return ask_and_print(session, "/v1/authors/muted", "authors", print_authors);
}

// --- small changes

static enum exit_code change(struct session *session, enum method method, const char *start,
                             const char *operand, const char *suffix, const json_t *body,
                             const char *done)
{
    struct errmsg detail = {0};
    struct buf path;
    json_t *answer = NULL;
    enum err e = ERR_TOO_LARGE;
    annotations_path_begin(&path, start);
    if (suffix != NULL) {
        annotations_path_segment(&path, operand);
        buf_append_slice(&path, slice_of_text(suffix));
    }
    const char *text = annotations_path_end(&path, &detail);
    if (text != NULL)
        e = client_ask_json(&session->client, method, text, body, &answer, &detail);
    buf_release(&path);
    if (e != ERR_OK)
        return session_fail(session, e, &detail);
    if (session->output.json) {
        output_json(answer);
    } else {
        printf("%s ", done);
        output_printable(stdout, slice_of_text(session->words[0]));
        putchar('\n');
        json_decref(answer);
    }
    return session_finish(session);
}

enum exit_code annotate_subscribe_command(struct session *session)
{
    json_t *body = json_object();
    CHECK(body != NULL);
    output_json_bytes(body, "name", slice_of_text(session->words[0]));
    enum exit_code code =
        change(session, METHOD_POST, "/v1/channels", NULL, NULL, body, "subscribed to");
    json_decref(body);
    return code;
}

enum exit_code annotate_unsubscribe_command(struct session *session)
{
    return change(session, METHOD_DELETE, "/v1/channels/", session->words[0], "", NULL,
                  "unsubscribed from");
}

static enum exit_code change_mute(struct session *session, enum method method, const char *done)
{
    struct errmsg detail = {0};
    char author[NAMING_ID_BYTES];
    enum err e = naming_find_author(&session->client, NULL, session->words[0], author, &detail);
    return e == ERR_OK ? change(session, method, "/v1/authors/", author, "/mute", NULL, done)
                       : session_fail(session, e, &detail);
}

enum exit_code annotate_mute_command(struct session *session)
{
    return change_mute(session, METHOD_PUT, "muted");
}

enum exit_code annotate_unmute_command(struct session *session)
{
    return change_mute(session, METHOD_DELETE, "unmuted");
}
