#include "core/txn/message_record.h"

#include "model/slot.h"

void message_id_encode(struct buf *out, struct message_id id)
{
    buf_append_varint(out, id.keyspace);
    buf_append_varint(out, id.slot);
    stamp_encode(out, id.stamp);
}

struct message_id message_id_decode(struct cursor *in)
{
    struct message_id id = {.keyspace = (uint32_t)cursor_varint_max(in, UINT32_MAX)};
    id.slot = (uint16_t)cursor_varint_max(in, SLOTS - 1);
    id.stamp = stamp_decode(in);
    return id;
}

void message_record_name(struct store_key *out, struct message_id id)
{
    uint8_t name[1 + sizeof id.stamp.counter] = {SYSTEM_MESSAGES};
    put_be(name + 1, sizeof id.stamp.counter, id.stamp.counter);
    store_key_of(out, id.keyspace, RECORD_SYSTEM, id.slot, slice_of(name, sizeof name));
}
