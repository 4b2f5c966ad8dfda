#include "core/txn/key_part.h"

// A string is copied in parts of this size.
enum { COPY_STEP_BYTES = 64 * PAGED_STRING_PAGE_BYTES };

struct slice key_read_part(struct txn *txn, const struct key *key, uint64_t offset, uint64_t length)
{
    if (offset >= key->value.length)
        return slice_of(NULL, 0);
    if (length > key->value.length - offset)
        length = key->value.length - offset;
    return key->is_paged ? paged_string_read(txn, &key->paged, offset, length)
                         : slice_of(key->value.bytes + offset, length);
}

static bool check_length(struct txn *txn, uint64_t length)
{
    if (length > STRING_BYTES_MAX)
        txn_fail(txn, ERR_TOO_LARGE);
    return txn->error == ERR_OK;
}

struct paged_string key_new_paged(struct txn *txn, const struct key *key)
{
    struct paged_string string;
    paged_string_create(txn, store_key_slot(store_key_slice(&key->name)), &string);
    return string;
}

void key_put_paged(struct txn *txn, struct key *key, const struct paged_string *string,
                   uint64_t expiry_ms)
{
    struct buf head;
    if (!check_length(txn, string->length))
        return;
    buf_init(&head, PAGED_STRING_HEAD_BYTES_MAX);
    paged_string_encode(&head, string);
    key_put(txn, key, VALUE_PAGED_STRING, buf_slice(&head), expiry_ms);
    buf_release(&head);
}

static void rewrite_whole(struct txn *txn, struct key *key, size_t offset, struct slice bytes)
{
    struct slice former = key->value;
    size_t end = offset + bytes.length;
    struct buf value;
    buf_init(&value, VALUE_BYTES_MAX);
    buf_append(&value, former.bytes, former.length < offset ? former.length : offset);
    if (former.length < offset)
        memset(buf_extend(&value, offset - former.length), 0, offset - former.length);
    buf_append_slice(&value, bytes);
    if (former.length > end)
        buf_append(&value, former.bytes + end, former.length - end);
    key_put_edited(txn, key, buf_slice(&value));
    buf_release(&value);
}

void key_write_part(struct txn *txn, struct key *key, uint64_t offset, struct slice bytes)
{
    uint64_t end = offset + bytes.length;
    if (!check_length(txn, end))
        return;
    if (!key->is_paged &&
        !paged_string_is_wanted(txn, end > key->value.length ? end : key->value.length)) {
        rewrite_whole(txn, key, offset, bytes);
        return;
    }
    struct paged_string string = key->is_paged ? key->paged : key_new_paged(txn, key);
    if (!key->is_paged)
        paged_string_write(txn, &string, 0, key->value);
    paged_string_write(txn, &string, offset, bytes);
    key_put_paged(txn, key, &string, key->expiry_ms);
}

// The pages take slightly more space than one record, so a full store keeps the record.
bool key_is_worth_paging(const struct txn *txn, const struct key *key)
{
    return key->exists && key->type == VALUE_STRING && !key->is_paged &&
           !txn->setting.lacks_pages && !txn->setting.is_full &&
           paged_string_is_worth_converting(txn, key->value.length);
}

void key_copy_paged(struct txn *txn, const struct key *from, struct key *to)
{
    struct paged_string copy = key_new_paged(txn, to);
    struct txn_mark mark = txn_mark(txn);
    for (size_t offset = 0; offset < from->value.length; offset += COPY_STEP_BYTES) {
        paged_string_write(txn, &copy, offset, key_read_part(txn, from, offset, COPY_STEP_BYTES));
        (void)txn_evict(txn, mark);
    }
    key_put_paged(txn, to, &copy, from->expiry_ms);
}

bool key_needs_pages(const struct txn *txn, const struct key *key, struct slice value)
{
    return paged_string_is_long(key->text, value.length) || paged_string_is_sparse(txn, value);
}

void key_copy_string(struct txn *txn, const struct key *from, struct key *to)
{
    bool fits_one_step = from->value.length <= COPY_STEP_BYTES;
    struct slice value = from->is_paged && fits_one_step
                             ? key_read_part(txn, from, 0, from->value.length)
                             : from->value;
    if (from->is_paged && (!fits_one_step || key_needs_pages(txn, to, value)))
        key_copy_paged(txn, from, to);
    else
        key_put(txn, to, VALUE_STRING, value, from->expiry_ms);
}
