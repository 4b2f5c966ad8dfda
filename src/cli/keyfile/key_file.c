#include "cli/keyfile/key_file.h"

#include "base/file_type.h"
#include "base/transcode.h"

#include <strings.h>

static const struct key_format *const formats[] = {&key_format_json, &key_format_resp,
                                                   &key_format_csv, &key_format_tsv};
enum { FORMATS = sizeof formats / sizeof formats[0] };

bool key_file_has_extension(const char *path, const char *extension)
{
    const char *actual = strrchr(path, '.');
    return actual != NULL && strcasecmp(actual, extension) == 0;
}

const struct key_format *key_file_format(const char *path)
{
    for (size_t i = 0; i < FORMATS; i++)
        if (key_file_has_extension(path, formats[i]->extension))
            return formats[i];
    return &key_format_json;
}

// Returns NULL if no file format matches the leading bytes `start`.
static const struct key_format *recognize(struct slice start)
{
    for (size_t i = 0; i < FORMATS; i++)
        if (formats[i]->recognizes(start))
            return formats[i];
    return NULL;
}

static enum err read_text(struct key_reader *reader, const char *path)
{
    const struct key_format *format = key_file_format(path);
    input_decode_text(&reader->input, reader->charset);
    if (format == &key_format_json)
        format = recognize(input_peek(&reader->input, KEY_FORMAT_START_BYTES));
    if (format != NULL)
        return format->read(reader);
    return errmsg_set(&reader->problem, ERR_INVALID,
                      "unknown format; expected JSON objects such as "
                      "{\"key\":\"a\",\"value\":\"1\"}, a table with the columns 'key' and "
                      "'value', or Redis SET commands");
}

enum err key_file_read(struct key_reader *reader, const char *path)
{
    struct slice start = input_peek(&reader->input, FILE_TYPE_START_BYTES);
    enum err error = ERR_OK;
    // Redis commands are the only format that may contain binary data.
    if (!key_format_resp.recognizes(start))
        error = file_type_require_text(start, reader->charset, path,
                                       "SELECT key, value FROM your_table", &reader->problem);
    if (error == ERR_OK)
        error = read_text(reader, path);
    if (error == ERR_OK && reader->collection.is_open)
        error = errmsg_set(&reader->problem, ERR_INVALID,
                           "the file ends inside a collection: its last row is marked \"more\"");
    // The parsers see a read error as an early end of file, so report the read error instead.
    if (reader->input.error == ERR_OK)
        return error;
    reader->line = 0;
    return errmsg_set(&reader->problem, reader->input.error, "%.300s%s", reader->input.problem.text,
                      reader->input.error == ERR_INVALID ? "; " TRANSCODE_ADVICE : "");
}
