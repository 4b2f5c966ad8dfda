#include "core/strong/replication/batch_extras.h"

#include "core/effect/parcel_queue.h"
#include "core/strong/replication/notifications.h"

// Searches that find nothing may together read the receipts this many times.
enum { FAILED_SEARCHES_MAX = 4 };

enum extras_form { EXTRAS_PLAIN, EXTRAS_WITH_EVENTS, EXTRAS_WITH_PART };

static const uint8_t marker[8];

static const struct txn_write *write_of(const struct list *link)
{
    return &LIST_ITEM((uintptr_t)link, const struct tail_entry, link)->write;
}

// Omits the key that the record of a long key begins with.
static struct slice value_of(const struct list *link)
{
    const struct txn_write *write = write_of(link);
    struct slice key;
    struct slice value;
    return store_key_is_long(write->name) &&
                   store_key_unpack(write->name, &write->record, &key, &value)
               ? value
               : write->record.value;
}

struct slice batch_extras_derive_events(struct entry_range writes, struct key_events_writer *writer)
{
    buf_clear_and_trim(&writer->log);
    for (const struct list *link = writes.first; link != writes.end; link = link->next)
        notifications_derive(writer, write_of(link));
    return buf_slice(&writer->log);
}

// The replies are in about the same order as the writes, so the search only moves forward. Returns
// whether a step refers to a record.
static bool append_steps(struct buf *out, struct slice receipts, struct entry_range writes,
                         size_t bytes_min)
{
    struct cursor in = cursor_of(receipts);
    size_t budget = FAILED_SEARCHES_MAX * receipts.length;
    uint64_t number = 1;
    for (const struct list *link = writes.first;
         link != writes.end && cursor_left(&in) >= bytes_min && cursor_left(&in) <= budget;
         link = link->next, number++) {
        struct slice value = value_of(link);
        // Only a write that keeps its value is sent without that value, so only its reply would
        // make the message large.
        if (!write_of(link)->former.has_same_value || value.length < bytes_min)
            continue;
        const uint8_t *found = memmem(in.next, cursor_left(&in), value.bytes, value.length);
        if (found == NULL) {
            budget -= cursor_left(&in);
            continue;
        }
        buf_append_counted(out, cursor_bytes(&in, (size_t)(found - in.next)));
        buf_append_varint(out, number);
        (void)cursor_bytes(&in, value.length);
    }
    bool has_references = cursor_left(&in) < receipts.length;
    buf_append_counted(out, cursor_bytes(&in, cursor_left(&in)));
    buf_append_varint(out, 0);
    return has_references;
}

static enum extras_form extras_form_of(const struct batch_extras *extras)
{
    if (!extras->has_events)
        return EXTRAS_PLAIN;
    return extras->part.first > 0 || extras->part.next > 0 ? EXTRAS_WITH_PART : EXTRAS_WITH_EVENTS;
}

struct slice batch_extras_encode(const struct batch_extras *extras, struct entry_range writes,
                                 size_t bytes_min, struct buf *out)
{
    // The plain form is enough if there are no events and no reply can contain a long value.
    if (!extras->has_events && extras->receipts.length < bytes_min)
        return extras->receipts;
    buf_append(out, marker, sizeof marker);
    enum extras_form form = extras_form_of(extras);
    buf_append_u8(out, (uint8_t)form);
    if (form == EXTRAS_WITH_PART) {
        buf_append_varint(out, extras->part.first);
        buf_append_varint(out, extras->part.next);
    }
    if (extras->has_events)
        buf_append_counted(out, extras->events);
    bool has_references = append_steps(out, extras->receipts, writes, bytes_min);
    return has_references || extras->has_events ? buf_slice(out) : extras->receipts;
}

static void read_steps(struct cursor *in, struct entry_range writes, struct batch_extras *out)
{
    const struct list *link = writes.first;
    uint64_t position = 1;
    out->receipts = cursor_counted(in);
    for (uint64_t number; (number = cursor_varint(in)) != 0;) {
        for (; position < number && link != writes.end; position++)
            link = link->next;
        if (position != number || link == writes.end) {
            in->failed = true;
            return;
        }
        // Without references, `receipts` points into the message. The first one starts a copy.
        if (out->memory.length == 0)
            buf_append_slice(&out->memory, out->receipts);
        buf_append_slice(&out->memory, value_of(link));
        buf_append_slice(&out->memory, cursor_counted(in));
        out->receipts = buf_slice(&out->memory);
    }
}

bool batch_extras_decode(struct slice field, struct entry_range writes, struct batch_extras *out)
{
    struct cursor in = cursor_of(field);
    *out = (struct batch_extras){.receipts = field};
    buf_init(&out->memory, MEMBER_MESSAGE_BYTES_MAX);
    if (!slice_equal(cursor_bytes(&in, sizeof marker), slice_of(marker, sizeof marker)))
        return true;
    uint64_t form = cursor_varint_max(&in, EXTRAS_WITH_PART);
    if (form == EXTRAS_WITH_PART) {
        out->part.first = (uint32_t)cursor_varint_max(&in, UINT32_MAX);
        out->part.next = (uint32_t)cursor_varint_max(&in, UINT32_MAX);
    }
    out->has_events = form != EXTRAS_PLAIN;
    if (out->has_events)
        out->events = cursor_counted(&in);
    read_steps(&in, writes, out);
    return cursor_finish(&in) == ERR_OK && !out->memory.overflown &&
           key_events_are_valid(cursor_of(out->events));
}
