#include "core/txn/paged_string.h"

#include "base/check.h"
#include "base/limit.h"
#include "base/zeros.h"

// A string of up to this many pages is cheaper to rewrite than to read page by page.
enum { WHOLE_PAGES_MAX = 4 };
// Up to this many pages, copying a string whose bytes stay the same costs little more than a write.
enum { COPIED_PAGES_MAX = 16 };
// Every memory account lets a transaction write one record of the greatest size. With their names,
// more pages could exceed that.
enum { CONVERTED_PAGES_MAX = 2000 };
// A read announces this many pages at a time, so that a miss fetches them together.
enum { EXPECTED_PAGES_MAX = 256 };

static size_t smaller(size_t a, size_t b)
{
    return a < b ? a : b;
}

// Tests that use tiny pages for collections get tiny pages for strings too.
static size_t new_page_bytes(const struct txn *txn)
{
    size_t usual = txn->page_entries_max != 0 ? txn->page_entries_max : PAGED_STRING_PAGE_BYTES;
    return LIMIT(STRING_PAGE_BYTES, usual);
}

bool paged_string_is_wanted(const struct txn *txn, size_t length)
{
    return length > WHOLE_PAGES_MAX * new_page_bytes(txn);
}

// With the tiny pages of tests, no length meets both conditions.
bool paged_string_is_worth_converting(const struct txn *txn, size_t length)
{
    return length > COPIED_PAGES_MAX * (size_t)LIMIT(STRING_PAGE_BYTES, PAGED_STRING_PAGE_BYTES) &&
           length <= CONVERTED_PAGES_MAX * new_page_bytes(txn);
}

bool paged_string_is_sparse(const struct txn *txn, struct slice bytes)
{
    size_t page_bytes = new_page_bytes(txn);
    size_t stored = 0;
    for (size_t offset = 0; offset < bytes.length; offset += page_bytes) {
        size_t length = smaller(page_bytes, bytes.length - offset);
        stored += zeros_trim(slice_of(bytes.bytes + offset, length)).length;
    }
    return paged_string_is_wanted(txn, bytes.length) && stored < bytes.length - bytes.length / 4;
}

bool paged_string_is_long(struct slice key, uint64_t length)
{
    enum { LENGTH_BYTES_MAX = 3 }; // of the varint in front of a long key
    return length + (key_is_valid(key) ? 0 : LENGTH_BYTES_MAX + key.length) > VALUE_BYTES_MAX;
}

void paged_string_create(struct txn *txn, uint16_t slot, struct paged_string *out)
{
    *out = (struct paged_string){.page_bytes = new_page_bytes(txn)};
    extent_create(txn, slot, &out->extent);
}

// Returns the `end` of the string's extent, which must be even.
static uint64_t extent_end(const struct paged_string *string)
{
    uint64_t pages = (string->length + string->page_bytes - 1) / string->page_bytes;
    return EXTENT_NUMBER_FIRST + pages + pages % 2;
}

void paged_string_encode(struct buf *out, const struct paged_string *string)
{
    extent_encode(out, &string->extent);
    buf_append_varint(out, string->length);
    buf_append_varint(out, string->page_bytes);
}

bool paged_string_decode(struct slice head, struct paged_string *out)
{
    struct cursor in = cursor_of(head);
    out->extent = extent_decode(&in);
    out->length = (size_t)cursor_varint_max(&in, STRING_BYTES_MAX);
    out->page_bytes = (size_t)cursor_varint_max(&in, PAGED_STRING_PAGE_BYTES);
    return cursor_finish(&in) == ERR_OK && out->page_bytes > 0 &&
           out->extent.end == extent_end(out);
}

size_t paged_string_listed_bytes(uint8_t type, struct slice value)
{
    struct paged_string string;
    return type == VALUE_PAGED_STRING && paged_string_decode(value, &string) ? string.length
                                                                             : value.length;
}

// Returns the store key of the page that holds the byte at `offset`.
static struct slice page_name(struct store_key *out, uint32_t keyspace,
                              const struct paged_string *string, size_t offset)
{
    extent_page_name(out, keyspace, &string->extent,
                     EXTENT_NUMBER_FIRST + offset / string->page_bytes);
    return store_key_slice(out);
}

// Copies `length` bytes of a page from `start` on, including the zeros that follow the page.
static void copy_padded(struct slice page, size_t start, size_t length, uint8_t *out)
{
    size_t stored = start < page.length ? smaller(page.length - start, length) : 0;
    if (stored > 0)
        memcpy(out, page.bytes + start, stored);
    memset(out + stored, 0, length - stored);
}

enum err paged_string_copy(const struct paged_string *string, const struct page_source *source,
                           size_t offset, size_t length, uint8_t *out)
{
    struct store_key name;
    struct record page;
    CHECK(offset + length <= string->length);
    for (size_t done = 0, step; done < length; done += step) {
        size_t start = (offset + done) % string->page_bytes;
        step = smaller(string->page_bytes - start, length - done);
        enum err error = source->get(
            source->context, page_name(&name, source->keyspace, string, offset + done), &page);
        if (error != ERR_OK && error != ERR_NOT_FOUND)
            return error;
        copy_padded(error == ERR_OK ? page.value : slice_of(NULL, 0), start, step, out + done);
    }
    return ERR_OK;
}

enum err paged_string_append(struct slice head, const struct page_source *source, struct buf *out)
{
    struct paged_string string;
    uint8_t *bytes = paged_string_decode(head, &string) ? buf_extend(out, string.length) : NULL;
    return bytes != NULL ? paged_string_copy(&string, source, 0, string.length, bytes)
                         : ERR_CORRUPT;
}

struct reader {
    struct txn *txn;
    struct txn_mark mark;
};

static enum err read_page(void *context, struct slice name, struct record *out)
{
    struct reader *reader = context;
    (void)txn_evict(reader->txn, reader->mark);
    if (txn_get(reader->txn, name, out))
        return ERR_OK;
    return reader->txn->error != ERR_OK ? reader->txn->error : ERR_NOT_FOUND;
}

// Tells the source which pages hold these bytes. During a relocation, it learns only of those that
// are in the same slot as the first.
static void expect_pages(const struct txn *txn, const struct paged_string *string, size_t offset,
                         size_t length)
{
    const struct txn_setting *setting = &txn->setting;
    size_t count = (offset % string->page_bytes + length - 1) / string->page_bytes + 1;
    if (count == 1 || setting->ops->expect_range == NULL || txn->error != ERR_OK)
        return;
    struct store_key name;
    struct store_key end;
    struct slice first = page_name(&name, setting->keyspace, string, offset);
    extent_page_name_in(&end, setting->keyspace, &string->extent, store_key_slot(first),
                        extent_page_number(first) + count);
    setting->ops->expect_range(setting->source, first, store_key_slice(&end), (uint32_t)count);
}

void paged_string_read_into(struct txn *txn, const struct paged_string *string, size_t offset,
                            size_t length, uint8_t *out)
{
    struct reader reader = {txn, txn_mark(txn)};
    const struct page_source source = {read_page, &reader, txn->setting.keyspace};
    for (size_t done = 0, step; done < length; done += step) {
        size_t start = (offset + done) % string->page_bytes;
        step = smaller(EXPECTED_PAGES_MAX * string->page_bytes - start, length - done);
        expect_pages(txn, string, offset + done, step);
        if (paged_string_copy(string, &source, offset + done, step, out + done) != ERR_OK)
            return;
    }
}

struct slice paged_string_read(struct txn *txn, const struct paged_string *string, size_t offset,
                               size_t length)
{
    if (length > STRING_READ_BYTES_MAX)
        txn_fail(txn, ERR_TOO_LARGE);
    uint8_t *bytes = txn_allocate(txn, length);
    if (bytes != NULL)
        paged_string_read_into(txn, string, offset, length, bytes);
    return txn->error == ERR_OK ? slice_of(bytes, length) : slice_of(NULL, 0);
}

static size_t stored_bytes_in(struct txn *txn, const struct extent *extent, uint16_t slot)
{
    struct extent_batch batch = {.has_more = true};
    size_t bytes = 0;
    while (batch.has_more) {
        extent_list(txn, extent, slot, batch.next, &batch);
        bytes += batch.bytes;
    }
    return bytes;
}

size_t paged_string_omitted_bytes(struct txn *txn, const struct paged_string *string)
{
    const struct extent *extent = &string->extent;
    size_t stored = stored_bytes_in(txn, extent, extent->slot);
    if (extent_is_relocating(extent))
        stored += stored_bytes_in(txn, extent, extent->old_slot);
    return string->length - smaller(stored, string->length);
}

// Trailing zeros are not stored, so a sparse bitmap takes little space.
static void write_page(struct txn *txn, struct slice name, size_t start, struct slice bytes)
{
    uint8_t page[PAGED_STRING_PAGE_BYTES];
    struct record old;
    struct slice former = txn_get(txn, name, &old) ? old.value : slice_of(NULL, 0);
    if (start > 0 || bytes.length < former.length) {
        size_t end = start + bytes.length;
        size_t length = former.length > end ? smaller(former.length, sizeof page) : end;
        copy_padded(former, 0, length, page);
        memcpy(page + start, bytes.bytes, bytes.length);
        bytes = slice_of(page, length);
    }
    bytes = zeros_trim(bytes);
    if (bytes.length == 0)
        txn_remove(txn, name, slice_of(NULL, 0));
    else if (!slice_equal(former, bytes))
        txn_put(txn, name, &(struct record){.value = bytes});
}

void paged_string_write(struct txn *txn, struct paged_string *string, size_t offset,
                        struct slice bytes)
{
    struct store_key name;
    struct txn_mark mark = txn_mark(txn);
    if (offset + bytes.length > string->length)
        string->length = offset + bytes.length;
    string->extent.end = extent_end(string);
    for (size_t done = 0, step; done < bytes.length && txn->error == ERR_OK; done += step) {
        size_t start = (offset + done) % string->page_bytes;
        step = smaller(string->page_bytes - start, bytes.length - done);
        write_page(txn, page_name(&name, txn->setting.keyspace, string, offset + done), start,
                   slice_of(bytes.bytes + done, step));
        (void)txn_evict(txn, mark);
    }
}
