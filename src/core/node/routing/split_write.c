#include "core/node/routing/split_write.h"

#include "base/check.h"
#include "model/slot_list.h"

#include <stdlib.h>

struct split_write {
    uint8_t slots[SLOT_LIST_COUNT_MAX * SLOT_LIST_ENTRY_BYTES];
    size_t count;
    size_t answered; // the slots at the start of the list, whose shards have answered
    size_t probed;   // the slots after those, which the last probe has named
    bool is_applied; // in the slots that have been answered
    struct buf results;
};

struct split_write *split_write_new(const struct request *request)
{
    struct split_write *split = memory_zeroed(1, sizeof *split);
    struct slice slots = request_slots(request);
    CHECK(slots.length > 0 && slots.length <= sizeof split->slots);
    memcpy(split->slots, slots.bytes, slots.length);
    split->count = slot_list_count(slots);
    buf_init(&split->results, RUN_REPLY_BYTES_MAX);
    return split;
}

void split_write_free(struct split_write *split)
{
    if (split != NULL)
        buf_release(&split->results);
    free(split);
}

void split_write_prepare(struct split_write *split, const struct map_keyspace *keyspace,
                         struct request *request)
{
    struct slice slots = slot_list_of(split->slots, 0, split->count);
    size_t end = split->answered;
    CHECK(split->answered < split->count);
    request->slot = slot_list_get(slots, split->answered);
    for (size_t i = split->answered; i < split->count; i++) {
        uint16_t slot = slot_list_get(slots, i);
        if (map_keyspace_slot(keyspace, slot) != map_keyspace_slot(keyspace, request->slot))
            continue;
        slot_list_put(split->slots, i, slot_list_get(slots, end));
        slot_list_put(split->slots, end++, slot);
    }
    split->probed = end - split->answered;
    request->run.slots = slot_list_of(split->slots, split->answered, split->probed);
    request->run.wait_since_ms = 0;
    request->value = request->run.resolved = slice_of(NULL, 0);
    request->identity.is_lookup = true;
}

enum split_outcome split_write_on_answer(struct split_write *split, const struct reply *answer)
{
    bool is_applied = answer->error == ERR_OK;
    CHECK(split->probed > 0);
    if (split->answered == 0) {
        split->is_applied = is_applied;
        buf_append_slice(&split->results, answer->value);
    }
    split->answered += split->probed;
    split->probed = 0;
    if (is_applied != split->is_applied)
        return SPLIT_PARTLY_APPLIED;
    if (split->answered < split->count)
        return SPLIT_PENDING;
    return is_applied ? SPLIT_APPLIED : SPLIT_NOT_APPLIED;
}

struct reply split_write_reply(const struct split_write *split)
{
    return (struct reply){.value = buf_slice(&split->results)};
}
