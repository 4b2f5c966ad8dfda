#include "adapter/net/net_tls.h"

#include "base/check.h"
#include "testing.h"

#include <gnutls/gnutls.h>
#include <stdlib.h>

// Two ends, and what is under way to each.
struct pair {
    struct net_tls *ends[2];
    struct buf under_way[2];
};

static struct net_handshake proven(enum net_role role, const char *key)
{
    struct net_hello initiator = {.version = NET_VERSION, .store_id = 1, .nonce = {1}};
    struct net_hello acceptor = {.version = NET_VERSION, .store_id = 2, .nonce = {2}};
    return (struct net_handshake){.state = NET_HANDSHAKE_DONE,
                                  .role = role,
                                  .key = slice_of_text(key),
                                  .own = role == NET_INITIATOR ? initiator : acceptor,
                                  .other = role == NET_INITIATOR ? acceptor : initiator};
}

static struct rope_view text_view(const char *text)
{
    return rope_view_of(slice_of_text(text));
}

static void carry(struct pair *pair, int to)
{
    struct buf *bytes = &pair->under_way[to];
    if (bytes->length == 0)
        return;
    memcpy(net_tls_reserve(pair->ends[to], bytes->length), bytes->bytes, bytes->length);
    net_tls_received(pair->ends[to], bytes->length);
    buf_clear(bytes);
}

// Until both are done, or one has an error; gives the worse of the two ends.
static enum err shake(struct pair *pair, const char *initiator_key, const char *acceptor_key)
{
    struct net_handshake initiator = proven(NET_INITIATOR, initiator_key);
    struct net_handshake acceptor = proven(NET_ACCEPTOR, acceptor_key);
    assert_int_equal(net_tls_new(&initiator, &pair->ends[0]), ERR_OK);
    assert_int_equal(net_tls_new(&acceptor, &pair->ends[1]), ERR_OK);
    enum err ends[2] = {ERR_RETRY, ERR_RETRY};
    for (int i = 0; i < 2; i++)
        buf_init(&pair->under_way[i], 1 << 20);
    for (int turn = 0; turn < 10; turn++) {
        int at = turn % 2;
        carry(pair, at);
        if (ends[at] == ERR_RETRY)
            ends[at] = net_tls_handshake(pair->ends[at], &pair->under_way[1 - at]);
        if (ends[at] != ERR_OK && ends[at] != ERR_RETRY)
            return ends[at];
    }
    return ends[0] == ERR_OK ? ends[1] : ends[0];
}

static void release(struct pair *pair)
{
    for (int i = 0; i < 2; i++) {
        net_tls_free(pair->ends[i]);
        buf_release(&pair->under_way[i]);
    }
}

TEST(test_net_tls__carries_bytes_both_ways_and_hides_them)
{
    struct pair pair;
    enum { LENGTH = 100000 };
    struct shared *memory = shared_new(LENGTH);
    uint8_t *plain = memory->bytes;
    struct rope parts;
    uint8_t *opened = memory_new(LENGTH + NET_TLS_OPENED_BYTES);
    for (size_t i = 0; i < LENGTH; i++)
        plain[i] = i % 100 < 50 ? 'x' : (uint8_t)i;
    // Parts that end anywhere in a cipher block, some shared and some copied.
    rope_init(&parts, LENGTH);
    for (size_t at = 0, length = 1; at < LENGTH; at += length) {
        length = 1 + (length * 31 + at) % 1500;
        length = length < LENGTH - at ? length : LENGTH - at;
        rope_append(&parts, (struct shared_slice){slice_of(plain + at, length), memory});
    }
    assert_int_equal(shake(&pair, "one key", "one key"), ERR_OK);
    for (int from = 0; from < 2; from++) {
        struct buf *sealed = &pair.under_way[1 - from];
        size_t length;
        size_t count = 0;
        assert_int_equal(net_tls_encrypt(pair.ends[from], rope_view(&parts), sealed), ERR_OK);
        assert_null(memmem(sealed->bytes, sealed->length, "xxxx", 4));
        assert_true(sealed->length < LENGTH + 1000);
        carry(&pair, 1 - from);
        while (net_tls_decrypt(pair.ends[1 - from], opened + count, &length) == ERR_OK)
            count += length;
        assert_int_equal(count, LENGTH);
        assert_memory_equal(opened, plain, LENGTH);
    }
    rope_release(&parts);
    shared_release(memory);
    free(opened);
    release(&pair);
}

TEST(test_net_tls__waits_for_the_rest_of_a_record)
{
    struct pair pair;
    uint8_t opened[NET_TLS_OPENED_BYTES];
    size_t length;
    assert_int_equal(shake(&pair, "one key", "one key"), ERR_OK);
    struct buf *sealed = &pair.under_way[1];
    assert_int_equal(net_tls_encrypt(pair.ends[0], text_view("hello"), sealed), ERR_OK);
    for (size_t i = 0; i < sealed->length; i++) {
        assert_int_equal(net_tls_decrypt(pair.ends[1], opened, &length), ERR_RETRY);
        *net_tls_reserve(pair.ends[1], 1) = sealed->bytes[i];
        net_tls_received(pair.ends[1], 1);
    }
    assert_int_equal(net_tls_decrypt(pair.ends[1], opened, &length), ERR_OK);
    assert_true(slice_equal(slice_of(opened, length), slice_of_text("hello")));
    release(&pair);
}

static ssize_t library_push(gnutls_transport_ptr_t pair, const void *bytes, size_t length)
{
    buf_append(&((struct pair *)pair)->under_way[1], bytes, length);
    return (ssize_t)length;
}

static ssize_t library_pull(gnutls_transport_ptr_t pair, void *into, size_t room)
{
    struct buf *bytes = &((struct pair *)pair)->under_way[0];
    size_t length = bytes->length < room ? bytes->length : room;
    memcpy(into, bytes->bytes, length);
    buf_consume(bytes, length);
    return (ssize_t)length;
}

// Returns the first end, for use with GnuTLS's own record layer.
static gnutls_session_t shake_with_library(struct pair *pair)
{
    assert_int_equal(shake(pair, "one key", "one key"), ERR_OK);
    gnutls_session_t library = *(gnutls_session_t *)(void *)pair->ends[0];
    gnutls_transport_set_ptr(library, pair);
    gnutls_transport_set_push_function(library, library_push);
    gnutls_transport_set_pull_function(library, library_pull);
    return library;
}

// Returns how many bytes the answer took on the wire.
static size_t exchange_with_library(struct pair *pair, gnutls_session_t library)
{
    uint8_t opened[NET_TLS_OPENED_BYTES];
    size_t length;
    ssize_t received;
    assert_int_equal(gnutls_record_send2(library, "hello", 5, 100, 0), 5); // with padding
    carry(pair, 1);
    assert_int_equal(net_tls_decrypt(pair->ends[1], opened, &length), ERR_OK);
    assert_true(slice_equal(slice_of(opened, length), slice_of_text("hello")));
    assert_int_equal(net_tls_encrypt(pair->ends[1], text_view("again"), &pair->under_way[0]),
                     ERR_OK);
    size_t answer_bytes = pair->under_way[0].length;
    do
        received = gnutls_record_recv(library, opened, sizeof opened);
    while (received == GNUTLS_E_AGAIN && pair->under_way[0].length > 0);
    assert_int_equal(received, 5);
    assert_memory_equal(opened, "again", 5);
    return answer_bytes;
}

// Keys are updated only after millions of records, so the test forces updates.
TEST(test_net_tls__agrees_with_the_records_and_key_updates_of_gnutls)
{
    struct pair pair;
    gnutls_session_t library = shake_with_library(&pair);
    size_t usual_bytes = exchange_with_library(&pair, library);
    for (unsigned round = 0; round < 4; round++) {
        bool asks_peer = round % 2 == 1;
        assert_int_equal(gnutls_session_key_update(library, asks_peer ? GNUTLS_KU_PEER : 0), 0);
        assert_int_equal(exchange_with_library(&pair, library) > usual_bytes, asks_peer);
        assert_int_equal(exchange_with_library(&pair, library), usual_bytes);
    }
    release(&pair);
}

TEST(test_net_tls__ends_at_an_alert)
{
    struct pair pair;
    uint8_t opened[NET_TLS_OPENED_BYTES];
    size_t length;
    assert_int_equal(gnutls_bye(shake_with_library(&pair), GNUTLS_SHUT_WR), 0);
    carry(&pair, 1);
    assert_int_equal(net_tls_decrypt(pair.ends[1], opened, &length), ERR_INVALID);
    release(&pair);
}

TEST(test_net_tls__refuses_a_repeated_record)
{
    struct pair pair;
    uint8_t opened[NET_TLS_OPENED_BYTES];
    size_t length;
    assert_int_equal(shake(&pair, "one key", "one key"), ERR_OK);
    assert_int_equal(net_tls_encrypt(pair.ends[0], text_view("hello"), &pair.under_way[1]), ERR_OK);
    size_t record_bytes = pair.under_way[1].length;
    carry(&pair, 1);
    assert_int_equal(net_tls_decrypt(pair.ends[1], opened, &length), ERR_OK);
    pair.under_way[1].length = record_bytes;
    carry(&pair, 1);
    assert_int_equal(net_tls_decrypt(pair.ends[1], opened, &length), ERR_INVALID);
    release(&pair);
}

TEST(test_net_tls__refuses_what_was_changed_on_the_way)
{
    struct pair pair;
    uint8_t opened[NET_TLS_OPENED_BYTES];
    size_t length;
    assert_int_equal(shake(&pair, "one key", "one key"), ERR_OK);
    assert_int_equal(net_tls_encrypt(pair.ends[0], text_view("hello"), &pair.under_way[1]), ERR_OK);
    pair.under_way[1].bytes[pair.under_way[1].length - 1] ^= 1;
    carry(&pair, 1);
    assert_int_equal(net_tls_decrypt(pair.ends[1], opened, &length), ERR_INVALID);
    release(&pair);
}

TEST(test_net_tls__needs_the_same_secret_at_both_ends)
{
    struct pair pair;
    assert_int_equal(shake(&pair, "one key", "another key"), ERR_DENIED);
    release(&pair);
}
