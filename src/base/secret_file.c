#include "base/secret_file.h"

#include "base/text.h"
#include "base/transcode.h"

#include <ctype.h>

// A line counts as a generated secret if it is at least this long and has no spaces, even if it
// starts like a comment or a section header.
enum { GENERATED_BYTES_MIN = 24 };

static bool starts_with(struct slice line, const char *text)
{
    return slice_begins(line, slice_of_text(text));
}

static bool contains(struct slice text, const char *part)
{
    return memmem(text.bytes, text.length, part, strlen(part)) != NULL;
}

static bool has_space(struct slice line)
{
    return contains(line, " ") || contains(line, "\t");
}

static bool is_only_punctuation(struct slice line)
{
    for (size_t i = 0; i < line.length; i++)
        if (line.bytes[i] > '~' || isalnum(line.bytes[i]))
            return false;
    return true;
}

// Returns true if the line looks like a comment. A random password may also start with '#', ';' or
// "//", so that prefix alone does not make a comment.
static bool is_comment_line(struct slice line, bool has_more_lines)
{
    if (!starts_with(line, "#") && !starts_with(line, ";") && !starts_with(line, "//"))
        return false;
    return has_space(line) || is_only_punctuation(line) ||
           (has_more_lines && line.length < GENERATED_BYTES_MIN);
}

// OpenSSL can write a description, such as "Bag Attributes", above the PEM header.
static bool is_pem(struct slice line, struct slice text)
{
    return starts_with(line, "-----BEGIN") || starts_with(line, "---- BEGIN") ||
           (has_space(line) && contains(text, "-----BEGIN "));
}

// Recognizes the typical first line of JSON, YAML, INI, XML, PuTTY and minisign files, and labels
// such as "token:".
static bool is_header(struct slice line)
{
    uint8_t last = line.bytes[line.length - 1];
    return is_only_punctuation(line) || starts_with(line, "<?xml") ||
           starts_with(line, "PuTTY-User-Key-File") || starts_with(line, "untrusted comment:") ||
           (line.length < GENERATED_BYTES_MIN &&
            (last == ':' || (line.bytes[0] == '[' && last == ']')));
}

// Checks whether a file's first line can be a secret, and returns NULL if so. Otherwise returns
// what the line looks like, such as "a comment".
static const char *classify(struct slice line, struct slice text)
{
    bool has_more_lines = line.length < text.length;
    if (is_comment_line(line, has_more_lines))
        return "a comment";
    if (is_pem(line, text))
        return "a PEM header";
    return has_more_lines && is_header(line) ? "a header" : NULL;
}

static struct slice first_line(struct slice text)
{
    size_t length = 0;
    while (length < text.length && text.bytes[length] != '\n' && text.bytes[length] != '\r')
        length++;
    return text_trim(slice_of(text.bytes, length));
}

enum err secret_file_parse(struct slice bytes, struct buf *scratch, struct slice *out,
                           struct errmsg *problem)
{
    struct slice text;
    enum err error = transcode_text(bytes, TRANSCODE_UTF8, scratch, &text, problem);
    if (error != ERR_OK)
        return error;
    // Ignore trailing NUL bytes, because some programs write a C string with its terminator.
    while (text.length > 0 && text.bytes[text.length - 1] == '\0')
        text.length--;
    text = text_trim(text);
    if (text.length == 0)
        return errmsg_set(problem, ERR_INVALID, "it is empty");
    *out = first_line(text);
    if (memchr(out->bytes, '\0', out->length) != NULL)
        return errmsg_set(problem, ERR_INVALID,
                          "its first line contains a NUL byte; save the secret as UTF-8 text");
    const char *kind = classify(*out, text);
    if (kind == NULL)
        return ERR_OK;
    return errmsg_set(problem, ERR_INVALID,
                      "its first line is %s, but the secret must be on the first line. If that "
                      "line has served as the secret, it is easy to guess, so rotate the secret: "
                      "write the output of `openssl rand -hex 32` to the file on every node",
                      kind);
}
