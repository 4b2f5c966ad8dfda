// `brusio annotate export`: writes a channel to a file, one annotation at a time.
#include "app/annotations/annotation_jsonld.h"
#include "app/annotations/cli/annotate_commands.h"
#include "app/annotations/cli/channel_transfer.h"
#include "app/annotations/files/note_format.h"

#include "base/check.h"
#include "cli/util/part_file.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

struct exporter {
    const struct note_format *format; // NULL for a Web Annotation document
    struct export_output output;
    FILE *stream;
    size_t total; // number of annotations received from the server
};

// --- Web Annotation documents

// The channel name needs no JSON escaping, because the server has accepted it.
static void write_document_head(struct export_output *output)
{
    int length = (int)output->channel.length;
    const char *channel = (const char *)output->channel.bytes;
    buf_append_format(&output->bytes,
                      "{\n"
                      "  \"@context\": \"" ANNOTATION_JSONLD_CONTEXT "\",\n"
                      "  \"id\": \"urn:brusio:channel:%.*s\",\n"
                      "  \"type\": \"AnnotationCollection\",\n"
                      "  \"first\": {\n"
                      "    \"id\": \"urn:brusio:channel:%.*s#1\",\n"
                      "    \"type\": \"AnnotationPage\",\n"
                      "    \"startIndex\": 0,\n"
                      "    \"items\": [",
                      length, channel, length, channel);
}

static void write_document_item(struct export_output *output, const json_t *item)
{
    char *text = json_dumps(item, JSON_INDENT(2));
    CHECK(text != NULL);
    if (output->written++ > 0)
        buf_append_u8(&output->bytes, ',');
    for (char *rest = text; rest != NULL;) {
        buf_append_slice(&output->bytes, slice_of_text("\n      "));
        buf_append_slice(&output->bytes, slice_of_text(strsep(&rest, "\n")));
    }
    free(text);
}

static void write_document_tail(struct export_output *output)
{
    buf_append_format(&output->bytes, "\n    ]\n  },\n  \"total\": %zu\n}\n", output->written);
}

// --- all formats

// Writes out the buffered bytes. The result of fwrite is not checked here, because part_file_end
// reports write errors.
static void flush(struct exporter *exporter)
{
    struct buf *bytes = &exporter->output.bytes;
    CHECK(!bytes->overflown);
    if (bytes->length > 0)
        fwrite(bytes->bytes, 1, bytes->length, exporter->stream);
    buf_clear(bytes);
}

static enum err write_item(void *context, json_t *item, struct errmsg *detail)
{
    struct exporter *exporter = context;
    struct annotation annotation;
    enum err e =
        exporter->format != NULL ? annotation_from_jsonld(item, &annotation, detail) : ERR_OK;
    if (e != ERR_OK)
        return e;
    if (exporter->format != NULL)
        exporter->format->write_note(&exporter->output, &annotation);
    else
        write_document_item(&exporter->output, item);
    exporter->total++;
    flush(exporter);
    return ERR_OK;
}

// Downloads the channel and writes it in the chosen format. The file's header stays buffered until
// the server has replied, so nothing is written if the first request fails.
static enum err write_channel(struct session *session, struct exporter *exporter,
                              struct errmsg *detail)
{
    const struct note_format *format = exporter->format;
    if (format == NULL)
        write_document_head(&exporter->output);
    else if (format->write_head != NULL)
        format->write_head(&exporter->output);
    enum err e =
        channel_for_each(&session->client, session->words[0], write_item, exporter, detail);
    if (e != ERR_OK)
        return e;
    if (format == NULL)
        write_document_tail(&exporter->output);
    else if (format->write_tail != NULL)
        format->write_tail(&exporter->output);
    flush(exporter);
    return ERR_OK;
}

static bool has_extension(const char *path, const char *extension)
{
    size_t length = path != NULL ? strlen(path) : 0;
    return length > strlen(extension) &&
           strcasecmp(path + length - strlen(extension), extension) == 0;
}

static const struct note_format *format_of(const struct session *session)
{
    static const struct {
        const char *name;
        const char *extension;
        const struct note_format *format;
    } formats[] = {{"bookmarks", ".html", &format_bookmarks},
                   {"bookmarks", ".htm", &format_bookmarks},
                   {"csv", ".csv", &format_table},
                   {"tsv", ".tsv", &format_tab_table},
                   {"emulecollection", ".emulecollection", &format_collection}};
    const char *name = session->options.text[OPTION_FORMAT];
    for (size_t i = 0; i < sizeof formats / sizeof formats[0]; i++)
        if (name != NULL ? strcmp(name, formats[i].name) == 0
                         : has_extension(session->options.text[OPTION_FILE], formats[i].extension))
            return formats[i].format;
    return NULL;
}

static void print_losses(const struct exporter *exporter)
{
    size_t left_out = exporter->total - exporter->output.written;
    if (left_out > 0)
        fprintf(stderr,
                "warning: the export omits %zu of the annotations; this file format holds %s\n",
                left_out, exporter->format->capacity);
    if (exporter->output.incomplete > 0)
        fprintf(stderr,
                "warning: %zu of the annotations lost details in the export; this file "
                "format cannot hold %s\n",
                exporter->output.incomplete, exporter->format->losses);
}

static void print_summary(const struct session *session, const struct exporter *exporter)
{
    size_t count = exporter->output.written;
    if (session->output.json)
        output_json(json_pack("{ss,sI,sI,sI}", "status", "success", "total", (json_int_t)count,
                              "left_out", (json_int_t)(exporter->total - count), "incomplete",
                              (json_int_t)exporter->output.incomplete));
    else
        printf("exported %zu annotation%s\n", count, count == 1 ? "" : "s");
}

enum exit_code annotate_export_command(struct session *session)
{
    struct errmsg detail = {0};
    struct part_file file;
    struct exporter exporter = {.format = format_of(session)};
    const char *path =
        options_have(&session->options, OPTION_FILE) ? session->options.text[OPTION_FILE] : "-";
    enum err e = part_file_begin(&file, path, &detail);
    if (e != ERR_OK)
        return session_fail(session, e, &detail);
    exporter.stream = file.stream;
    export_output_init(&exporter.output, slice_of_text(session->words[0]));
    e = part_file_end(&file, write_channel(session, &exporter, &detail), &detail);
    if (e == ERR_OK && !part_file_is_stdout(path))
        print_summary(session, &exporter);
    if (e == ERR_OK && (!session->output.json || part_file_is_stdout(path)))
        print_losses(&exporter);
    export_output_release(&exporter.output);
    return e != ERR_OK ? session_fail(session, e, &detail) : session_finish(session);
}
