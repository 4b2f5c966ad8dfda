#include "app/annotations/cli/annotate_commands.h"

#include "app/annotations/cli/annotation_view.h"
#include "app/annotations/cli/annotations.h"
#include "base/check.h"
#include "base/transcode.h"

#include <string.h>
#include <unistd.h>

enum { TEXT_BYTES_MAX = 64 * 1024 };

// Reads a text as any editor saves it; its lines end with a newline, but for the last.
static enum err read_text(struct buf *out, struct errmsg *detail)
{
    struct buf bytes;
    struct buf room;
    struct slice text = slice_of(NULL, 0);
    buf_init(&bytes, 2 * TEXT_BYTES_MAX + 2); // as UTF-16
    buf_init(&room, 2 * TEXT_BYTES_MAX);
    enum err e = file_read_descriptor(&bytes, STDIN_FILENO, "standard input", detail);
    if (e == ERR_OK)
        e = transcode_text(buf_slice(&bytes), TRANSCODE_UTF8, &room, &text, detail);
    while (text.length > 0 && strchr("\r\n", text.bytes[text.length - 1]) != NULL)
        text.length--;
    for (size_t i = 0; i < text.length; i++)
        if (text.bytes[i] != '\r' || i + 1 == text.length || text.bytes[i + 1] != '\n')
            buf_append_u8(out, text.bytes[i]);
    buf_release(&room);
    buf_release(&bytes);
    return e;
}

// The text of operand `at`: itself, or what standard input holds for "-". `given` owns the latter.
static enum err take_text(const struct session *session, size_t at, struct buf *given,
                          const char **text, struct errmsg *detail)
{
    *text = session->word_count > at ? session->words[at] : NULL;
    if (*text == NULL || strcmp(*text, "-") != 0)
        return ERR_OK;
    enum err e = read_text(given, detail);
    if (e == ERR_OK && given->length > 0 && memchr(given->bytes, 0, given->length) != NULL)
        e = errmsg_set(detail, ERR_INVALID, "the text contains a NUL byte");
    buf_append_u8(given, 0);
    *text = (const char *)given->bytes;
    return e;
}

static struct annotation_words words_of(const struct session *session)
{
    const struct options *options = &session->options;
    return (struct annotation_words){.rating = options->text[OPTION_RATING],
                                     .tags = options->text[OPTION_TAGS],
                                     .channel = options->text[OPTION_CHANNEL],
                                     .replies_to = options->text[OPTION_REPLY_TO]};
}

// Prints the annotation, which is taken, or why there is none.
static enum exit_code finish(const struct session *session, enum err e, json_t *annotation,
                             const char *done, bool whole, const struct errmsg *detail)
{
    if (e != ERR_OK) {
        enum exit_code code = session_fail(session, e, detail);
        return e == ERR_NOT_FOUND ? EXIT_CODE_NOT_FOUND : code;
    }
    if (session->output.json) {
        output_json(json_pack("{ss,sO}", "status", "success", "annotation", annotation));
    } else if (done != NULL) {
        printf("%s ", done);
        annotation_view_print_text(json_object_get(annotation, "id"));
        putchar('\n');
    } else {
        annotation_view_print(&session->output, annotation, whole);
    }
    json_decref(annotation);
    return session_finish(session);
}

enum exit_code annotate_add_command(struct session *session)
{
    struct errmsg detail = {0};
    struct buf given;
    json_t *annotation = NULL;
    struct annotation_words words = words_of(session);
    if (words.channel == NULL)
        return session_usage(session, "missing channel: use --channel NAME");
    buf_init(&given, TEXT_BYTES_MAX);
    words.link = session->words[0];
    enum err e = take_text(session, 1, &given, &words.text, &detail);
    if (e == ERR_OK)
        e = annotations_add(&session->client, &words, &annotation, &detail);
    buf_release(&given);
    return finish(session, e, annotation, "added", false, &detail);
}

// Asks about one annotation: "/v1/annotations/<id><suffix>" in the channel of --channel; with
// `after`, for the conflicts below that version.
static enum err ask_page(struct session *session, enum method method, const char *suffix,
                         const char *after, const json_t *body, json_t **annotation,
                         struct errmsg *detail)
{
    struct buf path;
    json_t *answer = NULL;
    enum err e = ERR_TOO_LARGE;
    annotations_path_begin(&path, "/v1/annotations/");
    annotations_path_segment(&path, session->words[0]);
    buf_append_slice(&path, slice_of_text(suffix));
    annotations_path_argument(&path, "channel", session->options.text[OPTION_CHANNEL]);
    annotations_path_argument(&path, "after", after);
    const char *text = annotations_path_end(&path, detail);
    if (text != NULL)
        e = client_ask_json(&session->client, method, text, body,
                            annotation != NULL ? &answer : NULL, detail);
    buf_release(&path);
    return e == ERR_OK && annotation != NULL ? annotations_take(answer, annotation, detail) : e;
}

static enum err ask_one(struct session *session, enum method method, const char *suffix,
                        const json_t *body, json_t **annotation, struct errmsg *detail)
{
    return ask_page(session, method, suffix, NULL, body, annotation, detail);
}

enum exit_code annotate_edit_command(struct session *session)
{
    struct errmsg detail = {0};
    struct buf given;
    json_t *annotation = NULL;
    struct annotation_words words = words_of(session);
    words.channel = NULL;
    if (session->word_count < 2 && words.rating == NULL && words.tags == NULL)
        return session_usage(session, "nothing to change: give TEXT, --rating or --tags");
    buf_init(&given, TEXT_BYTES_MAX);
    enum err e = take_text(session, 1, &given, &words.text, &detail);
    json_t *body = e == ERR_OK ? annotations_body(&words, &detail) : NULL;
    if (body == NULL)
        e = e == ERR_OK ? ERR_INVALID : e;
    else
        e = ask_one(session, METHOD_PATCH, "", body, &annotation, &detail);
    json_decref(body);
    buf_release(&given);
    return finish(session, e, annotation, "changed", false, &detail);
}

enum exit_code annotate_rm_command(struct session *session)
{
    struct errmsg detail = {0};
    enum err e = ask_one(session, METHOD_DELETE, "", NULL, NULL, &detail);
    if (e != ERR_OK)
        return finish(session, e, NULL, NULL, false, &detail);
    if (session->output.json) {
        json_t *object = json_pack("{ss}", "status", "success");
        output_json_bytes(object, "id", slice_of_text(session->words[0]));
        output_json(object);
    } else {
        printf("deleted ");
        output_printable(stdout, slice_of_text(session->words[0]));
        putchar('\n');
    }
    return session_finish(session);
}

// A server shows some conflicts at a time: adds the others, until it has no more.
static enum err gather_conflicts(struct session *session, json_t *annotation, struct errmsg *detail)
{
    json_t *conflicts = json_object_get(annotation, "conflicts");
    json_int_t total = json_integer_value(json_object_get(annotation, "conflicts_total"));
    bool has_more = true; // else the rest was replaced meanwhile
    enum err e = ERR_OK;
    while (e == ERR_OK && has_more && (json_int_t)json_array_size(conflicts) < total) {
        json_t *page = NULL;
        const json_t *last = json_array_get(conflicts, json_array_size(conflicts) - 1);
        const char *after = json_string_value(json_object_get(last, "version"));
        e = ask_page(session, METHOD_GET, "", after, NULL, &page, detail);
        json_t *more = json_object_get(page, "conflicts");
        has_more = after != NULL && json_array_size(more) > 0;
        if (has_more)
            CHECK(json_array_extend(conflicts, more) == 0);
        json_decref(page);
    }
    json_object_del(annotation, "conflicts_total");
    return e;
}

enum exit_code annotate_show_command(struct session *session)
{
    struct errmsg detail = {0};
    json_t *annotation = NULL;
    enum err e = ask_one(session, METHOD_GET, "", NULL, &annotation, &detail);
    if (e == ERR_OK && options_have(&session->options, OPTION_CONFLICTS))
        e = gather_conflicts(session, annotation, &detail);
    return finish(session, e, annotation, NULL, true, &detail);
}

enum exit_code annotate_restore_command(struct session *session)
{
    struct errmsg detail = {0};
    json_t *annotation = NULL;
    json_t *body = json_object();
    output_json_bytes(body, "version", slice_of_text(session->words[1]));
    enum err e = ask_one(session, METHOD_POST, "/restore", body, &annotation, &detail);
    json_decref(body);
    return finish(session, e, annotation, "restored", false, &detail);
}
