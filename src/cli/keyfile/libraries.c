#include "cli/keyfile/libraries.h"

#include "base/text.h"
#include "json/members.h"

enum { CODE_BYTES_MAX = 64 << 20 }; // far more than Brusio loads, so that it can name the library

void libraries_add(json_t *libraries, struct slice code)
{
    struct buf name;
    size_t at = 0;
    while (at < code.length && !text_begins(slice_of(code.bytes + at, code.length - at), "name="))
        at++;
    buf_init(&name, SIZE_MAX);
    // The name may be quoted.
    for (at += strlen("name="); at < code.length && code.bytes[at] > ' '; at++)
        if (text_is_unreserved(code.bytes[at]))
            buf_append_u8(&name, code.bytes[at]);
    buf_append_u8(&name, 0);
    members_put(libraries, (const char *)name.bytes,
                json_stringn_nocheck(code.length > 0 ? (const char *)code.bytes : "", code.length));
    buf_release(&name);
}

void libraries_read(json_t *libraries, struct rdb_reader *reader)
{
    struct buf code;
    buf_init(&code, CODE_BYTES_MAX);
    rdb_read_string(reader, &code);
    if (rdb_require(reader, !code.overflown))
        libraries_add(libraries, buf_slice(&code));
    buf_release(&code);
}

bool libraries_add_dump(json_t *libraries, struct slice payload)
{
    struct rdb_reader reader;
    if (!rdb_payload_open(&reader, payload, 0))
        return payload.length == RDB_PAYLOAD_TRAILER_BYTES;
    while (reader.input.window.length > 0 &&
           rdb_require(&reader, rdb_read_little_endian(&reader, 1) == RDB_FUNCTION_LIBRARY))
        libraries_read(libraries, &reader);
    return reader.error == ERR_OK;
}
