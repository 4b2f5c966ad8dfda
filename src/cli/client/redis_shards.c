#include "cli/client/redis_shards.h"

#include "base/integer.h"
#include "model/slot.h"

// A line is: ID ADDRESS:PORT@BUS[,HOSTNAME[,...]] FLAGS PRIMARY PING PONG EPOCH LINK SLOTS...
enum { FIELDS_BETWEEN_FLAGS_AND_SLOTS = 5 };

// Returns the start of `text` up to `separator`, and removes both from `text`.
static struct slice take_until(struct slice *text, uint8_t separator)
{
    size_t length = 0;
    while (length < text->length && text->bytes[length] != separator)
        length++;
    struct slice taken = slice_of(text->bytes, length);
    size_t skipped = length < text->length ? length + 1 : length;
    if (skipped > 0)
        *text = slice_of(text->bytes + skipped, text->length - skipped);
    return taken;
}

static void parse_endpoint(struct slice text, struct redis_shard *out)
{
    struct slice endpoints = take_until(&text, ',');
    struct slice endpoint = take_until(&endpoints, '@');
    out->hostname = take_until(&text, ',');
    for (size_t i = 0; i < endpoint.length; i++) {
        if (endpoint.bytes[i] != ':')
            continue;
        out->address = slice_of(endpoint.bytes, i);
        out->port = slice_of(endpoint.bytes + i + 1, endpoint.length - i - 1);
    }
}

// Parses "SLOT", "FIRST-LAST", or a slot in brackets that is being moved.
static void parse_slots(struct slice text, struct redis_shard *out)
{
    int64_t first = 0;
    out->is_moving |= slice_begins(text, slice_of_text("["));
    if (!integer_read(take_until(&text, '-'), &first))
        return;
    int64_t last = first;
    if ((text.length == 0 || integer_read(text, &last)) && first <= last && last < SLOTS)
        out->slot_count += (unsigned)(last - first + 1);
}

bool redis_shards_next(struct slice *reply, struct redis_shard *out)
{
    while (reply->length > 0) {
        struct slice line = take_until(reply, '\n');
        *out = (struct redis_shard){0};
        (void)take_until(&line, ' ');
        parse_endpoint(take_until(&line, ' '), out);
        out->is_self = slice_begins(take_until(&line, ' '), slice_of_text("myself"));
        for (unsigned i = 0; i < FIELDS_BETWEEN_FLAGS_AND_SLOTS; i++)
            (void)take_until(&line, ' ');
        while (line.length > 0)
            parse_slots(take_until(&line, ' '), out);
        if (out->slot_count > 0 || out->is_moving)
            return true;
    }
    return false;
}
