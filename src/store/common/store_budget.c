#include "store/common/store_budget.h"

// The headroom assumes that each byte of keys and values takes this many bytes of pages.
enum { INFLATION = 5 };

// The free space as measured against one limit: either the store's size limit or the disk's
// capacity.
struct margin {
    uint64_t left;
    uint64_t plenty; // if `left` is below this, the store reports STORE_ROOM_LOW
};

struct store_budget store_budget_endless(void)
{
    return (struct store_budget){.size_bytes_max = UINT64_MAX / 4,
                                 .page_bytes = 4096,
                                 .file_bytes_max = UINT64_MAX / 2,
                                 .disk_bytes = UINT64_MAX / 4};
}

static uint64_t less(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t minus(uint64_t a, uint64_t b)
{
    return a > b ? a - b : 0;
}

static uint64_t slack_of(uint64_t size_bytes_max)
{
    return STORE_SLACK_BYTES + size_bytes_max / STORE_SLACK_SHARE;
}

uint64_t store_budget_file_max(uint64_t size_bytes_max, uint64_t length)
{
    return (length > size_bytes_max ? length : size_bytes_max) + slack_of(size_bytes_max);
}

uint64_t store_budget_free(const struct store_budget *budget)
{
    return minus(less(budget->size_bytes_max, budget->disk_bytes), budget->used_bytes);
}

uint64_t store_budget_disk_left(const struct store_budget *budget)
{
    return minus(budget->disk_bytes, budget->used_bytes);
}

uint64_t store_budget_file_left(const struct store_budget *budget)
{
    return minus(budget->file_bytes_max - slack_of(budget->size_bytes_max) / 4, budget->used_bytes);
}

// Keys and small values count twice, because a B+tree leaf is only half full after a split. Each
// large value wastes up to one LMDB page. The extra 1/8 and 1/16 allow for branch pages and for the
// keys of the chunks into which long values are split. In pages of more than 4 KiB, the chunks lie
// in the leaves, so they count twice too.
uint64_t store_budget_need(const struct store_budget *budget, const struct store_load *load)
{
    uint64_t leaves = 2 * load->small_bytes;
    uint64_t chunks = (budget->page_bytes > 4096 ? 2 : 1) * load->large_bytes;
    uint64_t own = chunks + load->large * budget->page_bytes;
    return leaves + leaves / 8 + own + own / 16;
}

static struct margin limit_margin(const struct store_budget *budget, uint64_t need)
{
    uint64_t reserve = less(budget->size_bytes_max / STORE_RESERVE_SHARE, STORE_RESERVE_BYTES_MAX);
    return (struct margin){.left = minus(budget->size_bytes_max, budget->used_bytes + need),
                           .plenty = reserve};
}

static struct margin disk_margin(const struct store_budget *budget, uint64_t need)
{
    return (struct margin){.left = minus(store_budget_disk_left(budget), need),
                           .plenty = budget->disk_reserve_bytes};
}

enum store_room store_budget_room(const struct store_budget *budget, const struct store_load *load)
{
    return store_budget_lack(budget, load).of == STORE_LACK_NOTHING ? STORE_ROOM_PLENTY
                                                                    : STORE_ROOM_LOW;
}

uint64_t store_budget_headroom(const struct store_budget *budget, const struct store_load *load)
{
    uint64_t left = less(store_budget_file_left(budget), store_budget_disk_left(budget));
    uint64_t for_deletes = budget->disk_reserve_bytes / STORE_RESERVE_DELETES_SHARE;
    return minus(left, for_deletes + store_budget_need(budget, load)) / INFLATION;
}

static uint64_t spare_of(struct margin margin)
{
    return minus(margin.left, margin.plenty);
}

uint64_t store_budget_spare(const struct store_budget *budget)
{
    return less(spare_of(limit_margin(budget, 0)), spare_of(disk_margin(budget, 0)));
}

struct store_lack store_budget_lack(const struct store_budget *budget,
                                    const struct store_load *load)
{
    uint64_t need = store_budget_need(budget, load);
    struct margin limit = limit_margin(budget, need);
    struct margin disk = disk_margin(budget, need);
    uint64_t limit_bytes = minus(limit.plenty, limit.left);
    uint64_t disk_bytes = minus(disk.plenty, disk.left);
    if (disk_bytes > limit_bytes)
        return (struct store_lack){.of = STORE_LACK_DISK, .bytes = disk_bytes};
    return (struct store_lack){.of = limit_bytes > 0 ? STORE_LACK_LIMIT : STORE_LACK_NOTHING,
                               .bytes = limit_bytes};
}
