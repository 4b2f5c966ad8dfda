#include "app/annotations/cli/naming.h"

#include "app/annotations/annotation_id.h"
#include "app/annotations/cli/annotations.h"
#include "base/text.h"
#include "cli/client/cursor.h"
#include "json/members.h"

#include <stdio.h>
#include <strings.h>

enum { NAMING_PAGES_MAX = 1000000 };

// --- matching

struct wanted {
    struct slice digits; // the ID prefix to match; empty if the user's text cannot be one
    struct slice name;   // the display name to match; empty if only IDs are matched
};

static bool cut_suffix(struct slice *text, const char *suffix)
{
    size_t length = strlen(suffix);
    if (text->length < length || memcmp(text->bytes + text->length - length, suffix, length) != 0)
        return false;
    text->length -= length;
    return true;
}

static bool is_digits(struct slice text)
{
    for (size_t i = 0; i < text.length; i++)
        if (text_hex_value(text.bytes[i]) < 0)
            return false;
    return text.length >= NAMING_DIGITS_MIN;
}

static struct wanted wanted_of(const char *given)
{
    struct slice text = slice_of_text(given + strspn(given, " "));
    while (text.length > 0 && text.bytes[text.length - 1] == ' ')
        text.length--;
    struct slice digits = text;
    const uint8_t *parenthesis = memrchr(text.bytes, '(', text.length);
    if (parenthesis != NULL && cut_suffix(&digits, ")"))
        digits =
            slice_of(parenthesis + 1, (size_t)(digits.bytes + digits.length - parenthesis) - 1);
    if (cut_suffix(&digits, "...") && is_digits(digits))
        return (struct wanted){.digits = digits};
    return (struct wanted){.digits = is_digits(text) ? text : slice_of(NULL, 0), .name = text};
}

static bool begins_in_any_case(struct slice text, struct slice start)
{
    return start.length > 0 && text.length >= start.length &&
           strncasecmp((const char *)text.bytes, (const char *)start.bytes, start.length) == 0;
}

static bool matches(const struct wanted *wanted, const json_t *item)
{
    struct slice name = members_slice(item, "name");
    return begins_in_any_case(members_slice(item, "id"), wanted->digits) ||
           (name.length == wanted->name.length && begins_in_any_case(name, wanted->name));
}

enum err naming_match(const json_t *items, const char *text, const char *what,
                      char id[NAMING_ID_BYTES], struct errmsg *detail)
{
    const struct wanted wanted = wanted_of(text);
    char other[NAMING_ID_BYTES];
    id[0] = '\0';
    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *item = json_array_get(items, i);
        if (!matches(&wanted, item))
            continue;
        members_copy(other, sizeof other, item, "id");
        if (id[0] != '\0' && strcmp(id, other) != 0)
            return errmsg_set(detail, ERR_INVALID,
                              "'%.100s' matches more than one %s: use an id, such as %s or %s",
                              text, what, id, other);
        memcpy(id, other, sizeof other);
    }
    return id[0] != '\0'
               ? ERR_OK
               : errmsg_set(detail, ERR_NOT_FOUND, "no %s has the name or id '%.100s'", what, text);
}

static bool take_full_id(const char *text, char id[NAMING_ID_BYTES])
{
    uint8_t author[ANNOTATION_AUTHOR_BYTES];
    if (annotation_author_parse(slice_of_text(text), author) != ERR_OK)
        return false;
    memcpy(id, text, NAMING_ID_BYTES);
    return true;
}

// --- fetching

typedef void page_visit(json_t *items, const json_t *page);

// Calls `visit` for each page of a listing. `start` is the path, which may have a query.
static enum err fetch_pages(struct client *client, const char *start, const char *channel,
                            page_visit *visit, json_t *items, struct errmsg *detail)
{
    char cursor[CURSOR_BYTES_MAX] = "";
    bool more = true;
    enum err error = ERR_OK;
    for (size_t i = 0; i < NAMING_PAGES_MAX && more && error == ERR_OK; i++) {
        struct buf path;
        json_t *page = NULL;
        annotations_path_begin(&path, start);
        annotations_path_argument(&path, "channel", channel);
        annotations_path_argument(&path, "cursor", cursor[0] != '\0' ? cursor : NULL);
        const char *text = annotations_path_end(&path, detail);
        error = text != NULL ? client_ask_json(client, METHOD_GET, text, NULL, &page, detail)
                             : ERR_TOO_LARGE;
        if (error == ERR_OK) {
            visit(items, page);
            error = cursor_move(cursor, page, &more, detail);
        }
        json_decref(page);
        buf_release(&path);
    }
    return error;
}

static void add_people(json_t *items, const json_t *page)
{
    json_array_extend(items, json_object_get(page, "people"));
}

enum err naming_fetch_people(struct client *client, json_t **people, struct errmsg *detail)
{
    *people = json_array();
    return fetch_pages(client, "/v1/people", NULL, add_people, *people, detail);
}

enum err naming_find_person(struct client *client, const char *text, char id[NAMING_ID_BYTES],
                            struct errmsg *detail)
{
    json_t *people = NULL;
    if (take_full_id(text, id))
        return ERR_OK;
    enum err error = naming_fetch_people(client, &people, detail);
    if (error == ERR_OK)
        error = naming_match(people, text, "person", id, detail);
    json_decref(people);
    return error;
}

// Adds an author to `authors`, a JSON object that maps each ID to {"id", "name"}. An author is
// stored only once, so memory use does not depend on the number of notes.
static void add_author(json_t *authors, const json_t *id, const json_t *name)
{
    const char *key = json_string_value(id);
    if (key != NULL && (json_is_string(name) || !members_have(authors, key)))
        members_put(authors, key,
                    json_pack("{ss,ss?}", "id", key, "name", json_string_value(name)));
}

// Adds the authors in one page of a server's response. The page can list annotations, bans, hidden
// notes, people or muted authors.
static void add_authors(json_t *authors, const json_t *page)
{
    static const char *const lists[] = {"annotations", "bans", "hidden", "people", "authors"};
    for (size_t list = 0; list < sizeof lists / sizeof *lists; list++) {
        const json_t *items = json_object_get(page, lists[list]);
        for (size_t i = 0; i < json_array_size(items); i++) {
            const json_t *item = json_array_get(items, i);
            if (members_have(item, "author"))
                add_author(authors, json_object_get(item, "author"),
                           json_object_get(item, "author_name"));
            else
                add_author(authors, json_is_string(item) ? item : json_object_get(item, "id"),
                           json_object_get(item, "name"));
            add_author(authors, json_object_get(item, "signed_by"), NULL);
        }
    }
}

// Adds the authors that GET `path` lists. Ignores errors other than network errors and timeouts,
// because the token may lack permission.
static enum err add_optional(struct client *client, const char *path, json_t *authors,
                             struct errmsg *detail)
{
    enum err error = fetch_pages(client, path, NULL, add_authors, authors, detail);
    return error == ERR_TIMEOUT || error == ERR_NETWORK ? error : ERR_OK;
}

static enum err fetch_authors(struct client *client, const char *channel, json_t *authors,
                              struct errmsg *detail)
{
    enum err error = fetch_pages(client, "/v1/annotations/scan?muted=show", channel, add_authors,
                                 authors, detail);
    if (error == ERR_OK)
        error = add_optional(client, "/v1/authors/muted", authors, detail);
    if (error == ERR_OK && channel != NULL) {
        struct buf path;
        annotations_path_begin(&path, "/v1/moderation/");
        annotations_path_segment(&path, channel);
        const char *text = annotations_path_end(&path, detail);
        error = text != NULL ? add_optional(client, text, authors, detail) : ERR_TOO_LARGE;
        buf_release(&path);
    }
    return error;
}

static enum err match_author(json_t *authors, const char *text, char id[NAMING_ID_BYTES],
                             struct errmsg *detail)
{
    json_t *items = json_array();
    const char *key;
    json_t *item;
    json_object_foreach(authors, key, item)
    {
        json_array_append(items, item);
    }
    enum err error = naming_match(items, text, "author", id, detail);
    json_decref(items);
    return error;
}

enum err naming_find_author(struct client *client, const char *channel, const char *text,
                            char id[NAMING_ID_BYTES], struct errmsg *detail)
{
    if (take_full_id(text, id))
        return ERR_OK;
    json_t *authors = json_object();
    enum err error = fetch_authors(client, channel, authors, detail);
    if (error == ERR_OK && match_author(authors, text, id, detail) == ERR_NOT_FOUND)
        error =
            add_optional(client, "/v1/people", authors, detail); // finds people who have no notes
    if (error == ERR_OK)
        error = match_author(authors, text, id, detail);
    json_decref(authors);
    return error;
}
