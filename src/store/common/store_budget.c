#include "store/common/store_budget.h"

// The free space as measured against one limit: either the store's size limit or the disk's
// capacity.
struct margin {
    uint64_t left;
    uint64_t plenty; // if `left` is below this, the store reports STORE_ROOM_LOW
    bool none;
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
    return minus(budget->size_bytes_max, budget->used_bytes);
}

uint64_t store_budget_left(const struct store_budget *budget)
{
    return minus(budget->file_bytes_max - slack_of(budget->size_bytes_max) / 4, budget->used_bytes);
}

// Keys and small values count twice, because a B+tree leaf is only half full after a split. Each
// large value wastes up to one LMDB page. The extra 1/8 and 1/16 allow for branch pages and for the
// keys of the chunks into which long values are split.
uint64_t store_budget_need(const struct store_budget *budget, const struct store_load *load)
{
    uint64_t leaves = 2 * load->small_bytes;
    uint64_t own = load->large_bytes + load->large * budget->page_bytes;
    return leaves + leaves / 8 + own + own / 16;
}

static struct margin limit_margin(const struct store_budget *budget, uint64_t need)
{
    uint64_t reserve = less(budget->size_bytes_max / STORE_RESERVE_SHARE, STORE_RESERVE_BYTES_MAX);
    return (struct margin){.left = minus(store_budget_free(budget), need),
                           .plenty = reserve,
                           .none = store_budget_left(budget) <= need};
}

static struct margin disk_margin(const struct store_budget *budget, uint64_t need)
{
    uint64_t reserve = budget->disk_reserve_bytes;
    uint64_t left = minus(minus(budget->disk_bytes, budget->used_bytes), need);
    return (struct margin){
        .left = left, .plenty = reserve, .none = left < reserve / STORE_RESERVE_NONE_SHARE};
}

static enum store_room room_of(struct margin margin)
{
    if (margin.none)
        return STORE_ROOM_NONE;
    return margin.left < margin.plenty ? STORE_ROOM_LOW : STORE_ROOM_PLENTY;
}

enum store_room store_budget_room(const struct store_budget *budget, const struct store_load *load)
{
    uint64_t need = store_budget_need(budget, load);
    enum store_room limit = room_of(limit_margin(budget, need));
    enum store_room disk = room_of(disk_margin(budget, need));
    return limit > disk ? limit : disk;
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
    bool of_disk = room_of(disk) > room_of(limit);
    struct margin margin = of_disk ? disk : limit;
    if (room_of(margin) == STORE_ROOM_PLENTY)
        return (struct store_lack){.of = STORE_LACK_NOTHING};
    return (struct store_lack){.of = of_disk ? STORE_LACK_DISK : STORE_LACK_LIMIT,
                               .bytes = minus(margin.plenty, margin.left)};
}
