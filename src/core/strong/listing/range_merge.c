#include "core/strong/listing/range_merge.h"

#include "base/check.h"

// Limits how often one listing asks the replicas for more pages when most of the keys that they
// visit are hidden, as after FLUSHDB. The client then continues with the returned cursor.
enum { ROUNDS_MAX = 32 };

static void begin_round(struct range_merge *merge, struct slice from)
{
    key_position_set(&merge->from, from);
    key_position_set_end(&merge->next);
    slot_set_fill(&merge->missing);
    merge->query.from = key_position_slice(&merge->from);
    merge->query.limit = merge->limit - merge->count;
    merge->rounds++;
}

void range_merge_init(struct range_merge *merge, const struct range_query *query)
{
    *merge = (struct range_merge){.query = *query, .limit = query->limit};
    buf_init(&merge->entries, RANGE_PAGE_BYTES_MAX);
    begin_round(merge, query->from);
}

void range_merge_release(struct range_merge *merge)
{
    buf_release(&merge->entries);
}

struct request range_merge_request(const struct range_merge *merge, struct buf *value)
{
    range_query_encode(value, &merge->query);
    return (struct request){.kind = REQUEST_RANGE,
                            .slot = (uint16_t)slot_set_next(&merge->missing, 0),
                            .value = buf_slice(value)};
}

static bool is_full(const struct range_merge *merge)
{
    return merge->count == merge->limit || merge->entries.length >= RANGE_PAGE_FULL_BYTES;
}

// One step of merging two sorted lists: consumes the lower of their first entries. An entry that is
// first in both lists is consumed from both, because two replicas can report the same key.
static bool take_lower(struct cursor *left, struct cursor *right, struct range_entry *out)
{
    struct cursor left_rest = *left;
    struct cursor right_rest = *right;
    struct range_entry other;
    if (!range_entry_next(&left_rest, out))
        return range_entry_next(right, out);
    int order =
        range_entry_next(&right_rest, &other) ? slice_compare(out->position, other.position) : -1;
    if (order <= 0)
        *left = left_rest;
    if (order >= 0) {
        *right = right_rest;
        *out = other;
    }
    return true;
}

static void merge_entries(struct range_merge *merge, struct slice entries)
{
    struct buf earlier = merge->entries;
    struct cursor left = cursor_of(buf_slice(&earlier));
    struct cursor right = cursor_of(entries);
    struct range_entry entry;
    buf_init(&merge->entries, RANGE_PAGE_BYTES_MAX);
    merge->count = 0;
    while (take_lower(&left, &right, &entry) &&
           slice_compare(entry.position, key_position_slice(&merge->next)) < 0) {
        if (is_full(merge)) {
            key_position_set(&merge->next, entry.position);
            break;
        }
        range_entry_append(&merge->entries, &entry);
        merge->count++;
    }
    CHECK(merge->count <= merge->limit);
    buf_release(&earlier);
}

// In a listing with a delimiter, one entry stands for all keys with a common prefix. One replica
// may have stopped among those keys while another has already reported the prefix. Continue after
// the prefix, so that it is not reported twice.
static void skip_last_prefix(struct range_merge *merge)
{
    struct cursor in = cursor_of(buf_slice(&merge->entries));
    struct range_entry last = {.is_prefix = false};
    while (range_entry_next(&in, &last))
        continue;
    if (last.is_prefix && slice_begins(key_position_slice(&merge->next), last.position))
        key_position_after_prefix(&merge->next, last.position);
}

enum err range_merge_add(struct range_merge *merge, struct slice reply)
{
    struct range_page page;
    if (!range_page_decode(reply, &page))
        return ERR_CORRUPT;
    // A page that makes no progress in slots or in keys would be requested again forever.
    bool covers_requested_slot = !slot_set_has(&page.missing, slot_set_next(&merge->missing, 0));
    bool advances = slice_compare(key_position_slice(&page.next), merge->query.from) > 0;
    if (!covers_requested_slot || !advances)
        return ERR_CORRUPT;
    // The result is complete only up to the earliest end of any replica's page.
    if (slice_compare(key_position_slice(&page.next), key_position_slice(&merge->next)) < 0)
        merge->next = page.next;
    merge_entries(merge, page.entries);
    slot_set_intersect(&merge->missing, &page.missing);
    if (!slot_set_is_empty(&merge->missing))
        return ERR_OK;
    skip_last_prefix(merge);
    merge->is_finished =
        is_full(merge) || key_position_is_end(&merge->next) || merge->rounds == ROUNDS_MAX;
    if (!merge->is_finished)
        begin_round(merge, key_position_slice(&merge->next));
    return ERR_OK;
}
