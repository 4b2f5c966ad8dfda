#include "app/annotations/files/note_format.h"

#include "app/annotations/files/markup.h"
#include "base/check.h"
#include "base/file_type.h"
#include "base/text.h"
#include "base/transcode.h"
#include "base/utf8.h"
#include "json/members.h"

#include <stdlib.h>

// The SQL query that the import's error message suggests if the input file is an SQLite database.
// Such a file is usually Firefox's places.sqlite, and this query selects its bookmarks.
#define FIREFOX_QUERY                                                                              \
    "SELECT url, b.title, dateAdded FROM moz_bookmarks b JOIN moz_places p ON p.id = b.fk"

enum {
    WORKING_BYTES = 32 << 20,       // memory reserve for the current note, a request and its reply
    UNCHECKED_BYTES_MAX = 64 << 10, // source_check_memory skips its test below this size
    OUTPUT_BYTES_MAX = 64 << 20,    // limit on buffered export output
};

static enum err fail_memory(struct errmsg *problem)
{
    return errmsg_set(problem, ERR_TOO_LARGE,
                      "there is not enough memory to import the file: split it into smaller files");
}

enum err source_check_memory(size_t bytes, struct errmsg *problem)
{
    if (bytes < UNCHECKED_BYTES_MAX)
        return ERR_OK;
    void *volatile probe = malloc(bytes + WORKING_BYTES);
    bool is_available = probe != NULL;
    free(probe);
    return is_available ? ERR_OK : fail_memory(problem);
}

// Returns true if `text` starts like a JSON array or object. A letter after the bracket, as in
// "[Links]" or "{draft}", indicates plain text.
static bool looks_like_json(struct slice text)
{
    if (text.length == 0 || (text.bytes[0] != '{' && text.bytes[0] != '['))
        return false;
    struct slice rest = text_trim(slice_of(text.bytes + 1, text.length - 1));
    return rest.length == 0 || !text_is_letter(rest.bytes[0]) || text_begins(rest, "null");
}

static enum err fail_json(struct slice before, const json_error_t *error, struct errmsg *problem)
{
    size_t line = error->line > 0 ? (size_t)error->line : 1;
    if (error->text[0] == '\0' || json_error_code(error) == json_error_out_of_memory)
        return fail_memory(problem);
    for (size_t i = 0; i < before.length; i++)
        line += before.bytes[i] == '\n';
    return errmsg_set(problem, ERR_INVALID, "invalid JSON in line %zu: %.160s", line, error->text);
}

// Parses one JSON value, or a sequence of them.
static enum err parse_json(struct source_file *file, struct errmsg *problem)
{
    struct slice text = file->text;
    json_t *values = json_array();
    enum err e = ERR_OK;
    for (size_t at = 0; e == ERR_OK && at < text.length;) {
        json_error_t error;
        if (text.bytes[at] <= ' ') {
            at++;
            continue;
        }
        json_t *value =
            json_loadb((const char *)text.bytes + at, text.length - at,
                       JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL | JSON_DISABLE_EOF_CHECK, &error);
        if (value == NULL)
            e = fail_json(slice_of(text.bytes, at), &error, problem);
        else if (json_array_append_new(values, value) != 0)
            e = fail_memory(problem);
        at += (size_t)error.position;
    }
    if (e == ERR_OK)
        file->json = json_incref(json_array_size(values) == 1 ? json_array_get(values, 0) : values);
    json_decref(values);
    return e == ERR_OK ? source_check_memory(text.length, problem) : e;
}

static bool is_ascii(struct slice bytes)
{
    for (size_t i = 0; i < bytes.length; i++)
        if (bytes.bytes[i] >= 0x80)
            return false;
    return true;
}

static enum err decode_text(struct source_file *file, const char *charset, struct errmsg *problem)
{
    char declared[MARKUP_CHARSET_BYTES];
    struct errmsg cause;
    struct slice bytes = file->bytes;
    bool is_utf8 = utf8_is_valid(bytes);
    if (charset == NULL) {
        charset = markup_declared_charset(bytes, declared);
        // An editor that saves a file as UTF-8 does not update its declaration.
        if (strcmp(charset, TRANSCODE_UTF8) != 0 && is_utf8 && !is_ascii(bytes))
            return errmsg_set(problem, ERR_INVALID,
                              "the file declares the character set %s, but is valid UTF-8; name "
                              "the character set of the file, as in --charset utf-8",
                              declared);
    }
    bool is_converted = !is_utf8 || strcmp(charset, TRANSCODE_UTF8) != 0;
    enum err e = is_converted ? source_check_memory(2 * file->room.max, problem) : ERR_OK;
    if (e != ERR_OK)
        return e;
    e = transcode_text(bytes, charset, &file->room, &file->text, &cause);
    return e == ERR_OK ? e : errmsg_set(problem, e, "%.300s; " TRANSCODE_ADVICE, cause.text);
}

enum err source_file_open(struct source_file *file, struct slice bytes, const char *charset,
                          const char *path, struct errmsg *problem)
{
    *file = (struct source_file){.bytes = bytes};
    buf_init(&file->room, TRANSCODE_GROWTH_MAX * bytes.length);
    if (text_trim(bytes).length < 2)
        return errmsg_set(problem, ERR_INVALID, "the file is empty");
    if (format_collection.recognizes(file))
        return charset == NULL ? ERR_OK
                               : errmsg_set(problem, ERR_INVALID,
                                            "a binary eMule collection is always UTF-8; do not "
                                            "name a character set");
    enum err e = file_type_require_text(bytes, charset != NULL ? charset : TRANSCODE_UTF8, path,
                                        FIREFOX_QUERY, problem);
    if (e == ERR_OK)
        e = decode_text(file, charset, problem);
    return e == ERR_OK && looks_like_json(text_trim(file->text)) ? parse_json(file, problem) : e;
}

void source_file_close(struct source_file *file)
{
    json_decref(file->json);
    buf_release(&file->room);
}

const struct note_format *note_format_of(const struct source_file *file)
{
    static const struct note_format *const json_formats[] = {
        &format_web_annotations, &format_hypothesis, &format_pinboard, &format_bookmark_tree, NULL};
    static const struct note_format *const other_formats[] = {
        &format_collection, &format_bookmarks, &format_table, &format_link_list, NULL};
    const struct note_format *const *format = file->json != NULL ? json_formats : other_formats;
    while (*format != NULL && !(*format)->recognizes(file))
        format++;
    return *format;
}

void export_output_init(struct export_output *output, struct slice channel)
{
    *output = (struct export_output){.channel = channel, .held = json_object()};
    CHECK(output->held != NULL);
    buf_init(&output->bytes, OUTPUT_BYTES_MAX);
}

void export_output_release(struct export_output *output)
{
    buf_release(&output->bytes);
    json_decref(output->held);
}
