#include "core/tree/pager.h"

uint64_t pager_allocate(struct pager *pager, bool is_blob)
{
    if (pager->extent.end == 0)
        extent_create(pager->txn, pager->key_slot, &pager->extent);
    if (pager->extent.end >= EXTENT_NUMBER_MAX)
        txn_fail(pager->txn, ERR_TOO_LARGE);
    uint64_t number = pager->extent.end + is_blob;
    pager->extent.end += 2;
    return number;
}

// Returns the store key of a page or blob. A number that has not been allocated fails the
// transaction as corrupt, because a new page could later overwrite that record.
static struct slice name_of(struct pager *pager, uint64_t number, struct store_key *name)
{
    if (number < EXTENT_NUMBER_FIRST || number >= pager->extent.end)
        txn_fail(pager->txn, ERR_CORRUPT);
    extent_page_name(name, pager->txn->setting.keyspace, &pager->extent, number);
    return store_key_slice(name);
}

static bool borrow(struct pager *pager, uint64_t number, struct txn_loan *out)
{
    struct store_key name;
    if (++pager->reads > PAGER_READS_MAX)
        txn_fail(pager->txn, ERR_TOO_LARGE);
    if (txn_borrow(pager->txn, name_of(pager, number, &name), out))
        return true;
    txn_fail(pager->txn, ERR_CORRUPT);
    return false;
}

struct slice pager_read(struct pager *pager, uint64_t number)
{
    struct txn_loan loan;
    return borrow(pager, number, &loan) ? loan.record->value : slice_of(NULL, 0);
}

void pager_write(struct pager *pager, uint64_t number, struct slice bytes)
{
    struct store_key name;
    txn_put(pager->txn, name_of(pager, number, &name), &(struct record){.value = bytes});
}

uint8_t *pager_edit(struct pager *pager, uint64_t number, const struct page_edit *edit)
{
    struct store_key name;
    return txn_edit(pager->txn, name_of(pager, number, &name), edit->old_size, edit->size);
}

void pager_free(struct pager *pager, uint64_t number)
{
    struct store_key name;
    txn_remove(pager->txn, name_of(pager, number, &name), slice_of(NULL, 0));
}

bool pager_read_page(struct pager *pager, uint64_t number, unsigned level, struct page *out)
{
    struct txn_loan loan;
    *out = (struct page){.count = 0};
    if (!borrow(pager, number, &loan))
        return false;
    if (*loan.is_checked)
        *out = page_view(loan.record->value);
    else
        *loan.is_checked = page_decode(loan.record->value, out);
    if (*loan.is_checked && out->level == level)
        return true;
    txn_fail(pager->txn, ERR_CORRUPT);
    return false;
}

struct entry pager_entry(struct pager *pager, const struct page *page, unsigned index)
{
    struct entry entry;
    if (!page_entry(page, index, &entry))
        txn_fail(pager->txn, ERR_CORRUPT);
    return entry;
}

static struct cell new_cell(struct pager *pager, struct slice bytes, size_t inline_max,
                            size_t prefix)
{
    struct cell cell = {.bytes = bytes, .length = bytes.length};
    if (bytes.length > inline_max) {
        cell.bytes.length = prefix;
        cell.blob = pager_allocate(pager, true);
        pager_write(pager, cell.blob, bytes);
    }
    return cell;
}

struct cell pager_new_key(struct pager *pager, struct slice bytes)
{
    return new_cell(pager, bytes, CELL_KEY_BYTES_MAX, CELL_PREFIX_BYTES);
}

struct cell pager_new_value(struct pager *pager, struct slice bytes)
{
    return new_cell(pager, bytes, CELL_VALUE_BYTES_MAX, 0);
}

struct slice pager_read_cell(struct pager *pager, const struct cell *cell)
{
    if (cell->blob == 0)
        return cell->bytes;
    struct slice bytes = pager_read(pager, cell->blob);
    if (bytes.length == cell->length)
        return bytes;
    txn_fail(pager->txn, ERR_CORRUPT);
    return slice_of(NULL, 0);
}

int pager_compare(struct pager *pager, const struct cell *key, struct slice bytes)
{
    if (key->blob == 0 || !slice_begins(bytes, key->bytes))
        return slice_compare(key->bytes, bytes);
    return slice_compare(pager_read_cell(pager, key), bytes);
}

void pager_free_cell(struct pager *pager, const struct cell *cell)
{
    if (cell->blob != 0)
        pager_free(pager, cell->blob);
}
