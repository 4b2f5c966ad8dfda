#include "model/slot_list.h"

bool slot_list_is_valid(struct slice list, uint16_t first)
{
    if (list.length % SLOT_LIST_ENTRY_BYTES != 0 || slot_list_count(list) > SLOT_LIST_COUNT_MAX)
        return false;
    for (size_t i = 0; i < slot_list_count(list); i++)
        if (slot_list_get(list, i) >= SLOTS)
            return false;
    return list.length == 0 || slot_list_get(list, 0) == first;
}

bool slot_list_has_one_slot(struct slice list)
{
    for (size_t i = 1; i < slot_list_count(list); i++)
        if (slot_list_get(list, i) != slot_list_get(list, 0))
            return false;
    return true;
}

bool slot_list_has_one_shard(struct slice list, const struct map_keyspace *keyspace)
{
    for (size_t i = 1; i < slot_list_count(list); i++)
        if (map_keyspace_slot(keyspace, slot_list_get(list, i)) !=
            map_keyspace_slot(keyspace, slot_list_get(list, 0)))
            return false;
    return true;
}
