#include "base/settings.h"

#include "base/check.h"
#include "base/nearest.h"
#include "base/text.h"
#include "base/transcode.h"

#include <ctype.h>
#include <errno.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

enum { OPTIONS_MAX = 128, NAME_BYTES_MAX = 64 };

extern char **environ;

static bool add(struct settings *settings, struct setting setting)
{
    if (settings->count == SETTINGS_MAX) {
        fprintf(stderr, "%s: too many settings (the limit is %d)\n", settings->table->program,
                SETTINGS_MAX);
        return false;
    }
    settings->items[settings->count++] = setting;
    return true;
}

// --- boolean options, and options whose value is optional

static bool is_one_of(const char *value, const char *const words[4])
{
    for (size_t i = 0; i < 4; i++) {
        if (strcasecmp(value, words[i]) == 0)
            return true;
    }
    return false;
}

static bool is_no(const struct option_spec *spec, const char *value)
{
    static const char *const words[4] = {"no", "false", "off", "0"};
    bool is_flag = spec->value_name == NULL;
    if (value == NULL || (!is_flag && spec->value_name[0] != '['))
        return false;
    return is_one_of(value, words) && (is_flag || strcmp(value, "0") != 0);
}

// Validates the value of a boolean option, or of an option whose value is optional. A synonym of
// "yes" is replaced by NULL, as if no value had been given. Returns false if the value is invalid
// or missing.
static bool take_yes(const struct option_spec *spec, const char **value)
{
    static const char *const words[4] = {"yes", "true", "on", "1"};
    bool is_flag = spec->value_name == NULL;
    if (*value == NULL)
        return is_flag || spec->value_name[0] == '[';
    if (is_no(spec, *value))
        return true;
    if (!is_flag && (spec->value_name[0] != '[' || isdigit((unsigned char)(*value)[0])))
        return true;
    if (!is_one_of(*value, words))
        return false;
    *value = NULL;
    return true;
}

// --- the command line

// Suggests a similar option after getopt_long has rejected `word`.
static void suggest_option(const struct settings_table *table, const char *word)
{
    if (strncmp(word, "--", 2) != 0)
        return;
    struct nearest nearest = nearest_to(slice_of(word + 2, strcspn(word + 2, "=")));
    for (size_t i = 0; i < table->count; i++)
        nearest_offer(&nearest, table->specs[i].name);
    if (nearest.name != NULL && nearest.slips > 0)
        fprintf(stderr, "%s: did you mean --%s?\n", table->program, nearest.name);
}

static bool read_arguments(struct settings *settings, int count, char **arguments)
{
    const struct settings_table *table = settings->table;
    struct option list[OPTIONS_MAX + 1];
    int option;
    int index = -1;
    CHECK(table->count <= OPTIONS_MAX);
    option_spec_list(table->specs, table->count, list);
    optind = 0; // resets getopt, because a reload parses the arguments again
    opterr = !table->is_partial;
    // With "-", getopt returns the values of unknown options in order, instead of moving them.
    while ((option = getopt_long(count, arguments, table->is_partial ? "-" : "", list, &index)) !=
           -1) {
        bool is_known = index >= 0;
        index = -1;
        if (!is_known && table->is_partial)
            continue;
        if (!is_known) {
            suggest_option(table, arguments[optind - 1]);
            return false;
        }
        const struct option_spec *spec = &table->specs[option];
        const char *value = optarg;
        // Accept an optional value as a separate argument too, as in `--beacon 5099`.
        if (value == NULL && spec->value_name != NULL && optind < count &&
            isdigit((unsigned char)arguments[optind][0]))
            value = arguments[optind++];
        if ((size_t)option == table->config)
            settings->path = value;
        if (!add(settings, (struct setting){.option = (size_t)option,
                                            .value = value,
                                            .source = SETTINGS_OF_COMMAND_LINE}))
            return false;
    }
    if (optind < count && !table->is_partial) {
        fprintf(stderr, "%s: unexpected argument: %s; see %s --help\n", table->program,
                arguments[optind], table->program);
        return false;
    }
    return true;
}

// --- the environment

static void write_variable(const struct settings_table *table, size_t option,
                           char name[NAME_BYTES_MAX])
{
    int length = snprintf(name, NAME_BYTES_MAX, "%s%s", table->prefix, table->specs[option].name);
    CHECK(length > 0 && length < NAME_BYTES_MAX);
    for (char *at = name; *at != '\0'; at++) {
        if (*at == '-')
            *at = '_';
        else
            *at = (char)toupper((unsigned char)*at);
    }
}

// Warns if an environment variable looks like a misspelled setting. This is not an error, because
// other software may use variables with the same prefix.
static void warn_if_misspelled(const struct settings_table *table, const char *variable)
{
    char names[OPTIONS_MAX][NAME_BYTES_MAX];
    struct nearest nearest = nearest_to(slice_of(variable, strcspn(variable, "=")));
    // Suggest a name only if it is at most 2 edits away. The default limit grows with the name's
    // length, which the variables' long common prefix would inflate.
    nearest.slips = 3;
    for (size_t i = 0; i <= table->shared_count; i++) {
        size_t option = i < table->shared_count ? i : table->config;
        write_variable(table, option, names[i]);
        nearest_offer(&nearest, names[i]);
    }
    if (nearest.name != NULL && nearest.slips > 0)
        fprintf(stderr, "%s: unknown variable %.*s: did you mean %s?\n", table->program,
                (int)nearest.word.length, (const char *)nearest.word.bytes, nearest.name);
}

static bool read_environment(struct settings *settings)
{
    const struct settings_table *table = settings->table;
    char name[NAME_BYTES_MAX];
    write_variable(table, table->config, name);
    if (settings->path == NULL)
        settings->path = getenv(name);
    for (size_t i = 0; i < table->shared_count; i++) {
        write_variable(table, i, name);
        struct setting setting = {
            .option = i, .value = getenv(name), .source = SETTINGS_OF_ENVIRONMENT};
        if (setting.value == NULL || setting.value[0] == '\0')
            continue;
        if (!take_yes(&table->specs[i], &setting.value)) {
            fprintf(stderr, "%s: %s must be yes or no, not '%s'\n", table->program, name,
                    setting.value);
            return false;
        }
        if (!add(settings, setting))
            return false;
    }
    for (char **variable = environ; *variable != NULL && !table->is_partial; variable++) {
        if (strncmp(*variable, table->prefix, strlen(table->prefix)) == 0)
            warn_if_misspelled(table, *variable);
    }
    return true;
}

// --- the settings file

static bool bad_line(const struct settings *settings, unsigned line, const char *what,
                     const char *word)
{
    fprintf(stderr, "%s: %s, line %u: %s '%s'\n", settings->table->program, settings->path, line,
            what, word);
    return false;
}

// Reads the whole settings file into `out`.
static enum err read_bytes(const char *path, struct buf *out, struct errmsg *why)
{
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return errmsg_set(why, ERR_IO, "%s", strerror(errno));
    uint8_t *into = buf_extend(out, SETTINGS_FILE_BYTES_MAX + 1);
    out->length = fread(into, 1, SETTINGS_FILE_BYTES_MAX + 1, file);
    enum err error = ferror(file) != 0 ? errmsg_set(why, ERR_IO, "%s", strerror(errno)) : ERR_OK;
    fclose(file);
    if (error == ERR_OK && out->length > SETTINGS_FILE_BYTES_MAX)
        return errmsg_set(why, ERR_TOO_LARGE, "it is larger than %d bytes",
                          SETTINGS_FILE_BYTES_MAX);
    return error;
}

static enum err read_text(const char *path, struct buf *bytes, struct buf *room, struct slice *text,
                          struct errmsg *why)
{
    size_t at;
    const char *reason;
    enum err error = read_bytes(path, bytes, why);
    if (error == ERR_OK)
        error = transcode_text(buf_slice(bytes), TRANSCODE_UTF8, room, text, why);
    if (error == ERR_OK && !text_is_clean(*text, "\t\r\n", &at, &reason))
        error = errmsg_set(why, ERR_INVALID, "byte %zu: %s", at + 1, reason);
    return error;
}

static bool load(struct settings *settings)
{
    struct buf bytes;
    struct buf room;
    struct slice text;
    struct errmsg why = {""};
    buf_init(&bytes, SETTINGS_FILE_BYTES_MAX + 1);
    buf_init(&room, 2 * SETTINGS_FILE_BYTES_MAX);
    enum err error = read_text(settings->path, &bytes, &room, &text, &why);
    if (error == ERR_OK) {
        settings->text = memory_zeroed(text.length + 1, 1);
        if (text.length > 0)
            memcpy(settings->text, text.bytes, text.length);
    } else {
        fprintf(stderr, "%s: cannot use %s: %s\n", settings->table->program, settings->path,
                why.text);
    }
    buf_release(&bytes);
    buf_release(&room);
    return error == ERR_OK;
}

static bool settings_starts_with(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

// Returns the length in bytes of the blank at `text`, or 0. Text that was pasted from a web page
// may contain no-break spaces.
static size_t blank_length(const char *text)
{
    static const char no_break_space[] = "\u00a0";
    if (settings_starts_with(text, no_break_space))
        return strlen(no_break_space);
    return text[0] == ' ' || text[0] == '\t';
}

static char *skip_blanks(char *text)
{
    while (blank_length(text) > 0)
        text += blank_length(text);
    return text;
}

static char *trim(char *text)
{
    text = skip_blanks(text);
    char *end = text;
    for (char *at = text; *at != '\0'; at = skip_blanks(end))
        end = at + 1;
    *end = '\0';
    return text;
}

// Returns true if a comment starts at `text`. "//" needs a blank after it, because a path may start
// with two slashes.
static bool is_comment(const char *text)
{
    return text[0] == '#' || text[0] == ';' || settings_starts_with(text, "// ");
}

// Returns the end of unquoted text: the first character that is in `stops`, starts a comment or
// terminates the string. A marker such as '#' starts a comment only at the start of `text` or after
// a blank, so that a path may contain one.
static char *find_end(char *text, const char *stops)
{
    bool follows_blank = true;
    while (strchr(stops, *text) == NULL && !(follows_blank && is_comment(text))) {
        follows_blank = blank_length(text) > 0;
        text += follows_blank ? blank_length(text) : 1;
    }
    return text;
}

// The accepted pairs of quotes. Typographic quotes are included, because word processors and web
// pages substitute them for straight ones.
static const struct quotes {
    const char *open;
    const char *close;
} quote_pairs[] = {{"\"", "\""}, {"'", "'"}, {"\u201c", "\u201d"}, {"\u2018", "\u2019"}};

static const struct quotes *opening_quote(const char *text)
{
    for (size_t i = 0; i < sizeof quote_pairs / sizeof quote_pairs[0]; i++)
        if (settings_starts_with(text, quote_pairs[i].open))
            return &quote_pairs[i];
    return NULL;
}

// Cuts the next value out of `*text` and advances `*text` past it. An unquoted value ends at a
// comment or at the end of the line. In a list, a comma or blank also ends it. Returns NULL if a
// quote is not closed.
static char *cut_value(char **text, bool is_list)
{
    const struct quotes *quotes = opening_quote(*text);
    char *value = *text + (quotes != NULL ? strlen(quotes->open) : 0);
    char *end =
        quotes != NULL ? strstr(value, quotes->close) : find_end(value, is_list ? ", \t" : "");
    if (end == NULL)
        return NULL;
    if (quotes != NULL)
        *text = end + strlen(quotes->close);
    else
        *text = end + (is_list && *end != '\0');
    *end = '\0';
    return quotes != NULL ? value : trim(value);
}

// Converts a setting's name in place to the option table's spelling: lower case, with '-' instead
// of '_', and without a leading "--".
static char *clean_name(char *name)
{
    name = trim(name);
    name += strncmp(name, "--", 2) == 0 ? 2 : 0;
    for (char *at = name; *at != '\0'; at++) {
        if (*at == '_')
            *at = '-';
        else
            *at = (char)tolower((unsigned char)*at);
    }
    return name;
}

static bool find(const struct settings *settings, unsigned line, const char *name, size_t *option)
{
    const struct settings_table *table = settings->table;
    struct nearest nearest = nearest_to(slice_of_text(name));
    for (*option = 0; *option < table->shared_count; ++*option) {
        if (strcmp(table->specs[*option].name, name) == 0)
            return true;
        nearest_offer(&nearest, table->specs[*option].name);
    }
    if (table->is_partial)
        return false;
    bad_line(settings, line, "unknown setting", name);
    if (nearest.name != NULL)
        fprintf(stderr, "%s: did you mean '%s'?\n", table->program, nearest.name);
    return false;
}

static bool add_from_file(struct settings *settings, struct setting setting)
{
    const struct option_spec *spec = &settings->table->specs[setting.option];
    if (setting.value != NULL && setting.value[0] == '\0')
        return bad_line(settings, setting.line, "missing value for", spec->name);
    if (take_yes(spec, &setting.value))
        return add(settings, setting);
    return setting.value == NULL
               ? bad_line(settings, setting.line, "expected NAME = VALUE for", spec->name)
               : bad_line(settings, setting.line, "expected yes or no, not", setting.value);
}

// Reads the text after the '=' of a settings file line. For an option that accepts a list, each
// value becomes a separate setting, as if the line had been repeated with that value.
static bool read_values(struct settings *settings, struct setting setting, char *text)
{
    bool is_list = settings->table->specs[setting.option].is_list;
    text = skip_blanks(text);
    for (;;) {
        const char *start = text;
        setting.value = cut_value(&text, is_list);
        if (setting.value == NULL)
            return bad_line(settings, setting.line, "missing closing quote in", start);
        if (!add_from_file(settings, setting))
            return false;
        text = skip_blanks(text + (is_list ? strspn(text, ", \t") : 0));
        if (text[0] == '\0' || is_comment(text))
            return true;
        if (!is_list)
            return bad_line(settings, setting.line,
                            "unexpected text after the closing quote:", text);
    }
}

static bool read_line(struct settings *settings, char *text, unsigned line)
{
    struct setting setting = {.source = SETTINGS_OF_FILE, .line = line};
    char *end = find_end(text, "=");
    bool has_value = *end == '=';
    *end = '\0';
    char *name = clean_name(text);
    if (name[0] == '\0' && !has_value)
        return true;
    if (!find(settings, line, name, &setting.option))
        return settings->table->is_partial;
    return has_value ? read_values(settings, setting, end + 1) : add_from_file(settings, setting);
}

// Terminates the line at `text`, which ends in LF, CRLF or CR. Returns the next line, or NULL.
static char *cut_line(char *text)
{
    char *end = strpbrk(text, "\r\n");
    if (end == NULL)
        return NULL;
    char *next = end + (settings_starts_with(end, "\r\n") ? 2 : 1);
    *end = '\0';
    return next;
}

static bool read_file(struct settings *settings)
{
    if (settings->path == NULL || settings->path[0] == '\0')
        return true;
    if (!load(settings))
        return false;
    unsigned line = 1;
    for (char *at = settings->text; at != NULL; line++) {
        char *next = cut_line(at);
        if (!read_line(settings, at, line))
            return false;
        at = next;
    }
    return true;
}

// --- combining the sources

bool settings_read(const struct settings_table *table, int count, char **arguments,
                   struct settings *out)
{
    *out = (struct settings){.table = table, .argument_count = count, .arguments = arguments};
    if (!read_arguments(out, count, arguments))
        return false;
    for (size_t i = 0; i < out->count; i++) {
        if (out->items[i].option >= table->alone)
            return true;
    }
    return read_environment(out) && read_file(out);
}

void settings_release(struct settings *settings)
{
    free(settings->text);
}

static bool is_overridden(const struct settings *settings, const struct setting *setting)
{
    for (size_t i = 0; i < settings->count; i++) {
        const struct setting *other = &settings->items[i];
        if (other->option == setting->option && other->source > setting->source)
            return true;
    }
    return false;
}

const struct setting *settings_next(const struct settings *settings, size_t *at)
{
    while (*at < settings->count) {
        const struct setting *setting = &settings->items[(*at)++];
        if (!is_overridden(settings, setting) &&
            !is_no(&settings->table->specs[setting->option], setting->value))
            return setting;
    }
    return NULL;
}

static const struct setting *next_of(const struct settings *settings, size_t option, size_t *at)
{
    const struct setting *setting;
    do
        setting = settings_next(settings, at);
    while (setting != NULL && setting->option != option);
    return setting;
}

const char *settings_value(const struct settings *settings, size_t option)
{
    const char *value = NULL;
    const struct setting *setting;
    for (size_t at = 0; (setting = next_of(settings, option, &at)) != NULL;)
        value = setting->value;
    return value;
}

bool settings_mention(const struct settings *settings, size_t option)
{
    for (size_t i = 0; i < settings->count; i++)
        if (settings->items[i].option == option)
            return true;
    return false;
}

bool settings_agree(const struct settings *a, const struct settings *b, size_t option)
{
    size_t at_a = 0;
    size_t at_b = 0;
    for (;;) {
        const struct setting *left = next_of(a, option, &at_a);
        const struct setting *right = next_of(b, option, &at_b);
        if (left == NULL || right == NULL)
            return left == right;
        bool both = left->value != NULL && right->value != NULL;
        if (both ? strcmp(left->value, right->value) != 0 : left->value != right->value)
            return false;
    }
}

static void print_place(FILE *out, const struct settings *settings, const struct setting *setting)
{
    char name[NAME_BYTES_MAX] = "the command line";
    if (setting->source == SETTINGS_OF_ENVIRONMENT)
        write_variable(settings->table, setting->option, name);
    if (setting->source == SETTINGS_OF_FILE)
        fprintf(out, "%s, line %u", settings->path, setting->line);
    else
        fputs(name, out);
}

void settings_print_source(const struct settings *settings, const struct setting *setting)
{
    if (setting->source == SETTINGS_OF_COMMAND_LINE)
        return;
    fprintf(stderr, "%s: this setting comes from ", settings->table->program);
    print_place(stderr, settings, setting);
    fputc('\n', stderr);
}

void settings_print(const struct settings *settings)
{
    const struct setting *setting;
    for (size_t at = 0; (setting = settings_next(settings, &at)) != NULL;) {
        const struct option_spec *spec = &settings->table->specs[setting->option];
        if (setting->option >= settings->table->shared_count)
            continue;
        const char *value = setting->value == NULL ? "yes" : setting->value;
        const char *quote = strpbrk(value, " \t#;'\"") == NULL ? ""
                            : strchr(value, '"') == NULL       ? "\""
                                                               : "'";
        printf("%s = %s%s%s  # ", spec->name, quote, value, quote);
        print_place(stdout, settings, setting);
        putchar('\n');
    }
}
