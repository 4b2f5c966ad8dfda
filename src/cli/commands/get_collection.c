#include "cli/commands/get_collection.h"

#include "cli/client/cursor.h"
#include "cli/client/kv.h"
#include "cli/commands/json_result.h"
#include "json/members.h"

// Prints one item of a collection as tab-separated columns: whichever of ID, member, score, field
// and value the item has.
static void print_columns(const json_t *item)
{
    static const char *const columns[][2] = {{"id", "id_base64"},
                                             {"member", "member_base64"},
                                             {"score", "score_base64"},
                                             {"field", "field_base64"},
                                             {"value", "value_base64"}};
    const char *separator = "";
    for (size_t i = 0; i < sizeof columns / sizeof *columns; i++) {
        if (!members_have(item, columns[i][0]) && !members_have(item, columns[i][1]))
            continue;
        fputs(separator, stdout);
        json_result_print(item, columns[i][0]);
        separator = "\t";
    }
}

static void print_line(const json_t *item)
{
    const json_t *fields = json_object_get(item, "fields");
    print_columns(item);
    for (size_t i = 0; i < json_array_size(fields); i++) {
        putchar('\t');
        print_columns(json_array_get(fields, i));
    }
    putchar('\n');
}

// Prints the heading of a collection. With --json, it opens the JSON object and its array "items",
// and the caller must close both.
static void print_heading(const struct output *output, struct slice key, json_t *page)
{
    if (output->json) {
        json_t *heading = json_copy(page);
        json_object_del(heading, "items");
        json_object_del(heading, "cursor");
        json_result_unquote_etag(heading);
        output_json_bytes(heading, "key", key);
        putchar('{');
        json_dumpf(heading, stdout, JSON_COMPACT | JSON_EMBED);
        fputs(",\"items\":[", stdout);
        json_decref(heading);
    } else if (output->terminal) {
        unsigned long long count = members_number(page, "count");
        printf("%s(", output_color(output, COLOR_DIM));
        json_result_print(page, "type");
        printf(", %llu item%s)%s\n", count, count == 1 ? "" : "s", output_plain(output));
    }
}

static void print_items(const struct output *output, const json_t *items, uint64_t *printed)
{
    for (size_t i = 0; i < json_array_size(items); i++, ++*printed) {
        if (!output->json) {
            print_line(json_array_get(items, i));
            continue;
        }
        if (*printed > 0)
            putchar(',');
        json_dumpf(json_array_get(items, i), stdout, JSON_COMPACT);
    }
}

enum err get_collection(struct session *session, struct slice key, struct errmsg *detail)
{
    const struct output *output = &session->output;
    char cursor[CURSOR_BYTES_MAX] = "";
    uint64_t printed = 0;
    bool has_heading = false;
    enum err e = ERR_OK;
    for (bool more = true; more && e == ERR_OK;) {
        json_t *page = NULL;
        e = kv_collection_page(&session->client, session_keyspace(session), key, cursor, &page,
                               detail);
        if (e != ERR_OK)
            break;
        if (!has_heading)
            print_heading(output, key, page);
        has_heading = true;
        print_items(output, json_object_get(page, "items"), &printed);
        e = cursor_move(cursor, page, &more, detail);
        json_decref(page);
    }
    if (has_heading && output->json)
        printf("],\"complete\":%s}\n", e == ERR_OK ? "true" : "false");
    return e;
}
