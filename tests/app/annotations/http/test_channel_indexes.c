// Changes that an index must notice although the change feed does not report them.
//
// These tests write to the replicas directly. A scan of the fake host finds none of their notes, so
// a listing that counts them comes from the index.

#include "annotation_testbed.h"
#include "core/gossip/control.h"
#include "core/optimistic/gossip.h"
#include "core/space/space_store.h"
#include "json/members.h"
#include "samples.h"
#include "testing.h"

enum { CONTROL_FAMILY = 77 };

static struct effects effects;
static struct annotation note;

static struct space *films_of(struct testbed *t)
{
    return &replica_find_named(&t->host.gossip, FAKE_ANNOTATIONS, slice_of_text("films"))->space;
}

static void write_to(struct space *space, const struct space_write *write)
{
    struct space_written written;
    assert_int_equal(space_write(space, &effects, write, &written), ERR_OK);
    effects_clear(&effects);
}

static void write_note(struct space *space, uint8_t number, uint64_t expiry_ms)
{
    struct buf key;
    struct buf value;
    note.id.number[0] = number;
    sample_encode(&note, &key, &value);
    write_to(space, &(struct space_write){.key = buf_slice(&key),
                                          .value = buf_slice(&value),
                                          .expiry_ms = expiry_ms});
    buf_release(&key);
    buf_release(&value);
}

// The first listing may start a rebuild, which the second one awaits.
static uint64_t indexed_total(struct testbed *t)
{
    json_decref(annotation_testbed_ask(t, "GET /v1/annotations?channel=films", NULL, 200));
    testbed_settle(t);
    json_t *page = annotation_testbed_ask(t, "GET /v1/annotations?channel=films", NULL, 200);
    uint64_t total = members_number(page, "total");
    json_decref(page);
    return total;
}

static int setup_indexed(void **state)
{
    annotation_testbed_setup(state);
    struct testbed *t = *state;
    t->host.memory.shares[SHARE_INDEX] = 1 << 20;
    gossip_tell_utc(&t->host.gossip, t->host.now_us, FAKE_WALL_MS);
    effects_init(&effects);
    sample_bare(&note);
    note.channel = slice_of_text("films");
    write_note(films_of(t), 1, 0);
    assert_int_equal(indexed_total(t), 1);
    return 0;
}

static int end_indexed(void **state)
{
    effects_release(&effects);
    return testbed_teardown(state);
}

TEST_WITH(test_channel_indexes__survive_an_overflow_of_the_feed, setup_indexed, end_indexed)
{
    struct testbed *t = *state;
    write_note(films_of(t), 2, 0);
    for (unsigned i = 0; i < FEED_CHANGES_MAX; i++)
        feed_add(&t->host.gossip.feed, fake_host_space(&t->host, FAKE_DIARY, ""),
                 slice_of_text("key"));
    assert_int_equal(indexed_total(t), 2);
}

TEST_WITH(test_channel_indexes__drop_a_note_that_the_disk_has_lost, setup_indexed, end_indexed)
{
    struct testbed *t = *state;
    struct space *films = films_of(t);
    struct slice key = slice_of(&note.id, sizeof note.id);
    struct space_key name;
    bool is_intact;
    write_note(films, 2, 0);
    assert_int_equal(indexed_total(t), 2);
    space_key_versions(&name, films->id, slot_of_key(key), key);
    overlay_remove(films->store, &effects, STORE_VERSIONS, space_key_slice(&name));
    assert_int_equal(indexed_total(t), 0); // the page lacks a note, so the listing has scanned
    assert_int_equal(space_check_slot(films, &effects, slot_of_key(key), &is_intact), ERR_OK);
    assert_false(is_intact);
    assert_int_equal(indexed_total(t), 1);
}

TEST_WITH(test_channel_indexes__drop_a_note_when_it_expires, setup_indexed, end_indexed)
{
    struct testbed *t = *state;
    write_note(films_of(t), 2, FAKE_WALL_MS + 100);
    assert_int_equal(indexed_total(t), 2);
    t->host.now_us += 200 * 1000;
    assert_int_equal(indexed_total(t), 1);
}

static void revoke_author(struct testbed *t)
{
    struct replica_setting setting = replica_setting_default();
    struct slice author = slice_of(note.id.author, sizeof note.id.author);
    struct control_record grant = control_record_of(CONTROL_GRANT, author);
    struct buf key;
    struct buf value;
    setting.space.has_owner = true;
    assert_int_equal(gossip_join(&t->host.gossip, 1, CONTROL_FAMILY, note.channel, &setting, 1),
                     ERR_OK);
    assert_int_equal(indexed_total(t), 2);
    grant.sequence = 1;
    buf_init(&key, CONTROL_KEY_BYTES_MAX);
    buf_init(&value, CONTROL_VALUE_BYTES_MAX);
    control_key_encode(&key, &setting.space.owner, CONTROL_GRANT, author);
    control_record_encode(&value, &grant);
    write_to(&control_find(&t->host.gossip, note.channel)->space,
             &(struct space_write){.key = buf_slice(&key), .value = buf_slice(&value)});
    buf_release(&key);
    buf_release(&value);
}

static void stabilize(struct space *space)
{
    static const struct knowledge no_horizon;
    assert_int_equal(space_stabilise(space, &effects, &space->known, &no_horizon), ERR_OK);
}

TEST_WITH(test_channel_indexes__show_a_revoked_authors_note_once_it_is_stable, setup_indexed,
          end_indexed)
{
    struct testbed *t = *state;
    stabilize(films_of(t));
    write_note(films_of(t), 2, 0);
    revoke_author(t);
    assert_int_equal(indexed_total(t), 1);
    stabilize(films_of(t));
    assert_int_equal(indexed_total(t), 2);
}
