#include "cli/commands/json_result.h"

#include "cli/client/client.h"
#include "cli/util/output.h"

void json_result_print(const json_t *object, const char *name)
{
    struct buf bytes;
    buf_init(&bytes, ANSWER_BYTES_MAX);
    output_read_bytes(&bytes, object, name);
    output_printable(stdout, buf_slice(&bytes));
    buf_release(&bytes);
}

void json_result_unquote_etag(json_t *object)
{
    const json_t *etag = json_object_get(object, "etag");
    const char *text = json_string_value(etag);
    size_t length = json_string_length(etag);
    if (text != NULL && length >= 2 && text[0] == '"' && text[length - 1] == '"')
        json_object_set_new(object, "etag", json_stringn(text + 1, length - 2));
}
