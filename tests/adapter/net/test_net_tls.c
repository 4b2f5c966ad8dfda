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
    uint8_t *plain = memory_new(LENGTH);
    uint8_t *opened = memory_new(LENGTH);
    memset(plain, 'x', LENGTH);
    assert_int_equal(shake(&pair, "one key", "one key"), ERR_OK);
    for (int from = 0; from < 2; from++) {
        struct buf *sealed = &pair.under_way[1 - from];
        size_t length;
        size_t count = 0;
        assert_int_equal(net_tls_encrypt(pair.ends[from], slice_of(plain, LENGTH), sealed), ERR_OK);
        assert_null(memmem(sealed->bytes, sealed->length, "xxxx", 4));
        assert_true(sealed->length < LENGTH + 1000);
        carry(&pair, 1 - from);
        while (net_tls_decrypt(pair.ends[1 - from], opened + count, LENGTH - count, &length) ==
               ERR_OK)
            count += length;
        assert_int_equal(count, LENGTH);
        assert_memory_equal(opened, plain, LENGTH);
    }
    free(plain);
    free(opened);
    release(&pair);
}

TEST(test_net_tls__waits_for_the_rest_of_a_record)
{
    struct pair pair;
    uint8_t opened[8];
    size_t length;
    assert_int_equal(shake(&pair, "one key", "one key"), ERR_OK);
    struct buf *sealed = &pair.under_way[1];
    assert_int_equal(net_tls_encrypt(pair.ends[0], slice_of_text("hello"), sealed), ERR_OK);
    for (size_t i = 0; i < sealed->length; i++) {
        assert_int_equal(net_tls_decrypt(pair.ends[1], opened, sizeof opened, &length), ERR_RETRY);
        *net_tls_reserve(pair.ends[1], 1) = sealed->bytes[i];
        net_tls_received(pair.ends[1], 1);
    }
    assert_int_equal(net_tls_decrypt(pair.ends[1], opened, sizeof opened, &length), ERR_OK);
    assert_true(slice_equal(slice_of(opened, length), slice_of_text("hello")));
    release(&pair);
}

// GnuTLS updates its keys by itself only after millions of records, so the test forces an update.
TEST(test_net_tls__reads_the_record_after_a_key_update)
{
    struct pair pair;
    uint8_t plain[8];
    size_t length;
    assert_int_equal(shake(&pair, "one key", "one key"), ERR_OK);
    gnutls_session_t sender = *(gnutls_session_t *)(void *)pair.ends[0];
    assert_int_equal(gnutls_session_key_update(sender, 0), 0);
    assert_int_equal(net_tls_encrypt(pair.ends[0], slice_of_text("hello"), &pair.under_way[1]),
                     ERR_OK);
    carry(&pair, 1);
    assert_int_equal(net_tls_decrypt(pair.ends[1], plain, sizeof plain, &length), ERR_OK);
    assert_true(slice_equal(slice_of(plain, length), slice_of_text("hello")));
    release(&pair);
}

TEST(test_net_tls__refuses_what_was_changed_on_the_way)
{
    struct pair pair;
    uint8_t opened[8];
    size_t length;
    assert_int_equal(shake(&pair, "one key", "one key"), ERR_OK);
    assert_int_equal(net_tls_encrypt(pair.ends[0], slice_of_text("hello"), &pair.under_way[1]),
                     ERR_OK);
    pair.under_way[1].bytes[pair.under_way[1].length - 1] ^= 1;
    carry(&pair, 1);
    assert_int_equal(net_tls_decrypt(pair.ends[1], opened, sizeof opened, &length), ERR_INVALID);
    release(&pair);
}

TEST(test_net_tls__needs_the_same_secret_at_both_ends)
{
    struct pair pair;
    assert_int_equal(shake(&pair, "one key", "another key"), ERR_DENIED);
    release(&pair);
}
