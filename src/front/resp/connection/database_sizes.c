#include "front/resp/connection/database_sizes.h"

#include "base/check.h"

struct database_size *database_sizes_get(struct database_sizes *sizes,
                                         const struct cluster_map *map, uint32_t keyspace)
{
    for (unsigned i = 0; i < sizes->count; i++)
        if (sizes->entries[i].keyspace == keyspace)
            return &sizes->entries[i];
    unsigned unused = 0;
    while (unused < sizes->count && database_is_possible(map, sizes->entries[unused].keyspace))
        unused++;
    CHECK(unused < DATABASES_MAX);
    if (unused == sizes->count)
        sizes->count++;
    sizes->entries[unused] = (struct database_size){.keyspace = keyspace};
    return &sizes->entries[unused];
}
