// `brusio annotate import`: imports a Brusio export, or a file of another program, into a channel.
#include "app/annotations/annotation_jsonld.h"
#include "app/annotations/cli/annotate_commands.h"
#include "app/annotations/cli/import_report.h"
#include "app/annotations/cli/import_source.h"
#include "base/text.h"
#include "base/utf8.h"
#include "cli/util/interrupt.h"
#include "json/members.h"

#include <string.h>

#define CHANNEL_URN "urn:brusio:channel:"

enum { URL_BYTES_SHOWN = 300 };

struct import {
    struct session *session;
    const char *channel; // target channel; if NULL, the one named in the Brusio export
    struct import_source source;
    struct import_plan plan;
    long long sums[CHANNEL_SUMS];
    unsigned accepted; // the kinds of losses that --ignore names
};

// If `e` is an error, prefixes its message with "cannot import <input name>: ".
static enum err name_source(const struct import *import, enum err e, struct errmsg *detail)
{
    const char *name = import->session->words[0];
    struct errmsg cause = *detail;
    if (e == ERR_OK)
        return e;
    return errmsg_set(detail, e, "cannot import %.150s: %s",
                      strcmp(name, "-") == 0 ? "standard input" : name, cause.text);
}

static bool is_import_refused(const struct import *import)
{
    return !import_losses_are_accepted(&import->plan.report.losses, import->accepted);
}

// A refused import writes nothing, and only counts what it would have written.
static enum err upload(struct import *import, struct channel_upload *items, struct errmsg *detail)
{
    items->client = &import->session->client;
    items->channel = import->channel;
    items->is_dry_run |=
        options_have(&import->session->options, OPTION_DRY_RUN) || is_import_refused(import);
    memset(import->sums, 0, sizeof import->sums);
    return channel_upload(items, import->sums, detail);
}

// --- Brusio's own Web Annotation documents

// Returns the items of a Web Annotation collection or page, or NULL for a single annotation.
static json_t *items_of(const json_t *document)
{
    const json_t *first = json_object_get(document, "first");
    json_t *items = json_object_get(first != NULL ? first : document, "items");
    return json_is_array(items) ? items : NULL;
}

static const json_t *first_item(const json_t *document)
{
    return items_of(document) != NULL ? json_array_get(items_of(document), 0) : document;
}

static bool is_brusio_export(const json_t *document)
{
    return text_begins(members_slice(first_item(document), "id"), ANNOTATION_URN) ||
           (text_begins(members_slice(document, "id"), CHANNEL_URN) && items_of(document) != NULL);
}

// Returns the channel name of the document's first annotation, or NULL.
static const char *channel_of(const json_t *document)
{
    struct slice id =
        members_slice(json_object_get(first_item(document), "dcterms:isPartOf"), "id");
    return text_begins(id, CHANNEL_URN) ? (const char *)id.bytes + strlen(CHANNEL_URN) : NULL;
}

static void report_skipped_by_import(void *context, size_t index, const char *reason)
{
    struct import_report *report = context;
    if (strcmp(reason, "not_newer") == 0) {
        members_append(report->warnings,
                       json_sprintf("item %zu differs from the version in the channel, which is "
                                    "kept because the item's \"modified\" time is not later",
                                    index + 1));
        return;
    }
    bool is_foreign = strcmp(reason, "foreign") == 0;
    json_t *line = json_sprintf("item %zu %s", index + 1,
                                is_foreign ? "is by another author; --as-own imports it as yours"
                                           : "does not match its author's signature");
    import_losses_add(&report->losses, is_foreign ? LOSS_FOREIGN : LOSS_UNPROVEN, 1,
                      json_string_value(line));
    members_append(report->left_out, line);
}

// Imports a Brusio export. Its annotations are uploaded unchanged, so that the server can verify
// their signatures. Only the server knows which it would skip, so a dry run comes first.
static enum err import_document(struct import *import, struct errmsg *detail)
{
    json_t *document = import->source.file.json;
    struct import_report *report = &import->plan.report;
    json_t *items =
        items_of(document) != NULL ? json_incref(items_of(document)) : json_pack("[O]", document);
    struct channel_upload request = {.is_dry_run = true,
                                     .item_at = channel_array_item,
                                     .items = items,
                                     .item_count = json_array_size(items),
                                     .on_skipped = report_skipped_by_import,
                                     .context = report};
    import_report_continuation(report, members_slice(document, "next"));
    enum err e = upload(import, &request, detail);
    request.is_dry_run = options_have(&import->session->options, OPTION_DRY_RUN);
    request.on_skipped = NULL;
    if (e == ERR_OK && !request.is_dry_run && !is_import_refused(import))
        e = upload(import, &request, detail);
    json_decref(items);
    return e;
}

// --- all other files

static enum err fetch_author(struct session *session, uint8_t out[ANNOTATION_AUTHOR_BYTES],
                             struct errmsg *detail)
{
    json_t *reply = NULL;
    enum err e =
        client_ask_json(&session->client, METHOD_GET, "/v1/channels", NULL, &reply, detail);
    if (e == ERR_OK && annotation_author_parse(members_slice(reply, "author"), out) != ERR_OK)
        e = errmsg_set(detail, ERR_CORRUPT, "the server's reply contains no valid author id");
    json_decref(reply);
    return e;
}

static enum err add_stored(void *plan, json_t *item, struct errmsg *detail)
{
    struct annotation stored;
    enum err e = annotation_from_jsonld(item, &stored, detail);
    return e == ERR_OK ? import_plan_add_stored(plan, &stored, detail) : e;
}

static json_t *planned_item(const void *plan, size_t index)
{
    struct annotation annotation;
    import_plan_get(plan, index, &annotation);
    return annotation_to_jsonld(&annotation, false);
}

static enum err fail_empty(const struct import_report *report, const struct note_format *format,
                           struct errmsg *detail)
{
    struct slice elsewhere = buf_slice(&report->elsewhere);
    size_t private_count = json_array_size(report->private_notes);
    const char *reason = json_string_value(json_array_get(report->left_out, 0));
    if (elsewhere.length > 0)
        return errmsg_set(detail, ERR_INVALID,
                          "the document contains no annotations, only a link to them: "
                          "import %.*s instead",
                          (int)utf8_prefix(elsewhere, URL_BYTES_SHOWN),
                          (const char *)elsewhere.bytes);
    if (private_count > 0)
        return errmsg_set(detail, ERR_INVALID,
                          "all usable items are private (count: %zu; for example, %s): pass "
                          "--with-private to publish them to all readers of the channel",
                          private_count,
                          json_string_value(json_array_get(report->private_notes, 0)));
    return errmsg_set(detail, ERR_INVALID, "the file was read as %s, but has no usable item%s%s",
                      format->name, reason != NULL ? ": " : "", reason != NULL ? reason : "");
}

static enum err import_notes(struct import *import, const struct note_format *format,
                             struct errmsg *detail)
{
    struct import_plan *plan = &import->plan;
    enum err e = fetch_author(import->session, plan->author, detail);
    if (e != ERR_OK)
        return e;
    e = channel_for_each(&import->session->client, import->channel, add_stored, plan, detail);
    if (e != ERR_OK && e != ERR_NOT_FOUND)
        return e;
    e = import_plan_take(plan, format, &import->source.file, detail);
    if (e == ERR_OK && plan->count + plan->report.present == 0)
        e = fail_empty(&plan->report, format, detail);
    if (e != ERR_OK)
        return name_source(import, e, detail);
    struct channel_upload request = {
        .item_at = planned_item, .items = plan, .item_count = plan->count};
    return upload(import, &request, detail);
}

// --- the command

static void init_plan(struct import *import)
{
    static const uint8_t unknown_author[ANNOTATION_AUTHOR_BYTES];
    const struct options *options = &import->session->options;
    const char *dates = options->text[OPTION_DATES];
    import_plan_init(&import->plan, unknown_author,
                     slice_of_text(import->channel != NULL ? import->channel : ""),
                     interrupt_wall_clock_ms());
    import->plan.with_private = options_have(options, OPTION_WITH_PRIVATE);
    if (dates != NULL)
        import->plan.date_order =
            strcmp(dates, "day-first") == 0 ? DATE_DAY_FIRST : DATE_MONTH_FIRST;
}

static enum exit_code import_file(struct import *import)
{
    struct session *session = import->session;
    struct errmsg detail = {0};
    const struct source_file *file = &import->source.file;
    const struct note_format *format = note_format_of(file);
    bool as_own = options_have(&session->options, OPTION_AS_OWN);
    bool is_document = is_brusio_export(file->json) && !as_own;
    if (import->channel == NULL && as_own)
        import->channel = channel_of(file->json);
    if (!is_document && format == NULL) {
        errmsg_set(&detail, ERR_INVALID,
                   "unknown format. Supported are bookmarks (HTML, JSON), tables with a header "
                   "row and a column named \"url\" or \"link\" (CSV, TSV), one link per line, "
                   "Hypothesis, Web Annotations and .emulecollection");
        return session_fail(session, name_source(import, ERR_INVALID, &detail), &detail);
    }
    if (!is_document && import->channel == NULL)
        return session_usage(session, "this file does not name a channel: pass --channel NAME");
    init_plan(import);
    enum err e =
        is_document ? import_document(import, &detail) : import_notes(import, format, &detail);
    bool is_refused = is_import_refused(import);
    if (e == ERR_OK)
        import_report_print(session, import->sums, &import->plan.report, is_refused);
    import_plan_release(&import->plan);
    enum exit_code code = e != ERR_OK ? session_fail(session, e, &detail) : session_finish(session);
    return code == EXIT_CODE_OK && is_refused ? EXIT_CODE_CONDITION : code;
}

enum exit_code annotate_import_command(struct session *session)
{
    struct errmsg detail = {0};
    struct import import = {.session = session, .channel = session->options.text[OPTION_CHANNEL]};
    if (options_have(&session->options, OPTION_IGNORE) &&
        !import_losses_parse(session->options.text[OPTION_IGNORE], &import.accepted))
        return session_usage(session, "--ignore takes the codes that a refused import shows in "
                                      "brackets, such as too_long,invalid_date");
    enum err e =
        import_source_open(&import.source, session->words[0], session->options.text[OPTION_CHARSET],
                           session->client.timeout_ms, &detail);
    enum exit_code code = e == ERR_OK
                              ? import_file(&import)
                              : session_fail(session, name_source(&import, e, &detail), &detail);
    import_source_close(&import.source);
    return code;
}
