#include "app/annotations/index_lookup.h"

#include "base/check.h"

// The index has no totals by time, so a listing with `since` visits each note that matches.
enum { RECENT_NOTES_MAX = 10000 };

// --- muted authors

// Returns whether the query mutes exactly one of the note's owner and the author whom its proof
// names. The signature then decides.
static bool is_disputed(const struct annotation_query *query, const struct indexed_note *note)
{
    return note->proof != NULL &&
           annotation_query_is_muted(query, note->fields.id.author) !=
               annotation_query_is_muted(query, note->proof->original.author);
}

static bool is_note_muted(const struct annotation_query *query, const struct indexed_note *note)
{
    bool is_signed = note->proof != NULL && note->proof->signature == SIGNATURE_GOOD;
    return annotation_query_is_muted(query, is_signed ? note->proof->original.author
                                                      : note->fields.id.author);
}

// A walk over the listed notes whose owner or whose alleged signer is muted.
struct mute_walk {
    const struct annotation_query *query;
    void (*visit)(struct mute_walk *walk, const struct indexed_note *note);
    // The tag that the counted notes must have, or NULL to count all notes.
    const struct indexed_tag *tag;
    uint64_t count;
    uint64_t checksum;
};

static void walk_muted_author(const struct annotation_index *index, struct slice author,
                              struct mute_walk *walk)
{
    struct sorted_cursor notes = annotation_index_seek_note(index, author);
    struct sorted_cursor proofs = annotation_index_seek_proof(index, author);
    const struct indexed_note *note;
    const struct indexed_proof *proof;
    while ((note = sorted_cursor_next(&notes)) != NULL &&
           annotation_id_begins(&note->fields.id, author))
        if (note->is_readable)
            walk->visit(walk, note);
    // A note whose owner is muted too is visited under its owner.
    while ((proof = sorted_cursor_next(&proofs)) != NULL &&
           annotation_id_begins(&proof->original, author))
        if (proof->note->is_readable && is_disputed(walk->query, proof->note))
            walk->visit(walk, proof->note);
}

static void walk_muted_authors(const struct annotation_index *index, struct mute_walk *walk)
{
    const struct annotation_query *query = walk->query;
    for (uint32_t i = 0; i < query->mute_count && !query->shows_muted; i++)
        walk_muted_author(index, slice_of(query->mutes[i], ANNOTATION_AUTHOR_BYTES), walk);
}

static void count_unchecked(struct mute_walk *walk, const struct indexed_note *note)
{
    walk->count += is_disputed(walk->query, note) && note->proof->signature == SIGNATURE_UNCHECKED;
}

bool index_lookup_needs_signatures(const struct annotation_index *index,
                                   const struct annotation_query *query)
{
    struct mute_walk walk = {.query = query, .visit = count_unchecked};
    if (index->proofs.count > 0)
        walk_muted_authors(index, &walk);
    return walk.count > 0;
}

// --- pages

static void count_muted(struct mute_walk *walk, const struct indexed_note *note)
{
    bool is_in_group = walk->tag == NULL;
    for (unsigned i = 0; i < note->tag_count && !is_in_group; i++)
        is_in_group = note->spellings[i]->tag == walk->tag;
    if (is_in_group && is_note_muted(walk->query, note)) {
        walk->count++;
        walk->checksum += note->checksum;
    }
}

// A walk over the notes of one rank, in the order of the query.
struct page_walk {
    struct annotation_selection *selection;
    const struct annotation_query *query;
    const struct sorted_list *notes;
    struct slice channel;
    uint8_t rank;
};

static struct annotation_place place_in_walk(const struct page_walk *walk,
                                             const struct indexed_note *note)
{
    return annotation_query_place_of(walk->query, &note->fields, walk->channel);
}

static struct sorted_cursor seek_in_rank(const struct page_walk *walk, uint64_t time_ms,
                                         const struct annotation_id *id)
{
    const struct annotation_sort_fields probe = {
        .id = *id, .created_ms = time_ms, .modified_ms = time_ms, .rank = walk->rank};
    return sorted_list_seek(walk->notes, &probe, annotation_index_orders[walk->query->sort]);
}

// Returns the position before the rank's first note of this time or later.
static struct sorted_cursor seek_time(const struct page_walk *walk, uint64_t time_ms)
{
    return seek_in_rank(walk, time_ms, &(struct annotation_id){.author = {0}});
}

static struct sorted_cursor seek_first_of_page(const struct page_walk *walk)
{
    const struct annotation_query *query = walk->query;
    const struct annotation_place *after = &query->after;
    uint64_t future_ms = annotation_query_future_ms(query);
    if (!annotation_query_goes_on(query) || after->rank != walk->rank ||
        (!query->ascending && after->time_ms >= future_ms))
        return seek_time(walk, query->ascending ? 0 : future_ms);
    struct sorted_cursor before = seek_in_rank(walk, after->time_ms, &after->id);
    struct sorted_cursor behind = before;
    const struct indexed_note *note = sorted_cursor_next(&behind);
    if (query->ascending || note == NULL)
        return before;
    // The cursor's note may belong to another channel. A note with the same time and ID in this one
    // can follow it.
    struct annotation_place place = place_in_walk(walk, note);
    bool is_tied = place.rank == after->rank && place.time_ms == after->time_ms &&
                   annotation_id_equal(&place.id, &after->id);
    return is_tied && annotation_sort_time_ms(&note->fields, query->sort) < future_ms ? behind
                                                                                      : before;
}

// Offers the rank's notes in the order of their times. Returns false if the page has become full
// before the time 0.
static bool offer_in_order(const struct page_walk *walk)
{
    const struct annotation_query *query = walk->query;
    struct sorted_cursor cursor = seek_first_of_page(walk);
    const struct indexed_note *note;
    while ((note = query->ascending ? sorted_cursor_next(&cursor)
                                    : sorted_cursor_previous(&cursor)) != NULL) {
        struct annotation_place place = place_in_walk(walk, note);
        if (place.rank != walk->rank)
            break;
        if (!is_note_muted(query, note) &&
            !annotation_selection_offer_place(walk->selection, &place))
            return place.time_ms == 0;
    }
    return true;
}

// These notes are listed as if their time were 0, so the index has them in another order.
static void offer_future_notes(const struct page_walk *walk)
{
    struct sorted_cursor cursor = seek_time(walk, annotation_query_future_ms(walk->query));
    for (const struct indexed_note *note; (note = sorted_cursor_next(&cursor)) != NULL;) {
        struct annotation_place place = place_in_walk(walk, note);
        if (place.rank != walk->rank)
            break;
        if (!is_note_muted(walk->query, note))
            (void)annotation_selection_offer_place(walk->selection, &place);
    }
}

static void offer_ranks(struct page_walk *walk)
{
    const struct annotation_query *query = walk->query;
    unsigned top = query->sort == ANNOTATION_SORT_RATING ? ANNOTATION_RATING_MAX + 1 : 0;
    for (unsigned i = 0; i <= top; i++) {
        walk->rank = (uint8_t)(query->ascending ? i : top - i);
        bool precedes_cursor =
            query->ascending ? walk->rank < query->after.rank : walk->rank > query->after.rank;
        if (annotation_query_goes_on(query) && precedes_cursor)
            continue;
        if (!offer_in_order(walk))
            return;
        offer_future_notes(walk);
    }
}

static bool offer_recent_notes(const struct sorted_list *by_time, struct slice channel,
                               struct annotation_selection *selection)
{
    const struct annotation_query *query = selection->query;
    const struct annotation_sort_fields last = {.modified_ms = UINT64_MAX};
    struct sorted_cursor cursor =
        sorted_list_seek(by_time, &last, annotation_index_orders[ANNOTATION_SORT_TIME]);
    for (unsigned count = 0; count <= RECENT_NOTES_MAX; count++) {
        const struct indexed_note *note = sorted_cursor_previous(&cursor);
        if (note == NULL || note->fields.modified_ms <= query->since_ms)
            return true;
        if (is_note_muted(query, note)) {
            selection->muted++;
            continue;
        }
        struct annotation_place place = annotation_query_place_of(query, &note->fields, channel);
        selection->total++;
        selection->checksum += note->checksum;
        (void)annotation_selection_offer_place(selection, &place);
    }
    return false;
}

bool index_lookup_page(const struct annotation_index *index, struct annotation_selection *selection)
{
    const struct annotation_query *query = selection->query;
    const struct note_group *group = &index->all;
    struct mute_walk muted = {.query = query, .visit = count_muted};
    CHECK(annotation_query_is_indexed(query));
    selection->unreadable += index->unreadable;
    if (query->tag_length > 0) {
        muted.tag = annotation_index_find_tag(index, slice_of(query->tag, query->tag_length));
        if (muted.tag == NULL)
            return true;
        group = &muted.tag->notes;
    }
    if (annotation_query_has_since(query))
        return offer_recent_notes(&group->orders[ANNOTATION_SORT_TIME],
                                  slice_of_text(index->channel), selection);
    walk_muted_authors(index, &muted);
    selection->total += group->orders[query->sort].count - muted.count;
    selection->checksum += group->checksum - muted.checksum;
    selection->muted += muted.count;
    offer_ranks(&(struct page_walk){.selection = selection,
                                    .query = query,
                                    .notes = &group->orders[query->sort],
                                    .channel = slice_of_text(index->channel)});
    return true;
}

// --- tags and totals

static void mark_muted_spellings(struct mute_walk *walk, const struct indexed_note *note)
{
    bool is_muted = is_note_muted(walk->query, note);
    for (unsigned i = 0; i < note->tag_count; i++)
        note->spellings[i]->muted_notes += is_muted;
}

static void unmark_spellings(struct mute_walk *walk, const struct indexed_note *note)
{
    (void)walk;
    for (unsigned i = 0; i < note->tag_count; i++)
        note->spellings[i]->muted_notes = 0;
}

void index_lookup_tags(const struct annotation_index *index, const struct annotation_query *query,
                       struct tag_counts *counts)
{
    struct sorted_cursor cursor = sorted_list_start(&index->spellings_by_frequency);
    const struct indexed_spelling *spelling;
    size_t counted = 0;
    walk_muted_authors(index, &(struct mute_walk){.query = query, .visit = mark_muted_spellings});
    while (counted < TAG_COUNTS_MAX && (spelling = sorted_cursor_next(&cursor)) != NULL) {
        if (spelling->notes == spelling->muted_notes)
            continue;
        tag_counts_add(counts, spelling->tag->key, spelling->text,
                       spelling->notes - spelling->muted_notes);
        counted++;
    }
    walk_muted_authors(index, &(struct mute_walk){.query = query, .visit = unmark_spellings});
}

struct annotation_tally index_lookup_tally(const struct annotation_index *index)
{
    const struct sorted_list *by_time = &index->all.orders[ANNOTATION_SORT_TIME];
    const struct indexed_note *newest = sorted_list_last(by_time);
    return (struct annotation_tally){.annotations = by_time->count,
                                     .conflicts = index->conflicts,
                                     .modified_ms = newest != NULL ? newest->fields.modified_ms : 0,
                                     .unreadable = index->unreadable};
}
