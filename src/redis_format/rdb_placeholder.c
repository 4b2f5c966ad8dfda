#include "redis_format/rdb_placeholder.h"

#include "redis_format/rdb.h"

// The servers log an auxiliary field whose name starts with a percent sign.
#define PLACEHOLDER_FIELD "%brusio"

enum { TYPE_NEVER_USED = 8 };

void rdb_placeholder_append(struct buf *out)
{
    buf_append_format(out, "REDIS%04d", RDB_VERSION_REDIS_5);
    buf_append_u8(out, RDB_OPCODE_PROPERTY);
    rdb_append_string(out, slice_of_text(RDB_WRITER_MARK));
    rdb_append_integer_string(out, 1);
    buf_append_u8(out, RDB_OPCODE_PROPERTY);
    rdb_append_string(out, slice_of_text(PLACEHOLDER_FIELD));
    rdb_append_string(out,
                      slice_of_text("Brusio ended before it had saved its last writes. Start it "
                                    "again, and let it stop by itself. The previous snapshot, "
                                    "if any, has the suffix " RDB_OUTDATED_SUFFIX "."));
    buf_append_u8(out, TYPE_NEVER_USED);
    rdb_append_string(out, slice_of_text(""));
    buf_append_u8(out, RDB_OPCODE_END);
    rdb_append_little_endian(out, 0, 8);
}

bool rdb_placeholder_is(struct slice head)
{
    struct buf placeholder;
    buf_init(&placeholder, RDB_PLACEHOLDER_BYTES_MAX);
    rdb_placeholder_append(&placeholder);
    bool is_same = slice_equal(head, buf_slice(&placeholder));
    buf_release(&placeholder);
    return is_same;
}
