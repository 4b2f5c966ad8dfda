#include "store/wal/log_record.h"

#include "base/hash.h"

#include <stddef.h>

// The head of the first form.
struct first_head {
    uint64_t sum;
    uint64_t sequence;
    uint64_t length;
};

static uint64_t sum_of(const struct log_head *head, uint64_t seed)
{
    size_t start = offsetof(struct log_head, ops_sum);
    return hash64(slice_of((const uint8_t *)head + start, sizeof *head - start), seed);
}

struct log_head log_head_of(uint64_t seed, uint64_t sequence, uint64_t synced, struct rope_view ops)
{
    struct log_head head = {.ops_sum = hash64_view(ops, seed),
                            .sequence = sequence,
                            .synced = synced,
                            .length = ops.length};
    head.sum = sum_of(&head, seed);
    return head;
}

static bool read_first(struct slice rest, uint64_t seed, struct log_record *out)
{
    struct first_head head;
    memcpy(&head, rest.bytes, sizeof head);
    if (head.sequence == 0 || head.length > rest.length - sizeof head)
        return false;
    *out = (struct log_record){.sequence = head.sequence,
                               .ops = slice_of(rest.bytes + sizeof head, (size_t)head.length)};
    return hash64(out->ops, seed ^ head.sequence) == head.sum;
}

static bool read_record(struct slice rest, uint64_t seed, struct log_record *out)
{
    struct log_head head;
    memcpy(&head, rest.bytes, sizeof head);
    if (head.sequence == 0 || head.length > rest.length - sizeof head ||
        sum_of(&head, seed) != head.sum)
        return false;
    *out = (struct log_record){.sequence = head.sequence,
                               .synced = head.synced,
                               .ops = slice_of(rest.bytes + sizeof head, (size_t)head.length)};
    return hash64(out->ops, seed) == head.ops_sum;
}

bool log_record_find(struct slice log, struct log_key key, uint64_t sequence, size_t *position,
                     struct log_record *out)
{
    bool first = key.form < LOG_FORM;
    size_t head_bytes = first ? sizeof(struct first_head) : sizeof(struct log_head);
    size_t step = first ? 1 : LOG_RECORD_STEP;
    while (*position < log.length && log.length - *position >= head_bytes) {
        struct slice rest = slice_of(log.bytes + *position, log.length - *position);
        if (!(first ? read_first(rest, key.seed, out) : read_record(rest, key.seed, out))) {
            *position += step;
            continue;
        }
        size_t length = head_bytes + out->ops.length;
        *position += first ? length : (size_t)log_record_align(length);
        if (out->sequence >= sequence)
            return true;
    }
    return false;
}
