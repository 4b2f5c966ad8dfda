// The encodings of a REQUEST_RANGE, which lists keys in sorted order. The request's value is a
// query, and the reply's value is a page. A page covers all slots that the answering node serves,
// from the query's position `from` up to the page's position `next`.
#ifndef BRUSIO_CORE_STRONG_LISTING_RANGE_PAGE_H
#define BRUSIO_CORE_STRONG_LISTING_RANGE_PAGE_H

#include "core/strong/storage/key_position.h"
#include "model/request.h"
#include "wire/slot_set.h"

// A page takes no further entry once its entries have this size.
#define RANGE_PAGE_FULL_BYTES (1u << 20)
#define RANGE_PAGE_BYTES_MAX (2 * RANGE_PAGE_FULL_BYTES + VALUE_BYTES_MAX)
#define RANGE_QUERY_BYTES_MAX (5 * KEY_POSITION_BYTES_MAX)

// The parameters of a sorted key listing. The `prefix` of the enclosing request also restricts the
// keys. All slices are borrowed, and all except `from` have at most KEY_BYTES_MAX bytes.
struct range_query {
    struct slice start; // the lowest key to list
    struct slice end;   // only lower keys are listed; empty for no bound
    // If a key contains the delimiter after its first `delimiter_offset` bytes, the listing has one
    // entry for the *common prefix* that ends with the delimiter, instead of one for each key with
    // that prefix. Only the first KEY_SORTED_BYTES bytes of a key are searched. May be empty.
    struct slice delimiter;
    size_t delimiter_offset;
    struct slice from; // the position at which the listing continues
    uint32_t limit;    // 1 to LIST_LIMIT_MAX entries
    bool with_values;
};

struct range_entry {
    struct slice position; // the key's sort position (key_position.h), or the common prefix
    bool is_prefix;        // the entry stands for all keys with a prefix; later fields are zero
    struct slice key;
    struct stamp stamp;
    uint8_t type;
    uint64_t value_bytes;
    uint64_t expiry_ms;
    struct slice value; // empty unless the query asks for values and the key is a string
};

struct range_page {
    struct slice entries; // the encoded entries, in sorted order
    struct key_position next;
    struct slot_set missing; // the slots that the page does not cover
};

void range_query_encode(struct buf *out, const struct range_query *query);
// Decodes a listing query. Returns false if it is malformed. `out` points into `bytes`.
bool range_query_decode(struct slice bytes, struct range_query *out);

void range_entry_append(struct buf *out, const struct range_entry *entry);
// Decodes the next entry of a listing. Returns false at the end, or with `in->failed` set if the
// bytes are malformed. `out` points into the input.
bool range_entry_next(struct cursor *in, struct range_entry *out);

void range_page_encode(struct buf *out, const struct range_page *page);
// Decodes a page of a listing. Returns false if the page or one of its entries is malformed. `out`
// points into `bytes`.
bool range_page_decode(struct slice bytes, struct range_page *out);

#endif
