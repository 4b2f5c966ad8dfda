#include "model/lineage.h"

bool lineage_is_valid(const struct lineage *lineage)
{
    return !cluster_id_is_zero(lineage->root) && lineage_is_restored(lineage) &&
           lineage->restored_ms <= LINEAGE_RESTORED_MS_MAX;
}

void lineage_encode(struct buf *out, const struct lineage *lineage)
{
    buf_append_u64_be(out, lineage->root.high);
    buf_append_u64_be(out, lineage->root.low);
    buf_append_varint(out, lineage->restored_ms);
    buf_append_varint(out, lineage->next_keyspace_id);
    buf_append_varint(out, lineage->epoch);
}

void lineage_decode(struct cursor *in, struct lineage *out)
{
    out->root.high = cursor_u64_be(in);
    out->root.low = cursor_u64_be(in);
    out->restored_ms = cursor_varint(in);
    out->next_keyspace_id = (uint32_t)cursor_varint_max(in, UINT32_MAX);
    out->epoch = cursor_varint(in);
    in->failed |= !lineage_is_valid(out);
}
