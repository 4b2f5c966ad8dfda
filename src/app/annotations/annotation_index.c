#include "app/annotations/annotation_index.h"

#include "app/annotations/annotation_proof.h"
#include "app/annotations/annotation_selection.h"
#include "base/check.h"

#include <stdlib.h>

// For the estimate of the memory in use.
enum {
    ALLOCATION_OVERHEAD_BYTES = 16,
    LIST_ENTRY_BYTES = 10,
    GROUP_ENTRY_BYTES = ANNOTATION_SORT_COUNT * LIST_ENTRY_BYTES,
    GROUP_OVERHEAD_BYTES = ANNOTATION_SORT_COUNT * 4 * ALLOCATION_OVERHEAD_BYTES
};

_Static_assert(sizeof(struct annotation_id) == ANNOTATION_KEY_BYTES, "an ID equals its key");

// --- orders

static int compare_numbers(uint64_t a, uint64_t b)
{
    return (a > b) - (a < b);
}

static int order_by_id(const void *left, const void *right)
{
    const struct annotation_sort_fields *a = left;
    const struct annotation_sort_fields *b = right;
    return memcmp(&a->id, &b->id, sizeof a->id);
}

static int order_by_time(const void *left, const void *right)
{
    const struct annotation_sort_fields *a = left;
    const struct annotation_sort_fields *b = right;
    int order = compare_numbers(a->modified_ms, b->modified_ms);
    return order != 0 ? order : order_by_id(a, b);
}

static int order_by_creation(const void *left, const void *right)
{
    const struct annotation_sort_fields *a = left;
    const struct annotation_sort_fields *b = right;
    int order = compare_numbers(a->created_ms, b->created_ms);
    return order != 0 ? order : order_by_id(a, b);
}

static int order_by_rating(const void *left, const void *right)
{
    const struct annotation_sort_fields *a = left;
    const struct annotation_sort_fields *b = right;
    return a->rank != b->rank ? compare_numbers(a->rank, b->rank) : order_by_time(a, b);
}

sorted_compare *const annotation_index_orders[ANNOTATION_SORT_COUNT] = {
    [ANNOTATION_SORT_TIME] = order_by_time,
    [ANNOTATION_SORT_CREATED] = order_by_creation,
    [ANNOTATION_SORT_RATING] = order_by_rating};

static int order_proofs(const void *left, const void *right)
{
    const struct indexed_proof *a = left;
    const struct indexed_proof *b = right;
    int order = memcmp(&a->original, &b->original, sizeof a->original);
    return order != 0 ? order : memcmp(&a->copy, &b->copy, sizeof a->copy);
}

static int order_tags(const void *left, const void *right)
{
    const struct indexed_tag *a = left;
    const struct indexed_tag *b = right;
    return strcmp(a->key, b->key);
}

static int order_spellings(const void *left, const void *right)
{
    const struct indexed_spelling *a = left;
    const struct indexed_spelling *b = right;
    return slice_compare(a->text, b->text);
}

// The most frequent spelling comes first.
static int order_by_frequency(const void *left, const void *right)
{
    const struct indexed_spelling *a = left;
    const struct indexed_spelling *b = right;
    return a->notes != b->notes ? compare_numbers(b->notes, a->notes) : order_spellings(a, b);
}

// --- groups

static void add_to_group(struct note_group *group, struct indexed_note *note)
{
    for (enum annotation_sort sort = 0; sort < ANNOTATION_SORT_COUNT; sort++)
        sorted_list_add(&group->orders[sort], note, annotation_index_orders[sort]);
    group->checksum += note->checksum;
}

static void remove_from_group(struct note_group *group, const struct indexed_note *note)
{
    for (enum annotation_sort sort = 0; sort < ANNOTATION_SORT_COUNT; sort++)
        sorted_list_remove(&group->orders[sort], note, annotation_index_orders[sort]);
    group->checksum -= note->checksum;
}

static void release_group(struct note_group *group)
{
    for (enum annotation_sort sort = 0; sort < ANNOTATION_SORT_COUNT; sort++)
        sorted_list_release(&group->orders[sort]);
}

// --- tags

static size_t indexed_tag_bytes(const struct indexed_tag *tag)
{
    return sizeof *tag + strlen(tag->key) + ALLOCATION_OVERHEAD_BYTES + LIST_ENTRY_BYTES +
           GROUP_OVERHEAD_BYTES;
}

static size_t spelling_bytes(const struct indexed_spelling *spelling)
{
    return sizeof *spelling + spelling->text.length + ALLOCATION_OVERHEAD_BYTES +
           2 * LIST_ENTRY_BYTES;
}

static struct indexed_tag *tag_with_key(const struct annotation_index *index, const char *key)
{
    return sorted_list_find(&index->tags, &(struct indexed_tag){.key = key}, order_tags);
}

const struct indexed_tag *annotation_index_find_tag(const struct annotation_index *index,
                                                    struct slice tag)
{
    struct annotation_tag_key key = annotation_tag_key_of(tag);
    return tag_with_key(index, key.text);
}

static struct indexed_tag *ensure_tag(struct annotation_index *index, const char *key)
{
    struct indexed_tag *tag = tag_with_key(index, key);
    if (tag != NULL)
        return tag;
    size_t key_bytes = strlen(key) + 1;
    tag = memory_zeroed(1, sizeof *tag + key_bytes);
    tag->key = memcpy(tag + 1, key, key_bytes);
    sorted_list_add(&index->tags, tag, order_tags);
    index->bytes += indexed_tag_bytes(tag);
    return tag;
}

// Counts one more note with this spelling of the tag `key`.
static struct indexed_spelling *use_spelling(struct annotation_index *index, const char *key,
                                             struct slice text)
{
    struct indexed_spelling *spelling = sorted_list_find(
        &index->spellings, &(struct indexed_spelling){.text = text}, order_spellings);
    if (spelling == NULL) {
        spelling = memory_zeroed(1, sizeof *spelling + text.length);
        spelling->text = slice_of(memcpy(spelling + 1, text.bytes, text.length), text.length);
        spelling->tag = ensure_tag(index, key);
        sorted_list_add(&index->spellings, spelling, order_spellings);
        index->bytes += spelling_bytes(spelling);
    } else {
        sorted_list_remove(&index->spellings_by_frequency, spelling, order_by_frequency);
    }
    spelling->notes++;
    sorted_list_add(&index->spellings_by_frequency, spelling, order_by_frequency);
    return spelling;
}

static void remove_from_tag(struct annotation_index *index, const struct indexed_note *note,
                            struct indexed_spelling *spelling)
{
    struct indexed_tag *tag = spelling->tag;
    remove_from_group(&tag->notes, note);
    sorted_list_remove(&index->spellings_by_frequency, spelling, order_by_frequency);
    if (--spelling->notes > 0) {
        sorted_list_add(&index->spellings_by_frequency, spelling, order_by_frequency);
        return;
    }
    sorted_list_remove(&index->spellings, spelling, order_spellings);
    index->bytes -= spelling_bytes(spelling);
    free(spelling);
    if (tag->notes.orders[ANNOTATION_SORT_TIME].count > 0)
        return;
    sorted_list_remove(&index->tags, tag, order_tags);
    index->bytes -= indexed_tag_bytes(tag);
    free(tag);
}

// --- notes

static size_t indexed_note_bytes(const struct indexed_note *note)
{
    size_t proof_bytes = sizeof *note->proof + ALLOCATION_OVERHEAD_BYTES + LIST_ENTRY_BYTES;
    return sizeof *note + ALLOCATION_OVERHEAD_BYTES + LIST_ENTRY_BYTES + GROUP_ENTRY_BYTES +
           note->tag_count * (sizeof(struct indexed_spelling *) + GROUP_ENTRY_BYTES) +
           (note->proof != NULL ? proof_bytes : 0);
}

static void free_indexed_note(struct indexed_note *note)
{
    free(note->proof);
    free(note);
}

void annotation_index_remove(struct annotation_index *index, const struct annotation_id *id)
{
    struct indexed_note *note =
        sorted_list_find(&index->notes, &(struct annotation_sort_fields){.id = *id}, order_by_id);
    if (note == NULL)
        return;
    if (note->is_visible && note->is_readable)
        remove_from_group(&index->all, note);
    for (unsigned i = 0; i < note->tag_count; i++)
        remove_from_tag(index, note, note->spellings[i]);
    if (note->proof != NULL)
        sorted_list_remove(&index->proofs, note->proof, order_proofs);
    if (note->is_unsettled)
        sorted_list_remove(&index->unsettled, note, order_by_id);
    sorted_list_remove(&index->notes, note, order_by_id);
    index->unreadable -= note->is_visible && !note->is_readable;
    index->conflicts -= note->is_in_conflict;
    index->bytes -= indexed_note_bytes(note);
    free_indexed_note(note);
}

static struct indexed_note *add_listed_note(struct annotation_index *index,
                                            const struct annotation_entry *entry)
{
    struct annotation_tags tags;
    annotation_distinct_tags(&entry->annotation, &tags);
    struct indexed_note *note =
        memory_zeroed(1, sizeof *note + tags.count * sizeof(struct indexed_spelling *));
    note->fields = annotation_sort_fields_of(&entry->annotation);
    note->checksum = annotation_selection_checksum_of(entry);
    note->is_readable = true;
    note->is_in_conflict = annotation_entry_is_in_conflict(entry);
    note->tag_count = (uint8_t)tags.count;
    add_to_group(&index->all, note);
    for (unsigned i = 0; i < tags.count; i++) {
        note->spellings[i] = use_spelling(index, tags.keys[i].text, tags.spellings[i]);
        add_to_group(&note->spellings[i]->tag->notes, note);
    }
    index->conflicts += note->is_in_conflict;
    return note;
}

static void add_proof(struct annotation_index *index, struct indexed_note *note, struct slice bytes)
{
    struct annotation_proof proof;
    if (bytes.length == 0 || annotation_proof_read(bytes, &proof) != ERR_OK)
        return;
    note->proof = memory_new(sizeof *note->proof);
    *note->proof =
        (struct indexed_proof){.original = proof.id, .copy = note->fields.id, .note = note};
    bool has_other_signer =
        memcmp(proof.id.author, note->fields.id.author, sizeof proof.id.author) != 0;
    if (index->checks_signatures && has_other_signer)
        note->proof->signature = annotation_proof_is_good(bytes) ? SIGNATURE_GOOD : SIGNATURE_BAD;
    sorted_list_add(&index->proofs, note->proof, order_proofs);
}

static bool has_expiring_version(struct slice versions)
{
    struct version_entry version;
    for (struct cursor in = cursor_of(versions); version_entry_next(&in, &version);)
        if (version.expiry_ms != 0)
            return true;
    return false;
}

void annotation_index_put(struct annotation_index *index, const struct scan_entry *scanned,
                          enum note_visibility visibility)
{
    struct annotation_entry entry;
    struct annotation_id id;
    struct version_entry winner;
    struct cursor versions = cursor_of(scanned->versions);
    struct indexed_note *note;
    CHECK(scanned->key.length == sizeof id && version_entry_next(&versions, &winner));
    memcpy(&id, scanned->key.bytes, sizeof id);
    annotation_index_remove(index, &id);
    if (visibility == NOTE_VISIBLE &&
        annotation_entry_of_scan(slice_of_text(index->channel), scanned, &entry) == ERR_OK) {
        note = add_listed_note(index, &entry);
    } else {
        note = memory_zeroed(1, sizeof *note);
        note->fields.id = id;
        index->unreadable += visibility == NOTE_VISIBLE;
    }
    note->is_visible = visibility == NOTE_VISIBLE;
    note->is_unsettled =
        visibility == NOTE_HIDDEN_WHILE_TENTATIVE || has_expiring_version(scanned->versions);
    if (note->is_unsettled)
        sorted_list_add(&index->unsettled, note, order_by_id);
    add_proof(index, note, annotation_value_proof(winner.value));
    sorted_list_add(&index->notes, note, order_by_id);
    index->bytes += indexed_note_bytes(note);
}

// --- finding notes

static struct annotation_id first_id_with(struct slice prefix)
{
    struct annotation_id id = {.author = {0}};
    CHECK(prefix.length > 0 && prefix.length <= sizeof id);
    memcpy(&id, prefix.bytes, prefix.length);
    return id;
}

struct sorted_cursor annotation_index_seek_note(const struct annotation_index *index,
                                                struct slice prefix)
{
    const struct annotation_sort_fields probe = {.id = first_id_with(prefix)};
    return sorted_list_seek(&index->notes, &probe, order_by_id);
}

struct sorted_cursor annotation_index_seek_proof(const struct annotation_index *index,
                                                 struct slice prefix)
{
    const struct indexed_proof probe = {.original = first_id_with(prefix)};
    return sorted_list_seek(&index->proofs, &probe, order_proofs);
}

void annotation_index_append_moderated(const struct annotation_index *index, struct slice subject,
                                       struct buf *ids)
{
    struct sorted_cursor notes = annotation_index_seek_note(index, subject);
    struct sorted_cursor proofs = annotation_index_seek_proof(index, subject);
    const struct indexed_note *note;
    const struct indexed_proof *proof;
    while (!ids->overflown && (note = sorted_cursor_next(&notes)) != NULL &&
           annotation_id_begins(&note->fields.id, subject))
        buf_append(ids, &note->fields.id, sizeof note->fields.id);
    while (!ids->overflown && (proof = sorted_cursor_next(&proofs)) != NULL &&
           annotation_id_begins(&proof->original, subject))
        buf_append(ids, &proof->copy, sizeof proof->copy);
}

void annotation_index_append_unsettled(const struct annotation_index *index, struct buf *ids)
{
    struct sorted_cursor notes = sorted_list_start(&index->unsettled);
    const struct indexed_note *note;
    while (!ids->overflown && (note = sorted_cursor_next(&notes)) != NULL)
        buf_append(ids, &note->fields.id, sizeof note->fields.id);
}

// --- the index

void annotation_index_init(struct annotation_index *index, struct slice channel)
{
    *index = (struct annotation_index){.bytes = 0};
    CHECK(channel.length > 0 && channel.length < sizeof index->channel);
    memcpy(index->channel, channel.bytes, channel.length);
}

void annotation_index_release(struct annotation_index *index)
{
    struct sorted_cursor notes = sorted_list_start(&index->notes);
    struct sorted_cursor tags = sorted_list_start(&index->tags);
    struct sorted_cursor spellings = sorted_list_start(&index->spellings);
    for (struct indexed_note *note; (note = sorted_cursor_next(&notes)) != NULL;)
        free_indexed_note(note);
    for (struct indexed_tag *tag; (tag = sorted_cursor_next(&tags)) != NULL;) {
        release_group(&tag->notes);
        free(tag);
    }
    for (struct indexed_spelling *spelling; (spelling = sorted_cursor_next(&spellings)) != NULL;)
        free(spelling);
    release_group(&index->all);
    sorted_list_release(&index->notes);
    sorted_list_release(&index->unsettled);
    sorted_list_release(&index->proofs);
    sorted_list_release(&index->tags);
    sorted_list_release(&index->spellings);
    sorted_list_release(&index->spellings_by_frequency);
    *index = (struct annotation_index){.bytes = 0};
}
