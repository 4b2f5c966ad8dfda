#include "sim/cluster/refetches.h"

#include "base/hash.h"

unsigned refetches_count(struct refetches *refetches, uint64_t to, const struct message *message)
{
    const struct message_range_records *records = &message->range_records;
    if (message->kind != MESSAGE_RANGE_RECORDS || records->writes.length == 0)
        return 0;
    uint64_t hash = hash64(records->writes, to ^ message->epoch);
    struct refetched_answer *answer = &refetches->answers[hash % REFETCHES_TRACKED];
    if (answer->hash != hash)
        *answer = (struct refetched_answer){.hash = hash};
    // A retransmission has the number of its first request.
    answer->count += answer->request != records->number;
    answer->request = records->number;
    return answer->count;
}
