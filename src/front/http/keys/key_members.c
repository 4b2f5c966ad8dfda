#include "front/http/keys/key_members.h"

#include "json/strings.h"
#include "model/value_type.h"

// The ETag is the version in quotes (entity_tag.h), and a version needs no escapes.
void key_members_append_etag(struct buf *out, struct stamp version)
{
    char text[STAMP_TEXT_BYTES];
    stamp_format(version, text);
    json_append_raw(out, ",\"etag\":\"\\\"");
    buf_append_slice(out, slice_of_text(text));
    json_append_raw(out, "\\\"\"");
}

void key_members_append_type(struct buf *out, uint8_t type)
{
    json_append_raw(out, ",\"type\":\"");
    buf_append_slice(out, slice_of_text(value_type_name(type)));
    json_append_raw(out, "\"");
}
