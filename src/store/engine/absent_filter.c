#include "store/engine/absent_filter.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/limit.h"
#include "base/prefetch.h"
#include <stdlib.h>

enum {
    PREFIX_BYTES = 6, // the keyspace, kind and slot of a record
    RANGE_SLOTS = 1 << 14,
    STEP_PAIRS = 128,
    FIRST_STEP_MISSES = 2,
    STEP_MISSES = 8,   // these cost about as much as a step
    KEYS_PER_WORD = 8, // of a full filter, which has about 3 % of false positives
    INLINE_WORDS = 4,
    REFUSALS_MAX = 1 << 22
};

enum phase { COUNTING, ADDING, FINISHED };

// A zeroed struct is about to count the slot's records.
struct slot_filter {
    uint8_t phase;
    uint8_t misses; // since the last step
    uint16_t next_length;
    uint32_t word_count;
    size_t keys;     // that were counted, or added
    uint8_t *next;   // the key at which the pass continues; owned; NULL at its start
    uint64_t *words; // `inline_words`, or owned
    uint64_t inline_words[INLINE_WORDS];
};

static uint64_t prefix_of(struct slice key)
{
    uint64_t prefix = 0;
    for (size_t i = 0; i < PREFIX_BYTES; i++)
        prefix = prefix << 8 | key.bytes[i];
    return prefix;
}

static struct slot_filter *find(const struct absent_filter *filter, struct slice key)
{
    if (filter->range_count == 0 || key.length < PREFIX_BYTES)
        return NULL;
    uint64_t prefix = prefix_of(key);
    for (unsigned i = 0; i < filter->range_count; i++)
        if (filter->range_ids[i] == prefix / RANGE_SLOTS)
            return &filter->ranges[i][prefix % RANGE_SLOTS];
    return NULL;
}

static void set_next(struct absent_filter *filter, struct slot_filter *slot, struct slice key)
{
    free(slot->next);
    filter->bytes += key.length - slot->next_length;
    slot->next = key.length > 0 ? memory_copy(key.bytes, key.length) : NULL;
    slot->next_length = (uint16_t)key.length;
}

static void drop(struct absent_filter *filter, struct slot_filter *slot)
{
    if (slot->word_count > INLINE_WORDS) {
        filter->bytes -= slot->word_count * sizeof *slot->words;
        free(slot->words);
    }
    set_next(filter, slot, slice_of(NULL, 0));
    *slot = (struct slot_filter){.phase = COUNTING};
}

void absent_filter_clear(struct absent_filter *filter)
{
    for (unsigned i = 0; i < filter->range_count; i++) {
        struct slot_filter *range = filter->ranges[i];
        for (struct slot_filter *slot = range; slot < range + RANGE_SLOTS; slot++)
            if (slot->next != NULL || slot->word_count > INLINE_WORDS)
                drop(filter, slot);
        free(range);
    }
    *filter = (struct absent_filter){.seed = filter->seed, .bytes_max = filter->bytes_max};
}

// --- lookups and puts

static uint64_t *word_of(const struct slot_filter *slot, uint64_t hash)
{
    return &slot->words[(hash >> 32) * slot->word_count >> 32];
}

static uint64_t bits_of(uint64_t hash)
{
    const uint64_t one = 1;
    return one << (hash & 63) | one << (hash >> 6 & 63) | one << (hash >> 12 & 63) |
           one << (hash >> 18 & 63);
}

static void set_bits(struct slot_filter *slot, uint64_t hash)
{
    slot->keys += (~*word_of(slot, hash) & bits_of(hash)) != 0;
    *word_of(slot, hash) |= bits_of(hash);
}

void absent_filter_prefetch(const struct absent_filter *filter, struct slice key)
{
    const struct slot_filter *slot = find(filter, key);
    if (slot == NULL)
        return;
    // The struct may span two cache lines.
    prefetch_line(slot);
    prefetch_line(&slot->inline_words[INLINE_WORDS - 1]);
}

bool absent_filter_lacks(const struct absent_filter *filter, struct slice key, uint64_t hash)
{
    const struct slot_filter *slot = find(filter, key);
    return slot != NULL && slot->phase == FINISHED && (~*word_of(slot, hash) & bits_of(hash)) != 0;
}

void absent_filter_add(struct absent_filter *filter, struct slice key, uint64_t hash)
{
    struct slot_filter *slot = find(filter, key);
    if (slot == NULL || slot->phase == COUNTING)
        return;
    set_bits(slot, hash);
    if (slot->keys > (size_t)slot->word_count * KEYS_PER_WORD)
        drop(filter, slot);
}

// --- building

// A new filter is half full.
static size_t words_for(size_t keys)
{
    return keys < INLINE_WORDS * KEYS_PER_WORD / 2 ? INLINE_WORDS : 2 * keys / KEYS_PER_WORD + 1;
}

bool absent_filter_on_miss(struct absent_filter *filter, struct slice key)
{
    struct slot_filter *slot = find(filter, key);
    if (key.length < PREFIX_BYTES || (slot != NULL && slot->phase == FINISHED))
        return false;
    size_t needed = slot == NULL ? RANGE_SLOTS * sizeof *slot : STORE_KEY_BYTES_MAX;
    if (slot != NULL && slot->phase == COUNTING)
        needed += words_for(slot->keys + STEP_PAIRS) * sizeof *slot->words;
    if (filter->bytes + needed > filter->bytes_max ||
        (slot == NULL && filter->range_count == ABSENT_FILTER_RANGES_MAX)) {
        // The slots that have the memory may no longer need it.
        if (++filter->refusals > REFUSALS_MAX + filter->bytes)
            absent_filter_clear(filter);
        return false;
    }
    if (slot == NULL) {
        filter->bytes += needed;
        filter->range_ids[filter->range_count] = prefix_of(key) / RANGE_SLOTS;
        filter->ranges[filter->range_count++] = memory_zeroed(RANGE_SLOTS, sizeof *slot);
        return false;
    }
    if (++slot->misses < (slot->next == NULL ? FIRST_STEP_MISSES : STEP_MISSES))
        return false;
    slot->misses = 0;
    return true;
}

struct step {
    uint64_t seed;
    size_t visits;
    size_t count;
    uint64_t hashes[STEP_PAIRS];
    struct slice next; // empty if the step has reached the end of the slot
    uint8_t next_bytes[STORE_KEY_BYTES_MAX];
};

static bool count_visit(void *context, struct slice key)
{
    struct step *step = context;
    uint8_t *at = step->next_bytes;
    if (LIMIT_REACHED(FILTER_STEP_PAIRS, step->visits++, STEP_PAIRS))
        step->next = slice_copy_to(&at, key);
    return step->next.length == 0;
}

static bool collect(void *context, struct slice key, struct slice value)
{
    struct step *step = context;
    (void)value;
    if (!count_visit(step, key))
        return false;
    step->hashes[step->count++] = hash64(key, step->seed);
    return true;
}

static size_t no_bytes(struct slice key)
{
    (void)key;
    return 0;
}

static enum err absent_filter_scan(const struct slot_filter *slot, struct slice key,
                                   const struct store *store, bool avoids_disk, struct step *step)
{
    uint8_t first[PREFIX_BYTES];
    uint8_t end[PREFIX_BYTES];
    size_t end_length = PREFIX_BYTES;
    memcpy(first, key.bytes, PREFIX_BYTES);
    memcpy(end, first, PREFIX_BYTES);
    while (end_length > 0 && ++end[end_length - 1] == 0)
        end_length--;
    const struct store_mode mode = {
        .limit = no_bytes, .skipped = count_visit, .avoids_disk = avoids_disk};
    return store->ops->scan(store->self, STORE_RECORDS,
                            slot->next != NULL ? slice_of(slot->next, slot->next_length)
                                               : slice_of(first, PREFIX_BYTES),
                            slice_of(end, end_length), collect, step, &mode);
}

static void begin_adding(struct absent_filter *filter, struct slot_filter *slot)
{
    slot->word_count = (uint32_t)words_for(slot->keys);
    slot->words = slot->inline_words;
    if (slot->word_count > INLINE_WORDS) {
        slot->words = memory_zeroed(slot->word_count, sizeof *slot->words);
        filter->bytes += slot->word_count * sizeof *slot->words;
    }
    slot->keys = 0;
    slot->phase = ADDING;
}

void absent_filter_step(struct absent_filter *filter, struct slice key, const struct store *store,
                        bool avoids_disk)
{
    struct slot_filter *slot = find(filter, key);
    struct step step = {.seed = filter->seed};
    CHECK(slot != NULL && slot->phase != FINISHED);
    bool is_first = slot->next == NULL;
    if (absent_filter_scan(slot, key, store, avoids_disk, &step) != ERR_OK)
        return;
    set_next(filter, slot, step.next);
    if (slot->phase == COUNTING) {
        slot->keys += step.count;
        if (slot->next != NULL)
            return;
        begin_adding(filter, slot);
        // A slot that fits into one step needs no second pass.
        if (!is_first)
            return;
    }
    for (size_t i = 0; i < step.count; i++)
        set_bits(slot, step.hashes[i]);
    if (slot->next == NULL)
        slot->phase = FINISHED;
}
