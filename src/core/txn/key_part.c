#include "core/txn/key_part.h"

enum { LENGTH_BYTES_MAX = 3 }; // of the varint in front of a long key

struct slice key_read_part(struct txn *txn, const struct key *key, uint64_t offset, uint64_t length)
{
    if (offset >= key->value.length)
        return slice_of(NULL, 0);
    if (length > key->value.length - offset)
        length = key->value.length - offset;
    return key->is_paged ? paged_string_read(txn, &key->paged, offset, length)
                         : slice_of(key->value.bytes + offset, length);
}

// A restore writes the string as one record, so it must fit into one together with a long key.
static bool check_length(struct txn *txn, const struct key *key, uint64_t length)
{
    if (store_key_is_long(store_key_slice(&key->name)))
        length += key->text.length + LENGTH_BYTES_MAX;
    if (length > VALUE_BYTES_MAX)
        txn_fail(txn, ERR_TOO_LARGE);
    return txn->error == ERR_OK;
}

static struct paged_string new_paged(struct txn *txn, const struct key *key, struct slice value)
{
    struct paged_string string;
    paged_string_create(txn, store_key_slot(store_key_slice(&key->name)), &string);
    paged_string_write(txn, &string, 0, value);
    return string;
}

static void put_head(struct txn *txn, struct key *key, const struct paged_string *string,
                     uint64_t expiry_ms)
{
    struct buf head;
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
    key_put(txn, key, VALUE_STRING, buf_slice(&value), key->expiry_ms);
    buf_release(&value);
}

void key_write_part(struct txn *txn, struct key *key, uint64_t offset, struct slice bytes)
{
    uint64_t end = offset + bytes.length;
    if (!check_length(txn, key, end))
        return;
    if (!key->is_paged &&
        !paged_string_is_wanted(txn, end > key->value.length ? end : key->value.length)) {
        rewrite_whole(txn, key, offset, bytes);
        return;
    }
    struct paged_string string = key->is_paged ? key->paged : new_paged(txn, key, key->value);
    paged_string_write(txn, &string, offset, bytes);
    put_head(txn, key, &string, key->expiry_ms);
}

void key_put_in_parts(struct txn *txn, struct key *key, struct slice value, uint64_t expiry_ms)
{
    if (!paged_string_is_wanted(txn, value.length)) {
        key_put(txn, key, VALUE_STRING, value, expiry_ms);
    } else if (check_length(txn, key, value.length)) {
        struct paged_string string = new_paged(txn, key, value);
        put_head(txn, key, &string, expiry_ms);
    }
}
