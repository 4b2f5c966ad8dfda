#include "cli/backup/import_compare.h"

#include "base/check.h"
#include "cli/client/values.h"
#include "cli/keyfile/element_decoder.h"
#include "cli/session/key_pages.h"
#include "redis_format/hyperloglog.h"

#include <stdlib.h>
#include <time.h>

enum { INEXACT_MS = 1000 };

struct expected {
    uint64_t digest;
    uint64_t expiry_ms;
};

struct import_compare {
    struct client *client;
    struct key_report *report;
    uint64_t tolerance_ms;
    struct element_decoder input_stream;
    struct element_decoder stored_stream;
    uint64_t digest;   // of the chunks so far of the input's current key
    struct buf hashes; // of all keys of the input, each with its keyspace

    // The keys that are read with the next request.
    const char *keyspace;
    struct buf keys;
    struct expected expected[VALUES_KEYS_MAX];
    size_t count;
};

// --- digests, whose sum over a key's entries does not depend on the division into chunks

static uint64_t digest_of_stream(struct element_decoder *decoder,
                                 const struct snapshot_entry *entry)
{
    // The parts of an element that come after these are times and counters.
    static const unsigned compared_parts[ELEMENT_KINDS] = {[ELEMENT_STREAM_ENTRY] = 2,
                                                           [ELEMENT_STREAM_GROUP] = 2,
                                                           [ELEMENT_STREAM_PENDING] = 3,
                                                           [ELEMENT_STREAM_STATE] = 1};
    uint64_t sum = 0;
    element_decoder_open(decoder, entry);
    for (struct element element; element_decoder_next(decoder, &element);) {
        uint64_t hash = 0;
        for (unsigned i = 0; i < compared_parts[element.kind]; i++)
            hash = hash64(element.parts[i], hash + element.kind);
        sum += hash;
    }
    return sum;
}

// Leaves out the key's expiry time.
static uint64_t digest_of(struct element_decoder *decoder, struct snapshot_entry entry)
{
    if (entry.type == VALUE_STRING && hyperloglog_is_valid(entry.value)) {
        struct hyperloglog counter = {0};
        if (hyperloglog_merge(&counter, entry.value))
            return hash64(slice_of(counter.registers, sizeof counter.registers), 0);
    }
    entry.expiry_ms = 0;
    return entry.type == VALUE_STREAM ? digest_of_stream(decoder, &entry)
                                      : snapshot_entry_summand(&entry).low;
}

// --- the keys of the input

struct stored {
    bool exists;
    bool is_omitted;
    uint64_t digest;
    uint64_t expiry_ms;
};

static void add_stored(struct import_compare *compare, struct stored *stored, struct slice entries,
                       struct slice key)
{
    struct cursor in = cursor_of(entries);
    for (struct snapshot_entry entry; snapshot_entry_next(&in, &entry);) {
        if (!slice_equal(entry.key, key))
            continue;
        stored->exists = true;
        stored->is_omitted = entry.type == VALUES_TYPE_OMITTED;
        stored->digest += digest_of(&compare->stored_stream, entry);
        stored->expiry_ms = entry.expiry_ms;
    }
}

// A key that changes between two pages is left with a wrong digest.
static enum err read_pages(struct import_compare *compare, struct slice key, struct stored *out,
                           struct errmsg *detail)
{
    struct buf cursor;
    struct buf entries;
    enum err error;
    *out = (struct stored){0};
    buf_init(&cursor, SIZE_MAX);
    buf_init(&entries, SIZE_MAX);
    do {
        buf_clear(&entries);
        error =
            values_read_page(compare->client, compare->keyspace, key, &cursor, &entries, detail);
        add_stored(compare, out, buf_slice(&entries), key);
    } while (error == ERR_OK && cursor.length > 0);
    buf_release(&cursor);
    buf_release(&entries);
    return error == ERR_MISMATCH ? ERR_OK : error;
}

static bool is_equal(const struct import_compare *compare, struct expected expected,
                     struct stored stored)
{
    return stored.digest == expected.digest &&
           stored.expiry_ms <= expected.expiry_ms + compare->tolerance_ms &&
           expected.expiry_ms <= stored.expiry_ms + compare->tolerance_ms;
}

static enum err check_key(struct import_compare *compare, struct slice key,
                          struct expected expected, struct stored stored, struct errmsg *detail)
{
    enum err error = stored.is_omitted ? read_pages(compare, key, &stored, detail) : ERR_OK;
    bool has_expired = expected.expiry_ms != 0 && expected.expiry_ms / 1000 <= (uint64_t)time(NULL);
    if (!stored.exists && !has_expired)
        key_report_key_in(compare->report, KEY_WARNING_MISSING, compare->keyspace, key);
    else if (stored.exists && !is_equal(compare, expected, stored))
        key_report_key_in(compare->report, KEY_WARNING_DIFFERENT, compare->keyspace, key);
    return error;
}

static enum err check_queued(struct import_compare *compare, struct errmsg *detail)
{
    struct cursor unread = cursor_of(buf_slice(&compare->keys));
    struct cursor unchecked = unread;
    const struct expected *expected = compare->expected;
    enum err error = ERR_OK;
    while (error == ERR_OK && cursor_left(&unread) > 0) {
        struct buf entries;
        buf_init(&entries, SIZE_MAX);
        error = values_read(compare->client, compare->keyspace, &unread, &entries, detail);
        if (error == ERR_NOT_FOUND) { // a missing keyspace has none of the keys
            (void)cursor_bytes(&unread, cursor_left(&unread));
            error = ERR_OK;
        }
        while (error == ERR_OK && unchecked.next < unread.next) {
            struct slice key = cursor_counted(&unchecked);
            struct stored stored = {0};
            add_stored(compare, &stored, buf_slice(&entries), key);
            error = check_key(compare, key, *expected++, stored, detail);
        }
        buf_release(&entries);
    }
    buf_clear(&compare->keys);
    compare->count = 0;
    return error;
}

static uint64_t hash_of(const struct import_compare *compare, struct slice key)
{
    return hash64(key, hash64(slice_of_text(compare->keyspace), 0));
}

enum err import_compare_add(struct import_compare *compare, const char *keyspace,
                            const struct snapshot_entry *entry, struct errmsg *detail)
{
    struct chunk_header chunk = snapshot_entry_chunk(entry);
    bool is_due = keyspace != compare->keyspace || compare->count == VALUES_KEYS_MAX;
    enum err error = is_due ? check_queued(compare, detail) : ERR_OK;
    compare->keyspace = keyspace;
    compare->digest =
        (chunk.position > 0 ? compare->digest : 0) + digest_of(&compare->input_stream, *entry);
    if (error != ERR_OK || !chunk.is_last)
        return error;
    const struct expected expected = {compare->digest, entry->expiry_ms};
    uint64_t hash = hash_of(compare, entry->key);
    buf_append(&compare->hashes, &hash, sizeof hash);
    if (!key_is_valid(entry->key)) // it does not fit in a URL
        return check_key(compare, entry->key, expected, (struct stored){.is_omitted = true},
                         detail);
    buf_append_counted(&compare->keys, entry->key);
    compare->expected[compare->count++] = expected;
    return ERR_OK;
}

// --- the keys of the keyspace

static int order_hashes(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(uint64_t));
}

static bool check_listed(void *context, struct slice key)
{
    struct import_compare *compare = context;
    uint64_t hash = hash_of(compare, key);
    size_t count = compare->hashes.length / sizeof hash;
    if (count == 0 ||
        bsearch(&hash, compare->hashes.bytes, count, sizeof hash, order_hashes) == NULL)
        key_report_key_in(compare->report, KEY_WARNING_EXTRA, compare->keyspace, key);
    return true;
}

enum err import_compare_finish(struct import_compare *compare, const char *keyspace,
                               struct errmsg *detail)
{
    enum err error = check_queued(compare, detail);
    compare->keyspace = keyspace;
    if (compare->hashes.length > 0)
        qsort(compare->hashes.bytes, compare->hashes.length / sizeof(uint64_t), sizeof(uint64_t),
              order_hashes);
    if (error != ERR_OK)
        return error;
    error = key_pages_walk_unexpired(compare->client, keyspace, check_listed, compare, detail);
    return error == ERR_NOT_FOUND ? ERR_OK : error; // a missing keyspace has no keys
}

struct import_compare *import_compare_new(struct client *client, struct key_report *report,
                                          bool has_inexact_times)
{
    struct import_compare *compare = memory_new(sizeof *compare);
    *compare = (struct import_compare){
        .client = client, .report = report, .tolerance_ms = has_inexact_times ? INEXACT_MS : 0};
    element_decoder_init(&compare->input_stream);
    element_decoder_init(&compare->stored_stream);
    buf_init(&compare->hashes, SIZE_MAX);
    buf_init(&compare->keys, SIZE_MAX);
    return compare;
}

void import_compare_free(struct import_compare *compare)
{
    buf_release(&compare->hashes);
    buf_release(&compare->keys);
    element_decoder_release(&compare->input_stream);
    element_decoder_release(&compare->stored_stream);
    free(compare);
}
