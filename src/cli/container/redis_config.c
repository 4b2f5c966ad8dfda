#include "cli/container/redis_config.h"

#include "base/check.h"
#include "base/text.h"
#include "base/transcode.h"
#include "cli/util/file.h"
#include "redis_format/words.h"

#include <glob.h>
#include <stdlib.h>
#include <unistd.h>

enum { FILE_BYTES_MAX = 1 << 20 };

static void release_directive(struct redis_directive *directive)
{
    for (size_t i = 0; i < directive->count; i++)
        free(directive->values[i]);
    free(directive->values);
    free(directive->name);
}

void redis_config_release(struct redis_config *config)
{
    for (size_t i = 0; i < config->count; i++)
        release_directive(&config->items[i]);
    free(config->items);
}

const struct redis_directive *redis_config_find(const struct redis_config *config, const char *name)
{
    for (size_t i = config->count; i-- > 0;)
        if (strcmp(config->items[i].name, name) == 0)
            return &config->items[i];
    return NULL;
}

// --- one directive

// The first word is the name. Messages never quote a value, because it may be a password.
static enum err add_config_word(struct redis_directive *directive, struct slice word,
                                struct errmsg *detail)
{
    if (word.length > 0 && memchr(word.bytes, '\0', word.length) != NULL)
        return errmsg_set(detail, ERR_INVALID, "a word contains a NUL byte");
    if (directive->count == REDIS_VALUES_MAX)
        return errmsg_set(detail, ERR_TOO_LARGE, "'%.64s' has more than %d values", directive->name,
                          REDIS_VALUES_MAX);
    char *copy = memory_zeroed(word.length + 1, 1);
    for (size_t i = 0; i < word.length; i++)
        copy[i] = (char)(directive->name == NULL ? text_lower(word.bytes[i]) : word.bytes[i]);
    if (directive->name == NULL) {
        directive->name = copy;
        return ERR_OK;
    }
    directive->values =
        memory_resize(directive->values, (directive->count + 1) * sizeof *directive->values);
    directive->values[directive->count++] = copy;
    return ERR_OK;
}

static enum err add_words(struct redis_directive *directive, struct slice line,
                          struct errmsg *detail)
{
    struct buf word;
    enum err error = ERR_OK;
    buf_init(&word, SIZE_MAX);
    while (error == ERR_OK && words_remain(&line)) {
        buf_clear(&word);
        error = words_take(&line, &word) ? add_config_word(directive, buf_slice(&word), detail)
                                         : errmsg_set(detail, ERR_INVALID, "unbalanced quotes");
    }
    buf_release(&word);
    return error;
}

static enum err resolve_path(const struct redis_config *config, const char *path,
                             char out[FILE_PATH_BYTES_MAX], struct errmsg *detail)
{
    return path[0] == '/' || config->directory[0] == '\0'
               ? file_path(out, detail, "%s", path)
               : file_path(out, detail, "%s/%s", config->directory, path);
}

// In an ACL file, quotes and backslashes are ordinary characters of a password or a pattern.
static enum err add_literal_words(struct redis_directive *directive, struct slice line,
                                  struct errmsg *detail)
{
    enum err error = ERR_OK;
    while (error == ERR_OK && words_remain(&line)) {
        const uint8_t *space = memchr(line.bytes, ' ', line.length);
        size_t length = space != NULL ? (size_t)(space - line.bytes) : line.length;
        error = add_config_word(directive, slice_of(line.bytes, length), detail);
        line = slice_of(line.bytes + length, line.length - length);
    }
    return error;
}

// NOLINTBEGIN(misc-no-recursion): files include others, and REDIS_FILES_MAX limits the depth.
static enum err add_file(struct redis_config *config, const char *path, struct errmsg *detail)
{
    struct buf bytes;
    struct buf converted;
    struct slice text;
    if (config->files++ >= REDIS_FILES_MAX)
        return errmsg_set(detail, ERR_TOO_LARGE, "more than %d files are included",
                          REDIS_FILES_MAX);
    buf_init(&bytes, FILE_BYTES_MAX);
    buf_init(&converted, SIZE_MAX);
    enum err error = strcmp(path, "-") == 0
                         ? file_read_descriptor(&bytes, STDIN_FILENO, "standard input", detail)
                         : file_read(&bytes, path, detail);
    // Redis reads bytes, so comments may be in any encoding.
    if (transcode_text(buf_slice(&bytes), TRANSCODE_UTF8, &converted, &text, NULL) != ERR_OK)
        text = buf_slice(&bytes);
    if (error == ERR_OK)
        error = redis_config_add_text(config, text, path, detail);
    buf_release(&bytes);
    buf_release(&converted);
    return error;
}

// As in Redis, a pattern may match no file, but a plain name must exist.
static enum err add_matching_files(struct redis_config *config, const char *pattern,
                                   struct errmsg *detail)
{
    glob_t found = {0};
    enum err error = ERR_OK;
    if (strpbrk(pattern, "*?[") == NULL || config->files >= REDIS_FILES_MAX)
        return add_file(config, pattern, detail);
    if (glob(pattern, 0, NULL, &found) == 0)
        for (size_t i = 0; i < found.gl_pathc && error == ERR_OK; i++)
            error = add_file(config, found.gl_pathv[i], detail);
    globfree(&found);
    return error;
}

// Leaves `directive` empty if the configuration has taken it over.
static enum err add_directive(struct redis_config *config, struct redis_directive *directive,
                              struct errmsg *detail)
{
    char path[FILE_PATH_BYTES_MAX];
    if (directive->name == NULL)
        return ERR_OK;
    bool is_include = strcmp(directive->name, "include") == 0;
    if (directive->count == 1 && strcmp(directive->name, "aclfile") == 0)
        return file_path(config->acl_file, detail, "%s", directive->values[0]);
    if (directive->count == 1 && (is_include || strcmp(directive->name, "dir") == 0)) {
        enum err error = resolve_path(config, directive->values[0], path, detail);
        if (error != ERR_OK)
            return error;
        if (is_include)
            return add_matching_files(config, path, detail);
        memcpy(config->directory, path, sizeof path);
    }
    if (config->count == REDIS_DIRECTIVES_MAX)
        return errmsg_set(detail, ERR_TOO_LARGE, "there are more than %d directives",
                          REDIS_DIRECTIVES_MAX);
    config->items = memory_resize(config->items, (config->count + 1) * sizeof *config->items);
    config->items[config->count++] = *directive;
    *directive = (struct redis_directive){0};
    return ERR_OK;
}

// --- files

// Cuts the next line, which ends in LF, CRLF or CR, from `text`.
static struct slice take_line(struct slice *text)
{
    size_t length = 0;
    while (length < text->length && text->bytes[length] != '\n' && text->bytes[length] != '\r')
        length++;
    struct slice line = slice_of(text->bytes, length);
    struct slice rest = slice_of(text->bytes + length, text->length - length);
    size_t ending = slice_begins(rest, slice_of_text("\r\n")) ? 2 : rest.length > 0;
    *text = slice_of(rest.bytes + ending, rest.length - ending);
    return text_trim(line);
}

enum err redis_config_add_text(struct redis_config *config, struct slice text, const char *path,
                               struct errmsg *detail)
{
    enum err error = ERR_OK;
    for (unsigned number = 1; text.length > 0 && error == ERR_OK; number++) {
        struct redis_directive directive = {0};
        struct errmsg why = {""};
        struct slice line = take_line(&text);
        if (line.length == 0 || line.bytes[0] == '#')
            continue;
        error = config->is_in_acl_file ? add_literal_words(&directive, line, &why)
                                       : add_words(&directive, line, &why);
        if (error != ERR_OK)
            errmsg_set(detail, error, "%.200s, line %u: %.250s", path, number, why.text);
        else
            error = add_directive(config, &directive, detail);
        release_directive(&directive);
    }
    return error;
}
// NOLINTEND(misc-no-recursion)

enum err redis_config_finish(struct redis_config *config, struct errmsg *detail)
{
    char path[FILE_PATH_BYTES_MAX];
    if (config->acl_file[0] == '\0')
        return ERR_OK;
    enum err error = resolve_path(config, config->acl_file, path, detail);
    config->is_in_acl_file = true;
    if (error == ERR_OK)
        error = add_file(config, path, detail);
    config->is_in_acl_file = false;
    return error;
}

// --- the command line

static bool is_option(const char *argument)
{
    return strncmp(argument, "--", 2) == 0;
}

// The first value may start with "--", as a password can. Only `save` may have no value.
static bool awaits_value(const struct redis_directive *directive)
{
    return directive->name != NULL && directive->count == 0 &&
           strcmp(directive->name, "save") != 0 && strcmp(directive->name, "sentinel") != 0;
}

enum err redis_config_add_arguments(struct redis_config *config, size_t count,
                                    const char *const *arguments, struct errmsg *detail)
{
    size_t i = 0;
    enum err error = ERR_OK;
    if (count > 0 && !is_option(arguments[0]))
        error = add_file(config, arguments[i++], detail);
    // As the last argument, standard input still comes before the options.
    if (error == ERR_OK && count > i && strcmp(arguments[count - 1], "-") == 0)
        error = add_file(config, arguments[--count], detail);
    if (error == ERR_OK && i < count && !is_option(arguments[i]))
        return errmsg_set(detail, ERR_INVALID,
                          "only options, which start with --, can follow the configuration file");
    while (i < count && error == ERR_OK) {
        struct redis_directive directive = {0};
        // One argument may hold both the name and the values.
        error = add_words(&directive, slice_of_text(arguments[i++] + 2), detail);
        while (error == ERR_OK && i < count &&
               (!is_option(arguments[i]) || awaits_value(&directive)))
            error = add_config_word(&directive, slice_of_text(arguments[i++]), detail);
        if (error == ERR_OK)
            error = add_directive(config, &directive, detail);
        release_directive(&directive);
    }
    return error;
}

enum err redis_config_add_flags(struct redis_config *config, const char *flags,
                                struct errmsg *detail)
{
    char *copy = memory_copy(flags, strlen(flags) + 1);
    const char **words = memory_zeroed(strlen(flags) + 1, sizeof *words);
    size_t count = 0;
    char *rest = NULL;
    for (char *word = strtok_r(copy, " \t\n", &rest); word != NULL;
         word = strtok_r(NULL, " \t\n", &rest))
        words[count++] = word;
    enum err error = redis_config_add_arguments(config, count, words, detail);
    free(words);
    free(copy);
    return error;
}
