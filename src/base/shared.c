#include "base/shared.h"

#include "base/check.h"

#include <stdlib.h>

struct shared *shared_new(size_t length)
{
    struct shared *shared = memory_new(sizeof *shared + length);
    shared->references = 1;
    shared->adopted = NULL;
    return shared;
}

struct shared *shared_adopt(void *memory)
{
    struct shared *shared = shared_new(0);
    shared->adopted = memory;
    return shared;
}

void shared_release(struct shared *shared)
{
    if (shared == NULL || --shared->references > 0)
        return;
    if (shared->adopted != NULL)
        free(shared->adopted);
    free(shared);
}
