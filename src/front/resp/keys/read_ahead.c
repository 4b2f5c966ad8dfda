#include "front/resp/keys/read_ahead.h"

#include "core/strong/strong.h"
#include "front/resp/keys/batch.h"

// Reads a GET as client libraries encode it. Returns false at anything else.
static bool next_get(struct cursor *in, struct slice *key)
{
    static const char upper[] = "*2\r\n$3\r\nGET\r\n$";
    static const char lower[] = "*2\r\n$3\r\nget\r\n$";
    struct slice head = cursor_bytes(in, sizeof upper - 1);
    if (!slice_equal(head, slice_of_text(upper)) && !slice_equal(head, slice_of_text(lower)))
        return false;
    size_t length = 0;
    for (uint8_t digit; length <= KEY_BYTES_MAX && (digit = cursor_u8(in)) >= '0' && digit <= '9';)
        length = length * 10 + (size_t)(digit - '0');
    (void)cursor_u8(in); // the line feed
    *key = cursor_bytes(in, length);
    (void)cursor_bytes(in, 2);
    return !in->failed && key_is_valid(*key);
}

void read_ahead(struct client *client, uint32_t keyspace)
{
    if (client->batch->expected_gets > 0) {
        client->batch->expected_gets--;
        return;
    }
    struct slice keys[STORE_EXPECTED_MAX];
    struct cursor in = cursor_of(slice_of(client->stream.in.bytes + client->stream.taken,
                                          client->stream.in.length - client->stream.taken));
    unsigned count = 0;
    while (count < STORE_EXPECTED_MAX && next_get(&in, &keys[count]))
        count++;
    const struct strong *strong = count > 1 ? host_strong(client->resp->host) : NULL;
    if (strong == NULL)
        return;
    strong_expect_reads(strong, keyspace, keys, count);
    client->batch->expected_gets = count - 1;
}
