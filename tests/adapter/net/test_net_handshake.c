#include "adapter/net/net_handshake.h"
#include "base/level.h"
#include "testing.h"

#define KEY "a key of more than sixteen bytes"

// Both sides of a connection in the hands of the test.
struct pair {
    struct net_handshake initiator;
    struct net_handshake acceptor;
    struct buf to_acceptor;
    struct buf to_initiator;
};

static void begin(struct pair *pair, uint64_t expected, const char *initiator_key,
                  const char *acceptor_key)
{
    buf_init(&pair->to_acceptor, 1024);
    buf_init(&pair->to_initiator, 1024);
    struct net_self initiator = {.store_id = 1, .key = slice_of_text(initiator_key)};
    struct net_self acceptor = {.store_id = 2, .key = slice_of_text(acceptor_key)};
    assert_int_equal(net_handshake_begin(&pair->initiator, NET_INITIATOR, NET_LANE_URGENT,
                                         &initiator, expected, &pair->to_acceptor),
                     ERR_OK);
    assert_int_equal(net_handshake_begin(&pair->acceptor, NET_ACCEPTOR, NET_LANE_BULK, &acceptor, 0,
                                         &pair->to_initiator),
                     ERR_OK);
    assert_int_equal(pair->to_initiator.length, 0);
}

static void end(struct pair *pair)
{
    buf_release(&pair->to_acceptor);
    buf_release(&pair->to_initiator);
}

// Hands over what was sent to `handshake`: a hello, in its two parts, or a proof.
static enum err step(struct net_handshake *handshake, struct buf *input, struct buf *answer,
                     struct errmsg *detail)
{
    enum err e = ERR_OK;
    while (e == ERR_OK && input->length > 0) {
        size_t wanted = net_handshake_wanted(handshake);
        assert_in_range(input->length, wanted, SIZE_MAX);
        e = net_handshake_step(handshake, slice_of(input->bytes, wanted), answer, detail);
        buf_consume(input, wanted);
    }
    buf_clear(input);
    return e;
}

static enum err step_acceptor(struct pair *pair)
{
    return step(&pair->acceptor, &pair->to_acceptor, &pair->to_initiator, NULL);
}

static enum err step_initiator(struct pair *pair)
{
    return step(&pair->initiator, &pair->to_initiator, &pair->to_acceptor, NULL);
}

static void exchange_hellos(struct pair *pair)
{
    assert_int_equal(step_acceptor(pair), ERR_OK);
    assert_int_equal(step_initiator(pair), ERR_OK);
}

TEST(test_net_handshake__proves_both_sides)
{
    struct pair pair;
    begin(&pair, 2, KEY, KEY);
    exchange_hellos(&pair);
    assert_int_equal(step_acceptor(&pair), ERR_OK);
    assert_int_equal(pair.acceptor.state, NET_HANDSHAKE_DONE);
    assert_int_equal(pair.acceptor.other.store_id, 1);
    assert_int_equal(pair.initiator.state, NET_HANDSHAKE_PROOF);
    assert_int_equal(step_initiator(&pair), ERR_OK);
    assert_int_equal(pair.initiator.state, NET_HANDSHAKE_DONE);
    assert_int_equal(pair.initiator.other.store_id, 2);
    assert_int_equal(net_handshake_wanted(&pair.initiator), 0);
    end(&pair);
}

TEST(test_net_handshake__agrees_on_the_lane)
{
    struct pair pair;
    begin(&pair, 0, KEY, KEY);
    exchange_hellos(&pair);
    assert_int_equal(step_acceptor(&pair), ERR_OK);
    assert_int_equal(step_initiator(&pair), ERR_OK);
    assert_int_equal(net_handshake_lane(&pair.initiator), NET_LANE_URGENT);
    assert_int_equal(net_handshake_lane(&pair.acceptor), NET_LANE_URGENT);
    end(&pair);

    // One that there is not; and an answer for another one than was asked for.
    begin(&pair, 0, KEY, KEY);
    pair.to_acceptor.bytes[20] = NET_LANE_COUNT;
    assert_int_equal(step_acceptor(&pair), ERR_INVALID);
    end(&pair);
    begin(&pair, 0, KEY, KEY);
    assert_int_equal(step_acceptor(&pair), ERR_OK);
    pair.to_initiator.bytes[20] = NET_LANE_BULK;
    assert_int_equal(step_initiator(&pair), ERR_INVALID);
    end(&pair);
}

TEST(test_net_handshake__refuses_an_initiator_with_another_key)
{
    struct pair pair;
    begin(&pair, 0, "another key, as long as the first", KEY);
    exchange_hellos(&pair);
    assert_int_equal(step_acceptor(&pair), ERR_DENIED);
    // Nothing that was made with the key has left the acceptor.
    assert_int_equal(pair.to_initiator.length, 0);
    end(&pair);
}

TEST(test_net_handshake__refuses_an_acceptor_with_another_key)
{
    struct pair pair;
    begin(&pair, 0, KEY, KEY);
    exchange_hellos(&pair);
    pair.acceptor.key = slice_of_text("another key, as long as the first");
    buf_clear(&pair.to_acceptor);
    uint8_t proof[NET_PROOF_BYTES];
    assert_int_equal(net_proof_make(pair.acceptor.key, NET_ACCEPTOR, &pair.acceptor.other,
                                    &pair.acceptor.own, proof),
                     ERR_OK);
    buf_append(&pair.to_initiator, proof, sizeof proof);
    assert_int_equal(step_initiator(&pair), ERR_DENIED);
    end(&pair);
}

TEST(test_net_handshake__refuses_its_own_proof_sent_back)
{
    struct pair pair;
    begin(&pair, 0, KEY, KEY);
    exchange_hellos(&pair);
    buf_append_slice(&pair.to_initiator, buf_slice(&pair.to_acceptor));
    assert_int_equal(step_initiator(&pair), ERR_DENIED);
    end(&pair);
}

TEST(test_net_handshake__refuses_a_proof_of_an_older_connection)
{
    struct pair older;
    struct pair newer;
    begin(&older, 0, KEY, KEY);
    exchange_hellos(&older);
    // The replayer repeats the older hello and proof to an acceptor with a nonce of its own.
    begin(&newer, 0, KEY, KEY);
    buf_clear(&newer.to_acceptor);
    net_hello_encode(&newer.to_acceptor, &older.initiator.own);
    assert_int_equal(step_acceptor(&newer), ERR_OK);
    buf_append_slice(&newer.to_acceptor, buf_slice(&older.to_acceptor));
    assert_int_equal(step_acceptor(&newer), ERR_DENIED);
    end(&older);
    end(&newer);
}

TEST(test_net_handshake__binds_the_store_ids)
{
    struct pair pair;
    begin(&pair, 0, KEY, KEY);
    // In between someone gives the initiator another name.
    pair.to_acceptor.bytes[19] ^= 1;
    pair.to_acceptor.bytes[18] ^= 1;
    exchange_hellos(&pair);
    assert_int_equal(step_acceptor(&pair), ERR_DENIED);
    end(&pair);
}

TEST(test_net_handshake__refuses_another_store_than_expected)
{
    struct pair pair;
    begin(&pair, 3, KEY, KEY);
    assert_int_equal(step_acceptor(&pair), ERR_OK);
    assert_int_equal(step_initiator(&pair), ERR_FOREIGN);
    assert_int_equal(pair.to_acceptor.length, 0);
    end(&pair);
}

TEST(test_net_handshake__refuses_itself)
{
    struct pair pair;
    begin(&pair, 0, KEY, KEY);
    pair.acceptor.own.store_id = 1;
    exchange_hellos(&pair);
    assert_int_equal(step_acceptor(&pair), ERR_EXISTS);
    assert_int_equal(step_initiator(&pair), ERR_EXISTS);
    end(&pair);
}

// Whoever answers with a node's own store id, and has no key, is a stranger and not its copy.
TEST(test_net_handshake__takes_no_stranger_for_a_copy)
{
    struct pair pair;
    begin(&pair, 2, KEY, "another key, as long as the first");
    pair.acceptor.own.store_id = 1;
    exchange_hellos(&pair);
    assert_int_equal(step_acceptor(&pair), ERR_DENIED);
    uint8_t proof[NET_PROOF_BYTES] = {0};
    buf_append(&pair.to_initiator, proof, sizeof proof);
    assert_int_equal(step_initiator(&pair), ERR_DENIED);
    end(&pair);
}

// The acceptor's answer to a hello that says `hello` of its release.
static enum err answer_to(const struct net_hello *hello, uint32_t level_spoken,
                          struct errmsg *detail)
{
    struct pair pair;
    begin(&pair, 0, KEY, KEY);
    pair.acceptor.own.level_spoken = level_spoken;
    pair.initiator.own.version = hello->version;
    pair.initiator.own.version_oldest = hello->version_oldest;
    pair.initiator.own.level_known = hello->level_known;
    pair.initiator.own.level_spoken = hello->level_spoken;
    memset(pair.initiator.own.spare, 7, NET_HELLO_SPARE_BYTES);
    buf_clear(&pair.to_acceptor);
    net_hello_encode(&pair.to_acceptor, &pair.initiator.own);
    enum err e = step(&pair.acceptor, &pair.to_acceptor, &pair.to_initiator, detail);
    // The acceptor's hello is sent all the same, so that the other side can tell why.
    assert_int_equal(pair.to_initiator.length, NET_HELLO_BYTES);
    if (e == ERR_OK) {
        assert_int_equal(step_initiator(&pair), ERR_OK);
        assert_int_equal(step_acceptor(&pair), ERR_OK);
    }
    end(&pair);
    return e;
}

TEST(test_net_handshake__takes_later_releases_that_know_this_one)
{
    struct net_hello later = {.version = NET_VERSION + 3,
                              .version_oldest = NET_VERSION,
                              .level_known = LEVEL_KNOWN + 5,
                              .level_spoken = LEVEL_KNOWN};
    assert_int_equal(answer_to(&later, LEVEL_KNOWN, NULL), ERR_OK);
}

TEST(test_net_handshake__says_where_to_install_the_newer_release)
{
    struct errmsg detail;
    struct net_hello later = {.version = NET_VERSION + 3, .version_oldest = NET_VERSION + 1};
    assert_int_equal(answer_to(&later, 0, &detail), ERR_VERSION);
    assert_non_null(strstr(detail.text, "upgrade this node"));
    struct net_hello ahead = {.version = NET_VERSION,
                              .version_oldest = NET_VERSION,
                              .level_known = LEVEL_KNOWN + 1,
                              .level_spoken = LEVEL_KNOWN + 1};
    assert_int_equal(answer_to(&ahead, 0, &detail), ERR_VERSION);
    assert_non_null(strstr(detail.text, "upgrade this node"));
    struct net_hello behind = {
        .version = NET_VERSION, .version_oldest = NET_VERSION, .level_known = LEVEL_OLDEST};
    assert_int_equal(answer_to(&behind, LEVEL_OLDEST, &detail), ERR_OK);
    assert_int_equal(answer_to(&behind, LEVEL_OLDEST + 1, &detail), ERR_VERSION);
    assert_non_null(strstr(detail.text, "upgrade the peer"));
    behind.level_spoken = LEVEL_OLDEST; // it has a cluster map
    assert_int_equal(answer_to(&behind, LEVEL_OLDEST + 1, &detail), ERR_OK);
    behind.level_spoken = LEVEL_OLDEST - 1;
    assert_int_equal(answer_to(&behind, LEVEL_OLDEST, &detail), ERR_VERSION);
    assert_non_null(strstr(detail.text, "too old for a rolling upgrade"));
    behind.level_known = behind.level_spoken;
    behind.level_spoken = 0;
    assert_int_equal(answer_to(&behind, LEVEL_OLDEST, &detail), ERR_VERSION);
    assert_non_null(strstr(detail.text, "too old for a rolling upgrade"));
    behind.level_known = LEVEL_OLDEST; // it was offline during its cluster's previous upgrade too
    behind.level_spoken = LEVEL_OLDEST - 1;
    assert_int_equal(answer_to(&behind, LEVEL_OLDEST + 1, &detail), ERR_OK);
    behind.level_known = LEVEL_OLDEST - 1;
    assert_int_equal(answer_to(&behind, LEVEL_OLDEST + 1, &detail), ERR_VERSION);
    assert_non_null(strstr(detail.text, "upgrade the peer"));
    struct net_hello before_levels = {.version = 2};
    assert_int_equal(answer_to(&before_levels, 0, &detail), ERR_VERSION);
    assert_non_null(strstr(detail.text, "stop all nodes"));
}

TEST(test_net_handshake__refuses_any_changed_byte)
{
    for (size_t i = 0; i < NET_HELLO_BYTES; i++) {
        struct pair pair;
        begin(&pair, 0, KEY, KEY);
        pair.to_acceptor.bytes[i] ^= 0x80;
        enum err e = step_acceptor(&pair);
        if (e == ERR_OK)
            e = step_initiator(&pair);
        if (e == ERR_OK)
            e = step_acceptor(&pair);
        assert_int_not_equal(e, ERR_OK);
        end(&pair);
    }
    for (size_t i = 0; i < NET_PROOF_BYTES; i++) {
        struct pair pair;
        begin(&pair, 0, KEY, KEY);
        exchange_hellos(&pair);
        pair.to_acceptor.bytes[i] ^= 0x01;
        assert_int_equal(step_acceptor(&pair), ERR_DENIED);
        end(&pair);
    }
}
