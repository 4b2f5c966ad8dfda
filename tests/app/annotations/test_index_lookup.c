// An index that has seen a random history of changes must answer like a scan of the result.

#include "app/annotations/annotation_proof.h"
#include "app/annotations/index_lookup.h"
#include "base/check.h"
#include "samples.h"
#include "stored.h"
#include "testing.h"

#include <stdlib.h>

enum { CHANNELS = 2, NOTES = 40, AUTHORS = 3, NOW_MS = 1, FUTURE_MS = 1000000 };

static const char *const channel_names[CHANNELS] = {"books", "films"};
static const char *const tag_names[] = {"red", "Red", "RED", "blue", "Green"};

struct world {
    struct rng rng;
    struct signing_secret authors[AUTHORS];
    struct annotation_index indexes[CHANNELS];
    struct stored notes[CHANNELS][NOTES]; // without versions if the note is absent
    bool is_hidden[CHANNELS][NOTES];
};

static struct annotation_id id_of(const struct world *world, unsigned author, unsigned note)
{
    const uint8_t number[ANNOTATION_NUMBER_BYTES] = {(uint8_t)note, 1};
    struct signing_key key = signing_key_of(&world->authors[author]);
    return annotation_id_of(&key, number);
}

// Few times and ratings occur, so that many notes tie, also across channels.
static void draw_note(struct rng *rng, unsigned channel, struct annotation *out)
{
    sample_bare(out);
    out->channel = slice_of_text(channel_names[channel]);
    out->text = slice_of_text(rng_one_in(rng, 2) ? "one" : "two");
    out->has_rating = !rng_one_in(rng, 3);
    out->rating = out->has_rating ? (uint8_t)(5 * rng_below(rng, 2)) : 0;
    out->created_ms = rng_below(rng, 3) + (rng_one_in(rng, 6) ? FUTURE_MS : 0);
    out->modified_ms = out->created_ms + rng_below(rng, 2) + (rng_one_in(rng, 6) ? FUTURE_MS : 0);
    for (size_t i = 0; i < sizeof tag_names / sizeof *tag_names; i++)
        if (rng_one_in(rng, 3))
            out->tags[out->tag_count++] = slice_of_text(tag_names[i]);
}

// Stores the note as a copy of what a random author has signed. Some signatures are forged.
static void store_copy(struct world *world, struct stored *stored, struct annotation *note)
{
    unsigned signer = (unsigned)rng_below(&world->rng, AUTHORS);
    uint8_t room[ANNOTATION_VIA_BYTES_MAX];
    struct buf proof;
    note->id = id_of(world, signer, (unsigned)rng_below(&world->rng, NOTES));
    sample_proof(note, &world->authors[signer], 7, &proof);
    proof.bytes[0] ^= rng_one_in(&world->rng, 3); // the channel's ID, which the signature covers
    note->via = annotation_said_by(note, room);
    note->proof = buf_slice(&proof);
    note->id = stored->id;
    stored_add(stored, 5, note, true);
    buf_release(&proof);
}

static void index_note(struct world *world, unsigned channel, unsigned number)
{
    struct stored *stored = &world->notes[channel][number];
    struct scan_entry scanned = stored_scan(stored);
    if (stored->versions.length == 0)
        annotation_index_remove(&world->indexes[channel], &stored->id);
    else
        annotation_index_put(&world->indexes[channel], &scanned,
                             world->is_hidden[channel][number] ? NOTE_HIDDEN : NOTE_VISIBLE);
}

static void change_note(struct world *world)
{
    static struct annotation note;
    struct rng *rng = &world->rng;
    unsigned channel = (unsigned)rng_below(rng, CHANNELS);
    unsigned number = (unsigned)rng_below(rng, NOTES);
    struct stored *stored = &world->notes[channel][number];
    buf_clear(&stored->versions);
    for (uint64_t count = rng_one_in(rng, 8) ? 2 * rng_below(rng, 2) : 1; count > 0; count--) {
        draw_note(rng, channel, &note);
        note.id = stored->id;
        if (rng_one_in(rng, 12))
            stored_put(stored, count, slice_of_text("not a note"), true);
        else if (rng_one_in(rng, 12))
            store_copy(world, stored, &note);
        else
            stored_add(stored, count + rng_below(rng, 100), &note, true);
    }
    world->is_hidden[channel][number] = rng_one_in(rng, 8);
    index_note(world, channel, number);
}

static int setup_world(void **state)
{
    struct world *world = memory_zeroed(1, sizeof *world);
    rng_init(&world->rng, 1);
    for (unsigned i = 0; i < AUTHORS; i++)
        world->authors[i].bytes[0] = (uint8_t)i;
    for (unsigned channel = 0; channel < CHANNELS; channel++) {
        annotation_index_init(&world->indexes[channel], slice_of_text(channel_names[channel]));
        world->indexes[channel].checks_signatures = true;
        for (unsigned i = 0; i < NOTES; i++) {
            stored_init(&world->notes[channel][i]);
            world->notes[channel][i].id = id_of(world, i % AUTHORS, i);
        }
    }
    *state = world;
    return 0;
}

static int end_world(void **state)
{
    struct world *world = *state;
    for (unsigned channel = 0; channel < CHANNELS; channel++) {
        annotation_index_release(&world->indexes[channel]);
        for (unsigned i = 0; i < NOTES; i++)
            stored_release(&world->notes[channel][i]);
    }
    free(world);
    return 0;
}

static bool is_scanned(const struct world *world, unsigned channel, unsigned number)
{
    return world->notes[channel][number].versions.length > 0 && !world->is_hidden[channel][number];
}

static enum err read_versions(void *context, struct slice name, struct slice key, struct buf *out)
{
    struct world *world = context;
    unsigned channel = slice_equal(name, slice_of_text(channel_names[1]));
    const struct stored *stored = &world->notes[channel][key.bytes[ANNOTATION_AUTHOR_BYTES]];
    buf_append_slice(out, buf_slice(&stored->versions));
    return out->length > 0 ? ERR_OK : ERR_NOT_FOUND;
}

static void set(struct annotation_query *query, const char *name, const char *value)
{
    assert_int_equal(annotation_query_set(query, slice_of_text(name), slice_of_text(value), NULL),
                     ERR_OK);
}

static void begin_query(const struct world *world, uint64_t draw, struct annotation_query *query)
{
    static const char *const sorts[] = {"time", "created", "rating"};
    static const char *const tags[] = {"rED", "green", "absent"};
    annotation_query_init(query);
    set(query, "sort", sorts[draw % 3]);
    set(query, "order", draw / 3 % 2 == 0 ? "asc" : "desc");
    set(query, "limit", draw / 6 % 2 == 0 ? "5" : "23");
    if (draw / 12 % 6 < 3)
        set(query, "tag", tags[draw / 12 % 6]);
    for (unsigned author = 0; author < AUTHORS; author++)
        if (draw / 72 % 7 >> author & 1)
            annotation_query_mute(query, id_of(world, author, 0).author);
    if (draw / 504 % 4 == 0)
        set(query, "since", "1970-01-01T00:00:00.001Z");
    query->now_ms = query->ascending ? 0 : NOW_MS;
}

static void expect_equal_json(json_t *indexed, json_t *scanned)
{
    if (!json_equal(indexed, scanned))
        fail_msg("index: %s\nscan: %s", json_dumps(indexed, 0), json_dumps(scanned, 0));
    json_decref(indexed);
    json_decref(scanned);
}

// Returns the page's cursor, which is null on the last page.
static json_t *expect_equal_page(struct world *world, const struct annotation_query *query)
{
    struct annotation_selection indexed;
    struct annotation_selection scanned;
    annotation_selection_init(&indexed, query);
    annotation_selection_init(&scanned, query);
    for (unsigned channel = 0; channel < CHANNELS; channel++) {
        assert_false(index_lookup_needs_signatures(&world->indexes[channel], query));
        assert_true(index_lookup_page(&world->indexes[channel], &indexed));
        for (unsigned i = 0; i < NOTES; i++) {
            struct scan_entry entry = stored_scan(&world->notes[channel][i]);
            if (is_scanned(world, channel, i))
                annotation_selection_offer(&scanned, slice_of_text(channel_names[channel]), &entry);
        }
    }
    assert_int_equal(annotation_selection_load(&indexed, read_versions, world), ERR_OK);
    assert_int_equal(indexed.checksum, scanned.checksum);
    json_t *page = annotation_selection_to_json(&indexed);
    json_t *cursor = json_incref(json_object_get(page, "cursor"));
    expect_equal_json(page, annotation_selection_to_json(&scanned));
    annotation_selection_release(&indexed);
    annotation_selection_release(&scanned);
    return cursor;
}

TEST_WITH(test_index_lookup__pages_equal_those_of_a_scan, setup_world, end_world)
{
    struct world *world = *state;
    for (int round = 0; round < 100; round++) {
        uint64_t draw = rng_u64(&world->rng);
        json_t *cursor = json_null();
        for (int i = 0; i < 10; i++)
            change_note(world);
        do {
            struct annotation_query query;
            begin_query(world, draw, &query);
            if (json_is_string(cursor))
                set(&query, "cursor", json_string_value(cursor));
            json_decref(cursor);
            cursor = expect_equal_page(world, &query);
            annotation_query_release(&query);
        } while (json_is_string(cursor));
    }
}

static void expect_equal_totals(struct world *world, const struct annotation_query *query)
{
    static struct annotation_entry entry;
    struct tag_counts indexed;
    struct tag_counts scanned;
    tag_counts_init(&indexed);
    tag_counts_init(&scanned);
    for (unsigned channel = 0; channel < CHANNELS; channel++) {
        struct slice name = slice_of_text(channel_names[channel]);
        struct annotation_tally tally = {0};
        struct annotation_tally indexed_tally = index_lookup_tally(&world->indexes[channel]);
        index_lookup_tags(&world->indexes[channel], query, &indexed);
        for (unsigned i = 0; i < NOTES; i++) {
            struct scan_entry note = stored_scan(&world->notes[channel][i]);
            if (!is_scanned(world, channel, i))
                continue;
            annotation_tally_add(&tally, name, &note);
            if (annotation_entry_of_scan(name, &note, &entry) == ERR_OK &&
                !annotation_query_hides(query, &entry.annotation))
                tag_counts_add_annotation(&scanned, &entry.annotation);
        }
        assert_memory_equal(&indexed_tally, &tally, sizeof tally);
    }
    expect_equal_json(tag_counts_to_json(&indexed), tag_counts_to_json(&scanned));
    tag_counts_release(&indexed);
    tag_counts_release(&scanned);
}

TEST_WITH(test_index_lookup__tags_and_totals_equal_those_of_a_scan, setup_world, end_world)
{
    struct world *world = *state;
    for (int round = 0; round < 150; round++) {
        struct annotation_query query;
        for (int i = 0; i < 5; i++)
            change_note(world);
        begin_query(world, rng_u64(&world->rng), &query);
        expect_equal_totals(world, &query);
        annotation_query_release(&query);
    }
    for (unsigned i = 0; i < NOTES; i++)
        annotation_index_remove(&world->indexes[0], &world->notes[0][i].id);
    assert_int_equal(world->indexes[0].bytes, 0);
    assert_int_equal(world->indexes[0].tags.count, 0);
}

TEST_WITH(test_index_lookup__needs_signatures_only_if_they_decide, setup_world, end_world)
{
    static struct annotation note;
    struct world *world = *state;
    struct annotation_index *index = &world->indexes[0];
    struct stored *stored = &world->notes[0][0];
    struct annotation_query query;
    const struct indexed_proof *proof;
    struct buf ids;
    index->checks_signatures = false;
    do {
        buf_clear(&stored->versions);
        draw_note(&world->rng, 0, &note);
        store_copy(world, stored, &note);
        index_note(world, 0, 0);
        proof = sorted_list_last(&index->proofs);
    } while (memcmp(proof->original.author, stored->id.author, ANNOTATION_AUTHOR_BYTES) == 0);
    annotation_query_init(&query);
    assert_false(index_lookup_needs_signatures(index, &query));
    annotation_query_mute(&query, proof->original.author);
    assert_true(index_lookup_needs_signatures(index, &query));
    annotation_query_mute(&query, stored->id.author);
    assert_false(index_lookup_needs_signatures(index, &query));
    annotation_query_release(&query);

    buf_init(&ids, ANNOTATION_VALUE_BYTES_MAX);
    annotation_index_append_moderated(index, slice_of(&proof->original, sizeof proof->original),
                                      &ids);
    assert_true(slice_equal(buf_slice(&ids), slice_of(&stored->id, sizeof stored->id)));
    buf_release(&ids);
}

TEST_WITH(test_index_lookup__a_page_fails_if_the_store_lacks_a_note, setup_world, end_world)
{
    struct world *world = *state;
    struct annotation_query query;
    struct annotation_selection selection;
    stored_say(&world->notes[1][0], 1, "lost", true);
    index_note(world, 1, 0);
    buf_clear(&world->notes[1][0].versions);
    annotation_query_init(&query);
    annotation_selection_init(&selection, &query);
    assert_true(index_lookup_page(&world->indexes[1], &selection));
    assert_int_equal(annotation_selection_load(&selection, read_versions, world), ERR_NOT_FOUND);
    annotation_selection_release(&selection);
}
