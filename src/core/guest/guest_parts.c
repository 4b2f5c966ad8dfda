#include "core/guest/guest_parts.h"

#include "base/check.h"
#include "port/guest_net.h"

#include <stdlib.h>

static struct guest_partial *partial_at(struct list *link)
{
    return LIST_ITEM(link, struct guest_partial, link);
}

static struct guest_partial *find_partial(const struct guest_parts *parts,
                                          struct guest_parts_key key)
{
    for (struct list *at = parts->partials.next; at != &parts->partials; at = at->next)
        if (partial_at(at)->key.device == key.device && partial_at(at)->key.space == key.space)
            return partial_at(at);
    return NULL;
}

static void remove_partial(struct guest_parts *parts, struct guest_partial *partial)
{
    parts->count--;
    parts->reserved_bytes -= partial->total_bytes;
    list_remove(&partial->link);
    buf_release(&partial->bytes);
    free(partial);
}

void guest_parts_init(struct guest_parts *parts)
{
    *parts = (struct guest_parts){.count = 0};
    list_init(&parts->partials);
}

void guest_parts_release(struct guest_parts *parts)
{
    guest_parts_expire(parts, UINT64_MAX);
}

const struct guest_partial *guest_parts_find(const struct guest_parts *parts,
                                             struct guest_parts_key key)
{
    return find_partial(parts, key);
}

void guest_parts_discard(struct guest_parts *parts, struct guest_parts_key key)
{
    struct guest_partial *partial = find_partial(parts, key);
    if (partial != NULL)
        remove_partial(parts, partial);
}

void guest_parts_expire(struct guest_parts *parts, uint64_t now_us)
{
    for (struct list *at = parts->partials.next, *next;
         at != &parts->partials && partial_at(at)->used_us + GUEST_PARTIAL_IDLE_US <= now_us;
         at = next) {
        next = at->next;
        remove_partial(parts, partial_at(at));
    }
}

// A running transfer is never evicted, because many senders could then keep each other from
// finishing.
static struct guest_partial *begin(struct guest_parts *parts, struct guest_parts_key key,
                                   const struct guest_message_part *part)
{
    guest_parts_discard(parts, key);
    if (part->offset != 0 || part->total > GUEST_MESSAGE_BYTES_MAX ||
        parts->count == GUEST_PARTIALS_MAX ||
        parts->reserved_bytes + part->total > GUEST_PARTS_BYTES_MAX)
        return NULL;
    struct guest_partial *partial = memory_new(sizeof *partial);
    *partial = (struct guest_partial){.key = key, .id = part->id, .total_bytes = part->total};
    buf_init(&partial->bytes, part->total);
    list_append(&parts->partials, &partial->link);
    parts->count++;
    parts->reserved_bytes += part->total;
    return partial;
}

uint64_t guest_parts_add(struct guest_parts *parts, uint64_t device,
                         const struct guest_message_part *part, uint64_t now_us)
{
    const struct guest_parts_key key = {device, part->space};
    if (part->id == 0 || part->id > INT64_MAX || part->bytes.length == 0 ||
        part->offset > part->total || part->bytes.length > part->total - part->offset)
        return 0;
    struct guest_partial *partial = find_partial(parts, key);
    if (partial == NULL || partial->id != part->id || partial->total_bytes != part->total)
        partial = begin(parts, key, part);
    if (partial == NULL)
        return 0;
    struct buf *bytes = &partial->bytes;
    uint64_t end = part->offset + part->bytes.length;
    if (part->offset <= bytes->length && bytes->length < end)
        buf_append(bytes, part->bytes.bytes + (bytes->length - part->offset), end - bytes->length);
    CHECK(!bytes->overflown);
    partial->used_us = now_us;
    list_remove(&partial->link);
    list_append(&parts->partials, &partial->link);
    return bytes->length;
}

bool guest_parts_take(struct guest_parts *parts, struct guest_parts_key key, uint64_t id,
                      struct buf *out)
{
    struct guest_partial *partial = find_partial(parts, key);
    buf_init(out, 0);
    if (partial == NULL || partial->id != id || partial->bytes.length < partial->total_bytes)
        return false;
    *out = partial->bytes;
    buf_init(&partial->bytes, 0);
    remove_partial(parts, partial);
    return true;
}

void guest_parts_encode(struct buf *out, struct guest_message_part part, struct slice operations,
                        size_t bytes_max)
{
    CHECK(part.offset < operations.length);
    size_t left = operations.length - part.offset;
    part.total = operations.length;
    part.bytes = slice_of(operations.bytes + part.offset, left < bytes_max ? left : bytes_max);
    guest_message_encode(out, &(struct guest_message){.kind = GUEST_PART, .part = part});
}
