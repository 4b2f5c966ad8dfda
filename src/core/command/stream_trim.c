#include "core/command/stream_trim.h"

#include "base/hash.h"
#include "base/integer.h"

// With "~", Redis removes only whole blocks of entries, and applications rely on how many remain.
// Removing the same blocks here also means that most XADD calls write only the stream's last page.
enum {
    BLOCK_ENTRIES_MAX = 100,
    BLOCK_BYTES_MAX = 4096,
    BLOCK_HEADER_BYTES = 13,
    ENTRY_HEADER_BYTES = 4,
    DEFAULT_LIMIT = 100 * BLOCK_ENTRIES_MAX,
    // A stream that keeps more entries is trimmed by count alone, which saves reading its first
    // block in every XADD.
    MEASURED_LENGTH_MAX = 10 * BLOCK_ENTRIES_MAX
};

// --- the sizes of entries in the listpacks of Redis

struct entry_size {
    uint64_t text_bytes;  // of the fields and values, before encoding
    uint64_t field_bytes; // are left out if the block's first entry has the same fields
    uint64_t value_bytes;
    uint64_t fields_hash;
};

static uint64_t packed_integer_bytes(int64_t number)
{
    int64_t magnitude = number < 0 ? ~number : number;
    return number >= 0 && number < 1 << 7 ? 2
           : magnitude < 1 << 12          ? 3
           : magnitude < 1 << 15          ? 4
           : magnitude < 1 << 23          ? 5
           : magnitude <= INT32_MAX       ? 6
                                          : 10;
}

static uint64_t packed_word_bytes(struct slice word)
{
    int64_t number = 0;
    if (integer_read(word, &number))
        return packed_integer_bytes(number);
    return word.length + (word.length < 64 ? 2 : word.length < 126 ? 3 : 4);
}

static struct entry_size measure_entry(struct slice words)
{
    struct entry_size size = {.field_bytes = packed_integer_bytes(0)};
    for (struct cursor in = cursor_of(words); cursor_left(&in) > 0;) {
        struct slice field = cursor_counted(&in);
        struct slice value = cursor_counted(&in);
        size.text_bytes += field.length + value.length;
        size.field_bytes += packed_word_bytes(field);
        size.value_bytes += packed_word_bytes(value);
        size.fields_hash = hash64(field, size.fields_hash);
    }
    return size;
}

// Returns the number of entries in the block that starts at the position `first`, but at most one
// more than `most`.
static uint64_t measure_block(struct stream *stream, uint64_t first, uint64_t most)
{
    struct tree_cursor at;
    if (!tree_at(stream_tree(stream, STREAM_ENTRIES), first, &at))
        return most + 1;
    const struct stream_id base = stream_id_at(&at);
    const struct entry_size head = measure_entry(tree_value(&at));
    struct entry_size entry = head;
    uint64_t bytes = BLOCK_HEADER_BYTES + head.field_bytes;
    for (uint64_t count = 1;; count++) {
        struct stream_id id = stream_id_at(&at);
        bytes += ENTRY_HEADER_BYTES + packed_integer_bytes((int64_t)(id.ms - base.ms)) +
                 packed_integer_bytes((int64_t)(id.sequence - base.sequence)) + entry.value_bytes +
                 (entry.fields_hash == head.fields_hash ? 0 : entry.field_bytes);
        if (count > most || count == BLOCK_ENTRIES_MAX || bytes >= BLOCK_BYTES_MAX ||
            !tree_next(&at))
            return count;
        entry = measure_entry(tree_value(&at));
        if (bytes + entry.text_bytes >= BLOCK_BYTES_MAX)
            return count;
    }
}

static uint64_t round_to_blocks(struct stream *stream, uint64_t excess)
{
    uint64_t kept = stream_length(stream) - excess;
    uint64_t hundreds = excess - excess % BLOCK_ENTRIES_MAX;
    if (kept == 0 || kept >= MEASURED_LENGTH_MAX)
        return kept == 0 ? excess : hundreds;
    uint64_t count = excess >= MEASURED_LENGTH_MAX ? hundreds : 0;
    while (count < excess) {
        uint64_t block = measure_block(stream, count, excess - count);
        if (block > excess - count)
            break;
        count += block;
    }
    return count;
}

// --- trimming

// Removes up to `most` entries one by one, because each may be pending in a group.
static uint64_t trim_singly(struct stream *stream, const struct trim *trim, uint64_t most)
{
    struct tree *entries = stream_tree(stream, STREAM_ENTRIES);
    struct tree_cursor at;
    uint64_t removed = 0;
    for (uint64_t kept = 0; removed < most && tree_at(entries, kept, &at);) {
        struct stream_id id = stream_id_at(&at);
        if (trim->kind == TRIM_BY_ID && stream_id_compare(id, trim->id_min) >= 0)
            break;
        enum entry_use use = stream_prepare_deletion(stream, id, trim->mode);
        if (use == ENTRY_UNREAD)
            break;
        if (use == ENTRY_UNUSED)
            tree_remove_range(entries, kept, 1);
        removed += use == ENTRY_UNUSED;
        kept += use == ENTRY_PENDING;
    }
    return removed;
}

uint64_t stream_trim(struct stream *stream, const struct trim *trim)
{
    uint64_t length = stream_length(stream);
    uint64_t limit = trim->limit < 0 ? DEFAULT_LIMIT : (uint64_t)trim->limit;
    uint64_t excess = 0;
    if (trim->kind == TRIM_BY_ID)
        excess = stream_count_below(stream, trim->id_min);
    else if (trim->kind == TRIM_BY_LENGTH && length > (uint64_t)trim->length_max)
        excess = length - (uint64_t)trim->length_max;
    if (trim->is_approximate && limit > 0 && excess > limit)
        excess = limit;
    if (trim->mode == DELETION_DELREF || trim->mode == DELETION_ACKED)
        return trim_singly(stream, trim, excess);
    if (trim->is_approximate)
        excess = round_to_blocks(stream, excess);
    if (excess > 0)
        tree_remove_range(stream_tree(stream, STREAM_ENTRIES), 0, excess);
    return excess;
}
