#include "base/input.h"

#include "base/check.h"

#include <errno.h>

enum { CHUNK_BYTES = 64 << 10 };

void input_init(struct input *input, FILE *stream)
{
    *input = (struct input){.stream = stream};
    buf_init(&input->buffer, SIZE_MAX);
    buf_init(&input->undecoded, SIZE_MAX);
}

void input_init_slice(struct input *input, struct slice bytes)
{
    input_init(input, NULL);
    input->window = bytes;
}

void input_release(struct input *input)
{
    buf_release(&input->buffer);
    buf_release(&input->undecoded);
    if (input->is_transcoded)
        transcoder_close(&input->transcoder);
    input->is_transcoded = false;
}

// Moves all complete characters from `undecoded` to `buffer`.
static void decode_input(struct input *input)
{
    struct slice rest = buf_slice(&input->undecoded);
    if (input->error == ERR_OK)
        input->error = transcoder_convert(&input->transcoder, &rest, input->stream == NULL,
                                          &input->buffer, &input->problem);
    buf_consume(&input->undecoded, input->undecoded.length - rest.length);
    if (input->error != ERR_OK)
        input->stream = NULL;
}

static void read_chunk(struct input *input)
{
    struct buf *target = input->is_transcoded ? &input->undecoded : &input->buffer;
    uint8_t *chunk = buf_extend(target, CHUNK_BYTES);
    size_t length = fread(chunk, 1, CHUNK_BYTES, input->stream);
    target->length -= CHUNK_BYTES - length;
    input->bytes_read += length;
    if (ferror(input->stream))
        input->error =
            errmsg_set(&input->problem, ERR_IO, "cannot read the file: %s", strerror(errno));
    if (input->copy != NULL && fwrite(chunk, 1, length, input->copy) != length)
        input->error = errmsg_set(&input->problem, ERR_IO,
                                  "cannot copy the input to a temporary file: %s", strerror(errno));
    if (length < CHUNK_BYTES || input->error != ERR_OK)
        input->stream = NULL;
    if (input->is_transcoded)
        decode_input(input);
}

struct slice input_peek(struct input *input, size_t length)
{
    if (input->window.length >= length || input->stream == NULL)
        return input->window;
    buf_consume(&input->buffer, input->buffer.length - input->window.length);
    while (input->buffer.length < length && input->stream != NULL)
        read_chunk(input);
    input->window = buf_slice(&input->buffer);
    return input->window;
}

void input_skip(struct input *input, size_t length)
{
    CHECK(length <= input->window.length);
    if (length > 0)
        input->window = slice_of(input->window.bytes + length, input->window.length - length);
}

void input_decode_text(struct input *input, const char *charset)
{
    input_peek(input, TRANSCODE_MARK_BYTES_MAX);
    charset = transcode_take_mark(&input->window, charset);
    if (input->error != ERR_OK || strcmp(charset, TRANSCODE_UTF8) == 0)
        return;
    input->error = transcoder_open(&input->transcoder, charset, &input->problem);
    input->is_transcoded = input->error == ERR_OK;
    buf_append_slice(&input->undecoded, input->window);
    buf_clear(&input->buffer);
    decode_input(input);
    input->window = buf_slice(&input->buffer);
}
