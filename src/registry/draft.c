#include "registry/draft.h"

#include "base/check.h"
#include "model/group.h"

void draft_clear(struct draft *draft)
{
    for (unsigned i = 0; i < draft->count; i++) {
        buf_release(&draft->items[i].stored);
        buf_release(&draft->items[i].written);
    }
    draft->count = 0;
}

void draft_restart(struct draft *draft, uint64_t now_ms)
{
    draft->now_ms = now_ms;
    for (unsigned i = 0; i < draft->count; i++)
        draft->items[i].write = DRAFT_UNWRITTEN;
}

static struct draft_item *item_of(struct draft *draft, const struct entry_key *key)
{
    for (unsigned i = 0; i < draft->count; i++)
        if (slice_equal(entry_key_slice(&draft->items[i].key), entry_key_slice(key)))
            return &draft->items[i];
    CHECK(draft->count < DRAFT_ITEMS_MAX);
    struct draft_item *item = &draft->items[draft->count++];
    *item = (struct draft_item){.key = *key};
    buf_init(&item->stored, VALUE_BYTES_MAX);
    buf_init(&item->written, ENTRY_VALUE_BYTES_MAX);
    return item;
}

bool draft_item_value(const struct draft_item *item, struct slice *value)
{
    *value = buf_slice(item->write == DRAFT_PUT ? &item->written : &item->stored);
    return item->write == DRAFT_UNWRITTEN ? item->read == DRAFT_PRESENT : item->write == DRAFT_PUT;
}

bool draft_get(struct draft *draft, const struct entry_key *key, struct slice *value)
{
    struct draft_item *item = item_of(draft, key);
    if (item->read == DRAFT_UNREAD && item->write == DRAFT_UNWRITTEN)
        item->read = DRAFT_WANTED;
    return draft_item_value(item, value);
}

struct buf *draft_put(struct draft *draft, const struct entry_key *key, uint64_t expiry_ms)
{
    struct draft_item *item = item_of(draft, key);
    item->write = DRAFT_PUT;
    item->expiry_ms = expiry_ms;
    buf_clear(&item->written);
    return &item->written;
}

void draft_delete(struct draft *draft, const struct entry_key *key)
{
    item_of(draft, key)->write = DRAFT_DELETE;
}

struct draft_item *draft_next_wanted(struct draft *draft)
{
    for (unsigned i = 0; i < draft->count; i++)
        if (draft->items[i].read == DRAFT_WANTED)
            return &draft->items[i];
    return NULL;
}

void draft_supply(struct draft_item *item, const struct reply *reply)
{
    item->read = reply->error == ERR_OK ? DRAFT_PRESENT : DRAFT_ABSENT;
    if (item->read == DRAFT_ABSENT)
        return;
    item->stamp = reply->stamp;
    buf_append_slice(&item->stored, reply->value);
}

bool draft_has_writes(const struct draft *draft)
{
    for (unsigned i = 0; i < draft->count; i++)
        if (draft->items[i].write != DRAFT_UNWRITTEN)
            return true;
    return false;
}

static void append_guard(struct buf *parts, uint32_t keyspace, const struct draft_item *item)
{
    struct group_part guard = {
        .kind = GROUP_GUARD,
        .request = {.kind = REQUEST_READ,
                    .keyspace = keyspace,
                    .key = entry_key_slice(&item->key),
                    .condition = item->read == DRAFT_PRESENT ? CONDITION_STAMP : CONDITION_ABSENT,
                    .expected = item->stamp}};
    group_part_append(parts, &guard);
}

static void append_write(struct buf *parts, uint32_t keyspace, const struct draft_item *item)
{
    struct group_part write = {.kind = GROUP_REQUEST,
                               .request = {.kind = REQUEST_DELETE,
                                           .keyspace = keyspace,
                                           .key = entry_key_slice(&item->key)}};
    if (item->write == DRAFT_PUT) {
        CHECK(!item->written.overflown);
        write.request.kind = REQUEST_PUT;
        write.request.value = buf_slice(&item->written);
        write.request.expiry_ms = item->expiry_ms;
    }
    group_part_append(parts, &write);
}

struct request draft_commit_request(const struct draft *draft, uint32_t keyspace, struct buf *parts)
{
    buf_init(parts, VALUE_BYTES_MAX);
    for (unsigned i = 0; i < draft->count; i++) {
        const struct draft_item *item = &draft->items[i];
        if (item->read != DRAFT_UNREAD)
            append_guard(parts, keyspace, item);
        if (item->write != DRAFT_UNWRITTEN)
            append_write(parts, keyspace, item);
    }
    CHECK(!parts->overflown);
    return (struct request){.kind = REQUEST_GROUP,
                            .keyspace = keyspace,
                            .key = entry_key_slice(&draft->items[0].key),
                            .value = buf_slice(parts)};
}
