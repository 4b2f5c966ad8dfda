// What is left of a store on disk, and what writes that wait will take of it.
//
// LMDB copies each page that it changes, so that even a delete needs free pages, and gives the
// former ones back two transactions later. Transactions are therefore kept small, and a reserve is
// kept from what users add. All pages are alike, for no value takes more than one in a row: free
// ones count wherever they lie, also those that the file has while its disk is full.
//
// Promise
//  1. store_budget_need is not less than what the pages in use grow by, once operations with that
//     load are written.
//
// It measures nothing: store_env and store_disk do.
#ifndef BRUSIO_STORE_COMMON_STORE_BUDGET_H
#define BRUSIO_STORE_COMMON_STORE_BUDGET_H

#include "port/store.h"

// What users add is refused when less than one part in STORE_RESERVE_SHARE of the size limit is
// left, or so much where that is less.
#define STORE_RESERVE_SHARE 4u
#define STORE_RESERVE_BYTES_MAX (UINT64_C(4) << 30)

// Or less than this of the disk: some of the longest values, which may have been admitted when the
// disk was filled by others. One part in STORE_RESERVE_DELETES_SHARE of it is kept for deletes.
#define STORE_RESERVE_DISK_BYTES (UINT64_C(32) << 20)
#define STORE_RESERVE_SHORT_BYTES (UINT64_C(4) << 20) // of a store that has no long values
#define STORE_RESERVE_DELETES_SHARE 4u

// LMDB's file may be larger than the limit, by so much and one part in this many: for what was
// admitted beside a small limit, and, a quarter of it, for pages that were replaced and cannot be
// used yet.
#define STORE_SLACK_BYTES (UINT64_C(64) << 20)
#define STORE_SLACK_SHARE 8u

// Larger values count as large: they may take a page of their own, or several.
#define STORE_LARGE_VALUE_BYTES 1024u

// A node's head, its place in the page, and the checksum.
#define STORE_OP_BYTES 24u

// Operations that wait to be written.
struct store_load {
    uint64_t ops;
    uint64_t small_bytes; // keys, and values that lie beside their key in a leaf
    uint64_t large;       // values that take pages of their own
    uint64_t large_bytes;
};

struct store_budget {
    uint64_t size_bytes_max;
    uint64_t page_bytes;
    uint64_t used_bytes;     // pages in use
    uint64_t file_bytes_max; // how large the file may get
    uint64_t disk_bytes;     // what the file has on its disk, and what is free there
    uint64_t disk_reserve_bytes;
};

// A store without limits.
struct store_budget store_budget_endless(void);

static inline struct store_load store_load_of(size_t key_bytes, size_t value_bytes)
{
    bool large = value_bytes > STORE_LARGE_VALUE_BYTES;
    return (struct store_load){.ops = 1,
                               .small_bytes =
                                   STORE_OP_BYTES + key_bytes + (large ? 0 : value_bytes),
                               .large = large,
                               .large_bytes = large ? value_bytes : 0};
}

static inline void store_load_join(struct store_load *load, const struct store_load *other)
{
    load->ops += other->ops;
    load->small_bytes += other->small_bytes;
    load->large += other->large;
    load->large_bytes += other->large_bytes;
}

// Takes back what was joined before.
static inline void store_load_part(struct store_load *load, const struct store_load *other)
{
    load->ops -= other->ops;
    load->small_bytes -= other->small_bytes;
    load->large -= other->large;
    load->large_bytes -= other->large_bytes;
}

// How large a file of `length` bytes may get: it may be longer already than a limit that was
// lowered.
uint64_t store_budget_file_max(uint64_t size_bytes_max, uint64_t length);

// The bytes of pages that can be added before the size limit is reached or the disk is full.
uint64_t store_budget_free(const struct store_budget *budget);

// The bytes of pages that can be added before a write may fail because the file has its maximum
// size, or because the disk is full.
uint64_t store_budget_file_left(const struct store_budget *budget);
uint64_t store_budget_disk_left(const struct store_budget *budget);

// The bytes of pages that `load` adds at most.
uint64_t store_budget_need(const struct store_budget *budget, const struct store_load *load);

// What is left behind `load`: STORE_ROOM_PLENTY or STORE_ROOM_LOW.
enum store_room store_budget_room(const struct store_budget *budget, const struct store_load *load);

// The port's `headroom` once `load` is written.
uint64_t store_budget_headroom(const struct store_budget *budget, const struct store_load *load);

// What users may still add before they are refused.
uint64_t store_budget_spare(const struct store_budget *budget);

// Why that is not plenty.
struct store_lack store_budget_lack(const struct store_budget *budget,
                                    const struct store_load *load);

#endif
