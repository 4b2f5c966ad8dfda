#include "base/recent.h"

#include "base/check.h"

#include <stdlib.h>

static struct buf *entry_of(const struct recent *recent, uint64_t number)
{
    return &recent->ring[number % recent->count_max];
}

static void forget_oldest(struct recent *recent)
{
    struct buf *entry = entry_of(recent, ++recent->forgotten);
    recent->bytes -= entry->length;
    buf_release(entry);
}

void recent_forget_all(struct recent *recent)
{
    while (recent->forgotten < recent->last)
        forget_oldest(recent);
}

void recent_release(struct recent *recent)
{
    recent_forget_all(recent);
    free(recent->ring);
    *recent = (struct recent){0};
}

void recent_follow(struct recent *recent, uint32_t count_max, size_t bytes_max)
{
    if (recent->ring == NULL)
        *recent = (struct recent){.ring = memory_zeroed(count_max, sizeof *recent->ring),
                                  .count_max = count_max,
                                  .bytes_max = bytes_max};
}

uint8_t *recent_add(struct recent *recent, size_t length)
{
    if (recent->ring == NULL)
        return NULL;
    while (recent->forgotten < recent->last &&
           (recent->last - recent->forgotten == recent->count_max ||
            recent->bytes + length > recent->bytes_max))
        forget_oldest(recent);
    struct buf *entry = entry_of(recent, ++recent->last);
    buf_init(entry, length);
    recent->bytes += length;
    return buf_extend(entry, length);
}

enum err recent_after(const struct recent *recent, uint64_t after, struct slice *out)
{
    if (after >= recent->last)
        return ERR_NOT_FOUND;
    if (after < recent->forgotten)
        return ERR_TOO_LARGE;
    *out = buf_slice(entry_of(recent, after + 1));
    return ERR_OK;
}
