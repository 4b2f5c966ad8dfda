// Files of other programs, and documents of 'annotate export', brought into a channel, from this
// machine or the web.
#include "app/annotations/annotation_jsonld.h"
#include "app/annotations/cli/annotate_commands.h"
#include "app/annotations/cli/annotation_pages.h"
#include "app/annotations/cli/annotations.h"
#include "app/annotations/cli/channel_pieces.h"
#include "app/annotations/files/adoption.h"
#include "base/charset.h"
#include "base/check.h"
#include "base/utf8.h"
#include "cli/client/download.h"
#include "json/members.h"

#include <string.h>
#include <time.h>
#include <unistd.h>

#define ANNOTATION_URN "urn:brusio:annotation:"
#define CHANNEL_URN "urn:brusio:channel:"

enum { FILE_BYTES_MAX = 1024 * 1024 * 1024, ADDRESS_BYTES_SHOWN = 300 };

struct import {
    struct session *session;
    struct buf bytes; // of the file
    struct buf text;  // of it, when it had to be converted
    json_t *json;     // the same as JSON, or NULL
    struct found_file file;
    long long sums[CHANNEL_SUMS];
};

// --- reading

static enum err read_json(struct import *import, const char *name, struct errmsg *detail)
{
    struct slice text = charset_trim(import->file.text);
    json_error_t error;
    if (text.length == 0 || (text.bytes[0] != '{' && text.bytes[0] != '['))
        return ERR_OK;
    import->json = json_loadb((const char *)text.bytes, text.length,
                              JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, &error);
    import->file.json = import->json;
    return import->json != NULL
               ? ERR_OK
               : errmsg_set(detail, ERR_INVALID, "%.200s is no good JSON: %.160s (line %d)", name,
                            error.text, error.line);
}

static enum err read_bytes(struct import *import, const char *name, struct errmsg *detail)
{
    if (download_is_address(name))
        return download(&import->bytes, name, ANNOTATION_PAGES_ACCEPT,
                        import->session->client.timeout_ms, detail);
    return strcmp(name, "-") == 0
               ? file_read_descriptor(&import->bytes, STDIN_FILENO, "standard input", detail)
               : file_read(&import->bytes, name, detail);
}

static enum err read_file(struct import *import, const char *name, struct errmsg *detail)
{
    struct errmsg problem = {""};
    enum err e = read_bytes(import, name, detail);
    if (e != ERR_OK)
        return e;
    import->file.bytes = buf_slice(&import->bytes);
    if (charset_trim(import->file.bytes).length == 0)
        return errmsg_set(detail, ERR_INVALID, "%.200s is empty", name);
    if (found_collection.knows(&import->file))
        return ERR_OK;
    e = charset_read(import->file.bytes, &import->text, &import->file.text, &problem);
    if (e != ERR_OK)
        return errmsg_set(detail, e, "%.200s: %.250s", name, problem.text);
    e = read_json(import, name, detail);
    if (e == ERR_OK && download_is_address(name) && import->json != NULL &&
        found_web_annotations.knows(&import->file))
        e = annotation_pages_fetch(&import->json, name, import->session->client.timeout_ms, detail);
    import->file.json = import->json;
    return e;
}

// The first annotation of a document.
static const json_t *first_of(const json_t *document)
{
    const json_t *first = json_object_get(document, "first");
    const json_t *items = json_object_get(first != NULL ? first : document, "items");
    return json_is_array(items) ? json_array_get(items, 0) : document;
}

static bool begins(const char *text, const char *with)
{
    return text != NULL && strncmp(text, with, strlen(with)) == 0;
}

// Whether 'annotate export' wrote it.
static bool is_own(const json_t *document)
{
    const char *name = json_string_value(json_object_get(document, "id"));
    const json_t *first = first_of(document);
    return begins(json_string_value(json_object_get(first, "id")), ANNOTATION_URN) ||
           (begins(name, CHANNEL_URN) && first != document);
}

// --- own documents

// As they are: the server holds each annotation against what is there.
static enum err import_document(struct import *import, const char *channel, struct errmsg *detail)
{
    json_t *first = json_object_get(import->json, "first");
    json_t *items = json_object_get(first != NULL ? first : import->json, "items");
    if (json_is_array(items))
        return channel_send(&import->session->client, channel, items, import->sums, detail);
    json_t *single = json_array();
    CHECK(single != NULL && json_array_append(single, import->json) == 0);
    enum err e = channel_send(&import->session->client, channel, single, import->sums, detail);
    json_decref(single);
    return e;
}

static void print_elsewhere(struct slice address)
{
    if (address.length == 0)
        return;
    printf("that is only a part; it goes on at ");
    output_printable(stdout, address);
    printf(": import that too\n");
}

static void print_sums(const struct session *session, const long long sums[CHANNEL_SUMS])
{
    if (session->output.json) {
        json_t *object = json_pack("{ss}", "status", "success");
        for (size_t i = 0; i < CHANNEL_SUMS; i++)
            json_object_set_new(object, channel_sum_names[i], json_integer(sums[i]));
        output_json(object);
        return;
    }
    printf("%lld annotations: %lld created, %lld replaced, %lld unchanged, %lld of others left "
           "out\n",
           sums[CHANNEL_ITEMS], sums[CHANNEL_CREATED], sums[CHANNEL_REPLACED],
           sums[CHANNEL_UNCHANGED], sums[CHANNEL_FOREIGN]);
    if (sums[CHANNEL_UNPROVEN] > 0)
        printf("%lld more left out: their author's signature is not of what they say\n",
               sums[CHANNEL_UNPROVEN]);
}

// --- what others say

static enum err ask_author(struct session *session, uint8_t out[ANNOTATION_AUTHOR_BYTES],
                           struct errmsg *detail)
{
    json_t *answer = NULL;
    enum err e =
        client_ask_json(&session->client, METHOD_GET, "/v1/channels", NULL, &answer, detail);
    const char *author = json_string_value(json_object_get(answer, "author"));
    if (e == ERR_OK &&
        (author == NULL || annotation_author_parse(slice_of_text(author), out) != ERR_OK))
        e = errmsg_set(detail, ERR_CORRUPT, "the server's answer names no author");
    json_decref(answer);
    return e;
}

// Gives what the file has without a time the times that it got when it was brought in before.
static enum err set_former_times(struct session *session, const char *channel, json_t *items,
                                 struct errmsg *detail)
{
    static const char *const times[] = {"created", "modified"};
    enum err e = ERR_OK;
    for (size_t i = 0; i < json_array_size(items) && e == ERR_OK; i++) {
        json_t *item = json_array_get(items, i);
        json_t *answer = NULL;
        struct buf path;
        annotations_path_begin(&path, "/v1/annotations/");
        annotations_path_segment(&path, json_string_value(json_object_get(item, "id")) +
                                            strlen(ANNOTATION_URN));
        annotations_path_argument(&path, "channel", channel);
        const char *text = annotations_path_end(&path, detail);
        e = text == NULL
                ? ERR_TOO_LARGE
                : client_ask_json(&session->client, METHOD_GET, text, NULL, &answer, detail);
        const json_t *former = json_object_get(answer, "annotation");
        for (size_t j = 0; j < 2 && e == ERR_OK; j++)
            CHECK(json_object_set(item, times[j], json_object_get(former, times[j])) == 0);
        json_decref(answer);
        buf_release(&path);
        if (e == ERR_NOT_FOUND)
            e = ERR_OK;
    }
    return e;
}

static void print_adopted(const struct import *import, const struct adoption *adoption)
{
    const long long *sums = import->sums;
    size_t told = json_array_size(adoption->reasons);
    if (import->session->output.json) {
        json_t *object = json_pack("{ss,sI,sO,sI}", "status", "success", "left_out",
                                   (json_int_t)adoption->left_out, "reasons", adoption->reasons,
                                   "private", (json_int_t)adoption->private_count);
        for (size_t i = 0; i < CHANNEL_SUMS; i++)
            json_object_set_new(object, channel_sum_names[i], json_integer(sums[i]));
        output_json(object);
        return;
    }
    printf("%lld taken", sums[CHANNEL_ITEMS]);
    if (sums[CHANNEL_UNCHANGED] > 0)
        printf(" (%lld as before)", sums[CHANNEL_UNCHANGED]);
    if (adoption->left_out > 0)
        printf(", %zu left out", adoption->left_out);
    for (size_t i = 0; i < told; i++) {
        printf(i == 0 ? ": " : "; ");
        output_printable(stdout,
                         slice_of_text(json_string_value(json_array_get(adoption->reasons, i))));
    }
    if (adoption->left_out > told)
        printf("; and %zu more", adoption->left_out - told);
    putchar('\n');
    if (adoption->private_count > 0)
        printf("%zu private one%s left out; --with-private takes %s\n", adoption->private_count,
               adoption->private_count == 1 ? "" : "s",
               adoption->private_count == 1 ? "it" : "them");
    if (adoption->shortened > 0)
        printf("%zu were too long, and are cut\n", adoption->shortened);
    print_elsewhere(buf_slice(&adoption->elsewhere));
    if (adoption->undated > 0) {
        output_printable(stdout, slice_of_text(adoption->first_undated));
        printf(", which is no date that is understood%s: today's is taken\n",
               adoption->undated > 1 ? "; and more are like that" : "");
    }
}

static uint64_t now_ms(void)
{
    struct timespec now;
    CHECK(clock_gettime(CLOCK_REALTIME, &now) == 0);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

static enum date_order date_order_of(const struct options *options)
{
    const char *order = options->text[OPTION_DATES];
    if (order == NULL)
        return DATE_ORDER_OPEN;
    return strcmp(order, "day-first") == 0 ? DATE_DAY_FIRST : DATE_MONTH_FIRST;
}

static enum err import_found(struct import *import, const struct found_format *format,
                             const char *channel, struct errmsg *detail)
{
    struct adoption adoption;
    uint8_t author[ANNOTATION_AUTHOR_BYTES];
    enum err e = ask_author(import->session, author, detail);
    if (e != ERR_OK)
        return e;
    adoption_init(&adoption, author, slice_of_text(channel), now_ms());
    adoption.with_private = options_have(&import->session->options, OPTION_WITH_PRIVATE);
    adoption.date_order = date_order_of(&import->session->options);
    adoption_take(&adoption, format, &import->file);
    const char *reason = json_string_value(json_array_get(adoption.reasons, 0));
    if (json_array_size(adoption.items) == 0 && adoption.elsewhere.length > 0)
        e = errmsg_set(detail, ERR_INVALID,
                       "that only names its annotations, and has none: import %.*s instead",
                       (int)utf8_prefix(buf_slice(&adoption.elsewhere), ADDRESS_BYTES_SHOWN),
                       (const char *)adoption.elsewhere.bytes);
    else if (json_array_size(adoption.items) == 0 && adoption.private_count > 0)
        e = errmsg_set(detail, ERR_INVALID,
                       "nothing is taken of %s: %zu private, which --with-private takes",
                       format->name, adoption.private_count);
    else if (json_array_size(adoption.items) == 0)
        e = errmsg_set(detail, ERR_INVALID, "nothing is taken of %s: %s", format->name,
                       reason != NULL ? reason : "there is nothing in it");
    else if (adoption.open_dates > 0)
        e = errmsg_set(
            detail, ERR_INVALID,
            "%s, which can be two days, and no other date there tells which: say --dates "
            "day-first or --dates month-first. Nothing was brought in",
            adoption.first_undated);
    else
        e = set_former_times(import->session, channel, adoption.timeless, detail);
    if (e == ERR_OK)
        e = channel_send(&import->session->client, channel, adoption.items, import->sums, detail);
    if (e == ERR_OK)
        print_adopted(import, &adoption);
    adoption_release(&adoption);
    return e;
}

// The channel of the document's first annotation.
static const char *channel_of(const json_t *document)
{
    const json_t *part = json_object_get(first_of(document), "dcterms:isPartOf");
    const char *name = json_string_value(json_object_get(part, "id"));
    return begins(name, CHANNEL_URN) ? name + strlen(CHANNEL_URN) : NULL;
}

enum exit_code annotate_import_command(struct session *session)
{
    struct errmsg detail = {0};
    struct import import = {.session = session};
    const char *channel = session->options.text[OPTION_CHANNEL];
    enum exit_code code = EXIT_CODE_OK;
    buf_init(&import.bytes, FILE_BYTES_MAX);
    buf_init(&import.text, 2 * (size_t)FILE_BYTES_MAX);
    enum err e = read_file(&import, session->words[0], &detail);
    bool as_own = options_have(&session->options, OPTION_AS_OWN);
    const struct found_format *format = e == ERR_OK ? found_format_of(&import.file) : NULL;
    if (channel == NULL && as_own)
        channel = channel_of(import.json);
    if (e == ERR_OK && is_own(import.json) && !as_own) {
        e = import_document(&import, channel, &detail);
        if (e == ERR_OK)
            print_sums(session, import.sums);
        if (e == ERR_OK && !session->output.json)
            print_elsewhere(members_slice(import.json, "next"));
    } else if (e == ERR_OK && format == NULL) {
        e = errmsg_set(
            &detail, ERR_INVALID,
            "%.200s is none of the files that can be brought in: bookmarks (HTML, JSON), "
            "tables with a column of links (CSV), a link in each line, Hypothesis, Web "
            "Annotations, .emulecollection",
            session->words[0]);
    } else if (e == ERR_OK && channel == NULL) {
        code = session_usage(session, "name the channel: --channel NAME");
    } else if (e == ERR_OK) {
        e = import_found(&import, format, channel, &detail);
    }
    json_decref(import.json);
    buf_release(&import.bytes);
    buf_release(&import.text);
    if (code != EXIT_CODE_OK)
        return code;
    return e != ERR_OK ? session_fail(session, e, &detail) : session_finish(session);
}
