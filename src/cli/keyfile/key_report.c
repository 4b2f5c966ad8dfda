#include "cli/keyfile/key_report.h"

#include "base/hash.h"
#include "base/utf8.h"

#include <inttypes.h>

static const struct {
    enum key_warning_effect effect;
    const char *code;
    const char *message;
} texts[KEY_WARNING_KINDS] = {
#define X(name, effect, code, message) {KEY_EFFECT_##effect, code, message},
    KEY_WARNINGS(X)
#undef X
};

static struct key_warning *find_warning(struct key_report *report, enum key_warning_kind kind,
                                        uint64_t field_hash)
{
    for (size_t i = 0; i < report->count; i++)
        if (report->warnings[i].kind == kind && report->warnings[i].field_hash == field_hash)
            return &report->warnings[i];
    return NULL;
}

void key_report_add(struct key_report *report, enum key_warning_kind kind, uint64_t line,
                    uint64_t count)
{
    struct key_warning *warning = find_warning(report, kind, 0);
    if (warning != NULL)
        warning->count += count;
    else if (count > 0)
        report->warnings[report->count++] =
            (struct key_warning){.kind = kind, .count = count, .first_line = line};
}

static void add_named(struct key_report *report, struct key_warning warning, struct slice name)
{
    if (name.length > 0)
        memcpy(warning.field, name.bytes, utf8_prefix(name, sizeof warning.field - 1));
    utf8_mend(warning.field);
    warning.count = 1;
    report->field_count++;
    report->warnings[report->count++] = warning;
}

void key_report_key_in(struct key_report *report, enum key_warning_kind kind, const char *keyspace,
                       struct slice key)
{
    // Use a nonzero `field_hash`. The value 0 identifies the summary warning, which counts further
    // keys without naming them.
    struct key_warning warning = {
        .kind = kind, .names_key = true, .keyspace = keyspace, .field_hash = 1};
    if (report->field_count < KEY_REPORT_FIELDS_MAX)
        add_named(report, warning, key);
    else
        key_report_add(report, kind, 0, 1);
}

void key_report_key(struct key_report *report, enum key_warning_kind kind, struct slice key)
{
    key_report_key_in(report, kind, NULL, key);
}

void key_report_ignored(struct key_report *report, struct slice field, uint64_t line)
{
    uint64_t hash = hash64(field, 0);
    struct key_warning *warning = find_warning(report, KEY_WARNING_IGNORED_FIELD, hash);
    if (warning != NULL) {
        warning->count++;
    } else if (report->field_count == KEY_REPORT_FIELDS_MAX) {
        key_report_add(report, KEY_WARNING_MORE_FIELDS, line, 1);
    } else {
        struct key_warning first = {
            .kind = KEY_WARNING_IGNORED_FIELD, .field_hash = hash, .first_line = line};
        add_named(report, first, field);
    }
}

void key_report_merge(struct key_report *report, const struct key_report *from)
{
    for (size_t i = 0; i < from->count; i++) {
        const struct key_warning *warning = &from->warnings[i];
        if (warning->names_key)
            key_report_key(report, warning->kind, slice_of_text(warning->field));
        else
            key_report_add(report, warning->kind, warning->first_line, warning->count);
    }
}

_Static_assert(KEY_WARNING_KINDS <= 64, "a set of kinds has 64 bits");

bool key_warning_parse_differences(const char *codes, uint64_t *kinds)
{
    for (*kinds = 0; *codes != '\0';) {
        struct slice code = slice_of(codes, strcspn(codes, ","));
        uint64_t named = 0;
        for (unsigned kind = 0; kind < KEY_WARNING_KINDS; kind++)
            if (texts[kind].effect != KEY_EFFECT_NOTICE &&
                slice_equal(code, slice_of_text(texts[kind].code)))
                named |= UINT64_C(1) << kind;
        if (named == 0)
            return false;
        *kinds |= named;
        codes += code.length + (codes[code.length] == ',');
    }
    return true;
}

enum key_warning_effect key_warning_effect(const struct key_warning *warning)
{
    return texts[warning->kind].effect;
}

const char *key_warning_code(const struct key_warning *warning)
{
    return texts[warning->kind].code;
}

const char *key_warning_noun(const struct key_warning *warning)
{
    static const char *const nouns[KEY_WARNING_KINDS] = {
        [KEY_WARNING_NOT_EMPTY] = "keyspace",     [KEY_WARNING_UNUSED_KEYSPACE] = "keyspace",
        [KEY_WARNING_FUNCTION] = "library",       [KEY_WARNING_REFUSED_FUNCTION] = "library",
        [KEY_WARNING_EXTRA_FUNCTION] = "library", [KEY_WARNING_COMMAND] = "command",
        [KEY_WARNING_MAXMEMORY] = "setting",      [KEY_WARNING_DATABASES] = "setting",
        [KEY_WARNING_USER_KEYS] = "user",         [KEY_WARNING_USER_RULE] = "user",
        [KEY_WARNING_UNSUPPORTED_USER] = "user",  [KEY_WARNING_TAKEN_USER] = "user",
        [KEY_WARNING_REFUSED_USER] = "user",      [KEY_WARNING_DIFFERENT_USER] = "user",
        [KEY_WARNING_OMITTED_USER] = "user",      [KEY_WARNING_EXTRA_USER] = "user"};
    return nouns[warning->kind] != NULL ? nouns[warning->kind] : "key";
}

// Appends the keys, rows or lines that a warning is about.
static void append_subject(struct buf *out, const struct key_report *report,
                           const struct key_warning *warning)
{
    if (warning->keyspace != NULL)
        buf_append_format(out, "key \"%s\" in keyspace '%s': ", warning->field, warning->keyspace);
    else if (warning->names_key)
        buf_append_format(out, "%s \"%s\": ", key_warning_noun(warning), warning->field);
    else if (warning->kind == KEY_WARNING_MISSING_SLOTS)
        buf_append_format(out, "%" PRIu64 " of the hash slots: ", warning->count);
    else if (warning->kind == KEY_WARNING_TRUNCATED)
        buf_append_format(out,
                          "the last %" PRIu64 " bytes of the append-only file: ", warning->count);
    else if (warning->first_line == 0)
        buf_append_format(out, "%" PRIu64 " %s%s: ", warning->count,
                          report->is_of_snapshot ? "record" : "row",
                          warning->count == 1 ? "" : "s");
    else if (warning->count == 1)
        buf_append_format(out, "line %" PRIu64 ": ", warning->first_line);
    else
        buf_append_format(out, "line %" PRIu64 " and %" PRIu64 " more: ", warning->first_line,
                          warning->count - 1);
}

void key_warning_append(struct buf *out, const struct key_report *report,
                        const struct key_warning *warning)
{
    if (warning->kind != KEY_WARNING_UNKNOWN_SHARDS && warning->kind != KEY_WARNING_UNKNOWN_USERS &&
        warning->kind != KEY_WARNING_UNKNOWN_FUNCTIONS && warning->kind != KEY_WARNING_SCANNED)
        append_subject(out, report, warning);
    if (warning->kind == KEY_WARNING_IGNORED_FIELD)
        buf_append_format(out, "the field \"%s\" ", warning->field);
    buf_append_slice(out, slice_of_text(texts[warning->kind].message));
}
