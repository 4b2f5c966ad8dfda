// A channel as a file.
#include "app/annotations/cli/annotate_commands.h"
#include "app/annotations/cli/annotations.h"
#include "app/annotations/cli/channel_pieces.h"
#include "app/annotations/files/found.h"

#include "base/check.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define FILE_BYTES_MAX ((size_t)4 << 30)

// --- the file

static size_t write_document(struct buf *out, const json_t *document)
{
    char *text = json_dumps(document, JSON_INDENT(2));
    CHECK(text != NULL);
    buf_append_slice(out, slice_of_text(text));
    free(text);
    return (size_t)json_integer_value(json_object_get(document, "total"));
}

static bool ends_with(const char *path, const char *ending)
{
    size_t length = path != NULL ? strlen(path) : 0;
    return length > strlen(ending) && strcasecmp(path + length - strlen(ending), ending) == 0;
}

// NULL: a Web Annotation document.
static const struct found_format *format_of(const struct session *session)
{
    static const struct {
        const char *name;
        const char *ending;
        const struct found_format *format;
    } formats[] = {{"bookmarks", ".html", &found_bookmarks},
                   {"bookmarks", ".htm", &found_bookmarks},
                   {"csv", ".csv", &found_table},
                   {"emulecollection", ".emulecollection", &found_collection}};
    const char *name = session->options.text[OPTION_FORMAT];
    for (size_t i = 0; i < sizeof formats / sizeof formats[0]; i++)
        if (name != NULL ? strcmp(name, formats[i].name) == 0
                         : ends_with(session->options.text[OPTION_FILE], formats[i].ending))
            return formats[i].format;
    return NULL;
}

static void print_count(const struct session *session, size_t count, size_t total)
{
    if (session->output.json) {
        output_json(json_pack("{ss,sI,sI}", "status", "success", "total", (json_int_t)count,
                              "left_out", (json_int_t)(total - count)));
        return;
    }
    printf("exported %zu annotation%s", count, count == 1 ? "" : "s");
    if (count < total)
        printf(", %zu left out", total - count);
    putchar('\n');
}

static enum err collect(void *items, json_t *item, struct errmsg *detail)
{
    (void)detail;
    CHECK(json_array_append(items, item) == 0);
    return ERR_OK;
}

enum exit_code annotate_export_command(struct session *session)
{
    struct errmsg detail = {0};
    struct buf file;
    json_t *document = NULL;
    const char *path = session->options.text[OPTION_FILE];
    const struct found_format *format = format_of(session);
    size_t count = 0;
    buf_init(&file, FILE_BYTES_MAX);
    json_t *items = json_array();
    char id[128];
    enum err e = channel_for_each(&session->client, session->words[0], collect, items, &detail);
    snprintf(id, sizeof id, "urn:brusio:channel:%.64s", session->words[0]);
    document = annotations_document(id, items);
    if (e == ERR_OK)
        count = format != NULL ? format->write(&file, slice_of_text(session->words[0]), items)
                               : write_document(&file, document);
    if (e == ERR_OK && file.overflown)
        e = errmsg_set(&detail, ERR_TOO_LARGE, "the file is too large");
    if (e == ERR_OK && path != NULL)
        e = file_write(path, buf_slice(&file), 0644, &detail);
    size_t total = json_array_size(items);
    if (e == ERR_OK && path != NULL) {
        print_count(session, count, total);
    } else if (e == ERR_OK) {
        fwrite(file.bytes, 1, file.length, stdout);
        if (format == NULL)
            putchar('\n');
    }
    json_decref(document);
    buf_release(&file);
    return e != ERR_OK ? session_fail(session, e, &detail) : session_finish(session);
}
