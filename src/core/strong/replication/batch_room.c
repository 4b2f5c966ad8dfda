#include "core/strong/replication/batch_room.h"

enum {
    // A delete or a pop can enlarge other records by this much, even without headroom.
    BOOKKEEPING_BYTES = 512,
    SLACK_BYTES = 512 << 10
};

// The headroom is a cautious estimate. A replica takes more than that, so that it never refuses
// what a primary with the same free space has accepted.
bool batch_room_suffices(const struct storage *storage, uint64_t growth_bytes)
{
    uint64_t headroom = storage_headroom(storage);
    return headroom == 0
               ? growth_bytes <= BOOKKEEPING_BYTES
               : growth_bytes <= SLACK_BYTES || (growth_bytes - SLACK_BYTES) / 2 <= headroom;
}

static uint64_t size_of(struct slice name, const struct record *record)
{
    return record->dead ? 0 : name.length + record->value.length;
}

static uint64_t former_size(const struct tail *tail, struct slice name)
{
    struct record former;
    return tail_read(tail, tail_find(tail, name), name, &former) == ERR_OK ? size_of(name, &former)
                                                                           : 0;
}

uint64_t batch_room_growth(const struct storage *storage, const struct list *entries)
{
    uint64_t added = 0;
    uint64_t freed = 0;
    for (struct list *link = entries->next; link != entries; link = link->next) {
        const struct txn_write *write = &LIST_ITEM(link, struct tail_entry, link)->write;
        uint64_t size = size_of(write->name, &write->record);
        uint64_t former = former_size(&storage->tail, write->name);
        added += size;
        freed += former + (size < former ? BOOKKEEPING_BYTES : 0);
    }
    return added > freed ? added - freed : 0;
}
