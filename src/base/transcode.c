#include "base/transcode.h"

#include "base/utf8.h"

#include <errno.h>
#include <inttypes.h>

enum { TRANSCODE_CHUNK_BYTES = 4096 };

const char *transcode_take_mark(struct slice *text, const char *unmarked)
{
    // The mark of UTF-32LE begins with that of UTF-16LE, so it comes first.
    static const struct {
        const char *bytes;
        size_t length;
        const char *charset;
    } marks[] = {{"\xef\xbb\xbf", 3, TRANSCODE_UTF8},
                 {"\xff\xfe\0\0", 4, "UTF-32LE"},
                 {"\0\0\xfe\xff", 4, "UTF-32BE"},
                 {"\xff\xfe", 2, "UTF-16LE"},
                 {"\xfe\xff", 2, "UTF-16BE"}};
    for (size_t i = 0; i < sizeof marks / sizeof *marks; i++) {
        if (slice_begins(*text, slice_of(marks[i].bytes, marks[i].length))) {
            *text = slice_of(text->bytes + marks[i].length, text->length - marks[i].length);
            return marks[i].charset;
        }
    }
    return unmarked;
}

enum err transcoder_open(struct transcoder *transcoder, const char *charset, struct errmsg *problem)
{
    // For iconv, an empty name means the locale's character set, and a suffix such as "//IGNORE"
    // skips invalid bytes.
    *transcoder = (struct transcoder){.charset = charset};
    if (charset[0] != '\0' && strchr(charset, '/') == NULL) {
        transcoder->converter = iconv_open(TRANSCODE_UTF8, charset);
        if ((intptr_t)transcoder->converter != -1)
            return ERR_OK;
    }
    return errmsg_set(problem, ERR_INVALID,
                      "the character set \"%.*s\" is unknown ('iconv -l' lists the known ones)",
                      (int)utf8_prefix(slice_of_text(charset), 64), charset);
}

void transcoder_close(struct transcoder *transcoder)
{
    iconv_close(transcoder->converter);
}

// Calls iconv until the input is used up, and returns its errno, or 0.
static int run_iconv(struct transcoder *transcoder, char **in, size_t *in_left, struct buf *out)
{
    int error;
    do {
        char chunk[TRANSCODE_CHUNK_BYTES];
        char *end = chunk;
        size_t room = sizeof chunk;
        error = iconv(transcoder->converter, in, in_left, &end, &room) == (size_t)-1 ? errno : 0;
        for (const char *at = chunk; at < end; at++)
            transcoder->lines += *at == '\n';
        buf_append(out, chunk, sizeof chunk - room);
    } while (error == E2BIG);
    return error;
}

enum err transcoder_convert(struct transcoder *transcoder, struct slice *piece, bool is_last,
                            struct buf *out, struct errmsg *problem)
{
    char *in = (char *)piece->bytes; // iconv only reads its input
    int error = piece->length > 0 ? run_iconv(transcoder, &in, &piece->length, out) : 0;
    piece->bytes = (const uint8_t *)in;
    // A converter may hold back a letter, in case an accent follows it.
    if (error == 0 && is_last)
        error = run_iconv(transcoder, NULL, NULL, out);
    if (error == 0 || (error == EINVAL && !is_last))
        return ERR_OK;
    return errmsg_set(problem, ERR_INVALID, "line %" PRIu64 " is not valid %s",
                      transcoder->lines + 1, transcoder->charset);
}

enum err transcode_text(struct slice bytes, const char *charset, struct buf *room,
                        struct slice *out, struct errmsg *problem)
{
    struct transcoder transcoder;
    charset = transcode_take_mark(&bytes, charset);
    *out = bytes;
    if (strcmp(charset, TRANSCODE_UTF8) == 0 && utf8_is_valid(bytes))
        return ERR_OK;
    enum err error = transcoder_open(&transcoder, charset, problem);
    if (error != ERR_OK)
        return error;
    error = transcoder_convert(&transcoder, &bytes, true, room, problem);
    transcoder_close(&transcoder);
    *out = buf_slice(room);
    if (error == ERR_OK && room->overflown)
        return errmsg_set(problem, ERR_TOO_LARGE, "the text exceeds the limit of %zu bytes",
                          room->max);
    // The GNU C library lets code points above U+10FFFF pass.
    if (error == ERR_OK && !utf8_is_valid(*out))
        return errmsg_set(problem, ERR_INVALID, "the text is not valid %s", charset);
    return error;
}
