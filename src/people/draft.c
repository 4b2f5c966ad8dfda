#include "people/draft.h"

#include "base/check.h"
#include "core/executor/conditional.h"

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

static void append_condition(struct buf *steps, const struct draft_item *item)
{
    const struct conditional_step step = {.kind = item->read == DRAFT_PRESENT ? STEP_IF_VERSION
                                                                              : STEP_IF_ABSENT,
                                          .key = entry_key_slice(&item->key),
                                          .stamp = item->stamp};
    conditional_append(steps, &step);
}

static void append_write(struct buf *steps, const struct draft_item *item, uint64_t now_ms)
{
    struct conditional_step step = {.kind = STEP_DELETE, .key = entry_key_slice(&item->key)};
    if (item->write == DRAFT_PUT) {
        CHECK(!item->written.overflown);
        step.kind = STEP_PUT;
        step.value = buf_slice(&item->written);
        if (item->expiry_ms != 0)
            step.ttl_ms = item->expiry_ms > now_ms ? item->expiry_ms - now_ms : 1;
    }
    conditional_append(steps, &step);
}

struct request draft_commit_request(const struct draft *draft, uint32_t keyspace, struct buf *steps)
{
    conditional_begin(steps, (struct operation_id){0});
    for (unsigned i = 0; i < draft->count; i++)
        if (draft->items[i].read != DRAFT_UNREAD)
            append_condition(steps, &draft->items[i]);
    for (unsigned i = 0; i < draft->count; i++)
        if (draft->items[i].write != DRAFT_UNWRITTEN)
            append_write(steps, &draft->items[i], draft->now_ms);
    CHECK(!steps->overflown);
    return conditional_request(keyspace, buf_slice(steps));
}
