// Control channels (rules R20 and R21).

#include "core/gossip/control.h"
#include "gossip_bench.h"
#include "testing.h"

enum { A, B, C, PEERS };

static const struct signing_secret control_secret = {{1}};
static const uint8_t note[CONTROL_NOTE_BYTES] = {7, [CONTROL_AUTHOR_BYTES] = 1};
static const uint8_t other_note[CONTROL_NOTE_BYTES] = {7, [CONTROL_AUTHOR_BYTES] = 2};

static struct gossip_bench *bench_new(void)
{
    struct gossip_bench *bench = gossip_bench_new_down(PEERS);
    bench->setting.space.is_signed = true;
    bench->setting.space.has_owner = true;
    bench->setting.space.owner = signing_key_of(&control_secret);
    for (unsigned peer = 0; peer < PEERS; peer++)
        gossip_bench_start(bench, peer);
    return bench;
}

static struct replica *control_at(struct gossip_bench *bench, unsigned peer)
{
    return replica_find(gossip_bench_core(bench, peer), GOSSIP_BENCH_SPACE);
}

static enum err publish_as(struct gossip_bench *bench, unsigned peer,
                           const struct signing_secret *author, const struct control_record *record)
{
    struct signing_key signer = signing_key_of(author);
    struct buf key;
    struct buf value;
    buf_init(&key, CONTROL_KEY_BYTES_MAX);
    buf_init(&value, CONTROL_VALUE_BYTES_MAX);
    control_key_encode(&key, &signer, record->kind, control_record_subject(record));
    control_record_encode(&value, record);
    struct request request = {.kind = REQUEST_PUT,
                              .key = buf_slice(&key),
                              .value = buf_slice(&value),
                              .item.author = author};
    size_t reply = gossip_bench_ask(bench, peer, &request);
    gossip_bench_run(bench, SECOND);
    buf_release(&key);
    buf_release(&value);
    return gossip_bench_error(bench, reply);
}

static void publish(struct gossip_bench *bench, unsigned peer, const struct control_record *record)
{
    assert_int_equal(publish_as(bench, peer, &control_secret, record), ERR_OK);
}

static struct control_record on_author(enum control_kind kind, uint64_t sequence)
{
    struct control_record record = control_record_of(kind, slice_of(note, CONTROL_AUTHOR_BYTES));
    record.sequence = sequence;
    return record;
}

static bool hides(struct gossip_bench *bench, unsigned peer, const uint8_t *key, bool is_stable)
{
    return control_hides(control_at(bench, peer), slice_of(key, CONTROL_NOTE_BYTES), is_stable);
}

TEST(test_control__the_highest_sequence_number_wins_wherever_it_was_published)
{
    for (unsigned last = 0; last < PEERS; last++) {
        struct gossip_bench *bench = bench_new();
        for (unsigned sequence = 1; sequence <= PEERS; sequence++) {
            struct control_record ban = on_author(CONTROL_BAN, sequence);
            ban.active = sequence == PEERS;
            publish(bench, (last + sequence) % PEERS, &ban);
        }
        gossip_bench_meet_all(bench);
        gossip_bench_run(bench, 60 * SECOND);
        for (unsigned peer = 0; peer < PEERS; peer++)
            assert_true(hides(bench, peer, note, true));

        struct control_record unban = on_author(CONTROL_BAN, PEERS + 1);
        publish(bench, A, &unban);
        gossip_bench_run(bench, 60 * SECOND);
        for (unsigned peer = 0; peer < PEERS; peer++)
            assert_false(hides(bench, peer, note, true));
        gossip_bench_free(bench);
    }
}

TEST(test_control__a_hide_applies_to_one_note)
{
    struct gossip_bench *bench = bench_new();
    struct control_record hide = control_record_of(CONTROL_HIDE, slice_of(note, sizeof note));
    hide.sequence = 1;
    hide.active = true;
    publish(bench, A, &hide);
    assert_true(hides(bench, A, note, true));
    assert_false(hides(bench, A, other_note, true));
    gossip_bench_free(bench);
}

TEST(test_control__a_revocation_hides_only_versions_that_are_not_stable)
{
    struct gossip_bench *bench = bench_new();
    struct control_record revoked = on_author(CONTROL_GRANT, 2);
    assert_false(hides(bench, A, note, false));
    publish(bench, A, &revoked);
    assert_true(hides(bench, A, note, false));
    assert_false(hides(bench, A, note, true));
    gossip_bench_free(bench);
}

TEST(test_control__a_device_needs_its_record_and_a_grant_and_no_ban)
{
    struct gossip_bench *bench = bench_new();
    struct replica *control = control_at(bench, A);
    struct control_record grant = on_author(CONTROL_GRANT, 1);
    struct control_record ban = on_author(CONTROL_BAN, 1);
    struct control_record device = control_record_of_device(99);
    grant.role = CHANNEL_ROLE_WRITE;
    grant.number = 5;
    device.sequence = 1;
    device.active = ban.active = true;
    memcpy(device.author, note, sizeof device.author);

    publish(bench, A, &device);
    assert_int_equal(control_access_of_device(control, 99).role, CHANNEL_ROLE_NONE);
    publish(bench, A, &grant);
    assert_int_equal(control_access_of_device(control, 99).role, CHANNEL_ROLE_WRITE);
    assert_int_equal(control_access_of_device(control, 99).number, 5);
    assert_int_equal(control_access_of_device(control, 98).role, CHANNEL_ROLE_NONE);
    publish(bench, A, &ban);
    assert_int_equal(control_access_of_device(control, 99).role, CHANNEL_ROLE_NONE);

    ban = on_author(CONTROL_BAN, 2);
    device.sequence = 2;
    device.active = false;
    publish(bench, A, &ban);
    publish(bench, A, &device);
    assert_int_equal(control_access_of_device(control, 99).role, CHANNEL_ROLE_NONE);
    assert_int_equal(control_access_of_author(control, note).role, CHANNEL_ROLE_WRITE);
    gossip_bench_free(bench);
}

TEST(test_control__only_the_control_key_can_write)
{
    const struct signing_secret forger = {{2}};
    struct gossip_bench *bench = bench_new();
    struct control_record ban = on_author(CONTROL_BAN, 1);
    assert_int_equal(publish_as(bench, A, &forger, &ban), ERR_DENIED);

    control_at(bench, A)->space.setting.has_owner = false;
    assert_int_equal(publish_as(bench, A, &forger, &ban), ERR_OK);
    gossip_bench_meet_all(bench);
    gossip_bench_run(bench, 30 * SECOND);
    assert_true(control_at(bench, B)->space.bad > 0);
    assert_true(knowledge_is_empty(&control_at(bench, B)->space.known));
    gossip_bench_free(bench);
}

TEST(test_control__each_generation_of_a_channel_has_its_own_id)
{
    const struct cluster_id cluster = {1, 2};
    struct slice films = slice_of_text("films");
    assert_int_equal(control_space_id(cluster, 3, films, 0), space_id_of(1, 2, 3, films));
    assert_int_not_equal(control_space_id(cluster, 3, films, 1), space_id_of(1, 2, 3, films));
    assert_int_not_equal(control_space_id(cluster, 3, films, 1),
                         control_space_id(cluster, 3, films, 2));
}
