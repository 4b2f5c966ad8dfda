#include "sim/ports/disk_copy.h"

void disk_copy_take(struct disk_copy *copy, const struct store_sim *data,
                    const struct store_sim *voter)
{
    store_sim_copy(data, copy->data);
    store_sim_copy(voter, copy->voter);
}

void disk_copy_restore(struct disk_copy *copy, struct store_sim *data, struct store_sim *voter)
{
    store_sim_put_back(data, copy->data);
    store_sim_put_back(voter, copy->voter);
    disk_copy_release(copy);
}

void disk_copy_release(struct disk_copy *copy)
{
    for (int table = 0; table < STORE_TABLE_COUNT; table++) {
        pairs_release(&copy->data[table]);
        pairs_release(&copy->voter[table]);
    }
}
