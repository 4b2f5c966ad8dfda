#include "cli/keyfile/json_tokens.h"

#include "json/strings.h"

enum { DEPTH_MAX = 256 };

// The buffered input, and the offset that the syntax check has reached in it.
struct scan {
    struct slice text;
    size_t at;
    uint64_t lines; // the line breaks before `at`
};

static int next(const struct scan *scan)
{
    return scan->at < scan->text.length ? scan->text.bytes[scan->at] : JSON_TOKENS_END;
}

static bool take(struct scan *scan, char byte)
{
    bool found = next(scan) == byte;
    scan->at += found;
    return found;
}

static inline void skip_whitespace(struct scan *scan)
{
    for (int byte; (byte = next(scan)) == ' ' || byte == '\n' || byte == '\r' || byte == '\t';) {
        scan->lines += byte == '\n';
        scan->at++;
    }
}

static bool skip_word(struct scan *scan, const char *word)
{
    while (*word != '\0' && take(scan, *word))
        word++;
    return *word == '\0';
}

static bool skip_digits(struct scan *scan)
{
    size_t start = scan->at;
    while (next(scan) >= '0' && next(scan) <= '9')
        scan->at++;
    return scan->at > start;
}

static bool skip_number(struct scan *scan)
{
    take(scan, '-');
    if (!skip_digits(scan) || (take(scan, '.') && !skip_digits(scan)))
        return false;
    if (!take(scan, 'e') && !take(scan, 'E'))
        return true;
    if (!take(scan, '+'))
        take(scan, '-');
    return skip_digits(scan);
}

static bool skip_string(struct scan *scan)
{
    if (!take(scan, '"'))
        return false;
    for (;; scan->at++) {
        scan->at = json_find_escape(scan->text, scan->at);
        if (!take(scan, '\\'))
            return take(scan, '"');
        if (next(scan) < ' ')
            return false;
    }
}

static bool skip_scalar(struct scan *scan)
{
    switch (next(scan)) {
    case '"':
        return skip_string(scan);
    case 't':
        return skip_word(scan, "true");
    case 'f':
        return skip_word(scan, "false");
    case 'n':
        return skip_word(scan, "null");
    default:
        return skip_number(scan);
    }
}

static bool skip_member_name(struct scan *scan)
{
    if (!skip_string(scan))
        return false;
    skip_whitespace(scan);
    return take(scan, ':');
}

static bool skip_value(struct scan *scan, unsigned depth)
{
    bool is_object = take(scan, '{');
    if (!is_object && !take(scan, '['))
        return skip_scalar(scan);
    char closing = is_object ? '}' : ']';
    skip_whitespace(scan);
    if (take(scan, closing))
        return true;
    do {
        skip_whitespace(scan);
        if (depth == DEPTH_MAX || (is_object && !skip_member_name(scan)))
            return false;
        skip_whitespace(scan);
        if (!skip_value(scan, depth + 1))
            return false;
        skip_whitespace(scan);
    } while (take(scan, ','));
    return take(scan, closing);
}

static void tokens_consume(struct json_tokens *tokens, const struct scan *scan)
{
    tokens->line += scan->lines;
    input_skip(tokens->input, scan->at);
}

int json_tokens_peek(struct json_tokens *tokens)
{
    struct slice buffered = tokens->input->window;
    if (buffered.length > 0 && buffered.bytes[0] > ' ')
        return buffered.bytes[0];
    for (;;) {
        struct scan scan = {.text = input_peek(tokens->input, 1)};
        skip_whitespace(&scan);
        tokens_consume(tokens, &scan);
        if (scan.at < scan.text.length || scan.text.length == 0)
            return next(&scan);
    }
}

bool json_tokens_take(struct json_tokens *tokens, char byte)
{
    bool found = json_tokens_peek(tokens) == byte;
    input_skip(tokens->input, found);
    return found;
}

// Finds the end of the next JSON value. If the scan reaches the end of the buffered input, the
// value may continue, so the scan is repeated with twice as much input.
static enum err scan_value(struct json_tokens *tokens, struct scan *scan, struct errmsg *problem)
{
    for (size_t wanted = 1;; wanted = 2 * scan->text.length) {
        wanted = wanted > JSON_TOKENS_VALUE_BYTES_MAX ? JSON_TOKENS_VALUE_BYTES_MAX + 1 : wanted;
        *scan = (struct scan){.text = input_peek(tokens->input, wanted)};
        bool valid = skip_value(scan, 0);
        if (scan->at > JSON_TOKENS_VALUE_BYTES_MAX)
            return ERR_TOO_LARGE;
        if (scan->at == scan->text.length && scan->text.length >= wanted)
            continue;
        if (valid)
            return ERR_OK;
        return errmsg_set(problem, ERR_INVALID, "%s",
                          next(scan) == JSON_TOKENS_END ? "the file ends inside a JSON value"
                                                        : "malformed JSON value");
    }
}

static enum err append_string(struct buf *out, struct slice quoted, struct errmsg *problem)
{
    if (json_append_unescaped(out, slice_of(quoted.bytes + 1, quoted.length - 2)))
        return ERR_OK;
    return errmsg_set(problem, ERR_INVALID,
                      "cannot decode an escape in a JSON string; write a literal backslash as two "
                      "backslashes");
}

// Consumes the next string if it is buffered, has no escapes and fits. Most strings are like that,
// and need only one pass.
static bool take_plain_string(struct json_tokens *tokens, struct buf *out)
{
    struct slice buffered = tokens->input->window;
    size_t end = json_find_escape(buffered, 1);
    if (end == buffered.length || buffered.bytes[end] != '"' || out->overflown ||
        end >= JSON_TOKENS_VALUE_BYTES_MAX || end > out->max - out->length)
        return false;
    buf_append(out, buffered.bytes + 1, end - 1);
    input_skip(tokens->input, end + 1);
    return true;
}

enum err json_tokens_value(struct json_tokens *tokens, struct buf *out, struct errmsg *problem)
{
    struct scan scan;
    bool is_string = json_tokens_peek(tokens) == '"';
    if (is_string && take_plain_string(tokens, out))
        return ERR_OK;
    enum err error = scan_value(tokens, &scan, problem);
    if (error == ERR_OK && is_string)
        error = append_string(out, slice_of(scan.text.bytes, scan.at), problem);
    else if (error == ERR_OK)
        buf_append(out, scan.text.bytes, scan.at);
    if (error == ERR_TOO_LARGE || out->overflown)
        return errmsg_set(problem, ERR_TOO_LARGE, "the JSON object exceeds the limit of %zu MiB",
                          out->max >> 20);
    tokens_consume(tokens, &scan);
    return error;
}
