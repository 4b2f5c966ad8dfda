#include "redis_format/rdb_items.h"

void rdb_items_visit(struct rdb_items *items, uint8_t part)
{
    struct rdb_value *value = items->value;
    struct chunk_item item = {part, buf_slice(&items->key), buf_slice(&items->content)};
    value->is_too_large |= items->key.overflown || items->content.overflown ||
                           item.key.length + item.value.length > CHUNK_ITEM_BYTES_MAX;
    value->item_count++;
    if (items->reader->error == ERR_OK && !value->is_too_large && value->visit != NULL)
        rdb_fail(items->reader, value->visit(value->context, &item));
}

void rdb_items_emit(struct rdb_items *items, uint8_t part)
{
    rdb_items_visit(items, part);
    buf_clear(&items->key);
    buf_clear(&items->content);
}

struct packed rdb_items_read_packed(struct rdb_items *items, enum packing packing)
{
    rdb_read_string(items->reader, &items->array);
    if (!items->array.overflown)
        return packed_open(packing, buf_slice(&items->array));
    items->value->is_too_large = true;
    return (struct packed){.packing = packing, .in = cursor_of(slice_of(NULL, 0))};
}
