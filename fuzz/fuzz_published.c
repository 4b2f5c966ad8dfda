// Decodes committed message records, and passes each to an inbox twice.
#include "base/check.h"
#include "core/command/published.h"
#include "core/strong/replication/inbox.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct cluster_map map = {.keyspace_count = 1};
    struct inbox inbox;
    inbox_init(&inbox);
    inbox.has_reader = true;
    for (struct cursor in = cursor_of(slice_of(data, size)); cursor_left(&in) > 0;) {
        struct message_id id = message_id_decode(&in);
        struct slice record = cursor_counted(&in);
        struct cursor messages = cursor_of(record);
        if (in.failed)
            break;
        inbox_add(&inbox, &map, id, record);
        size_t length = inbox.items.length;
        inbox_add(&inbox, &map, id, record);
        CHECK(inbox.items.length == length);
        for (struct published_message message; published_next(&messages, &message);)
            CHECK(message.channel.length + message.text.length < record.length);
    }
    inbox_release(&inbox);
    return 0;
}
