#include "front/http/server/event_id.h"

#include "base/text.h"

#include <inttypes.h>
#include <stdio.h>

enum { START_BYTES_MAX = 64, DIGITS_MAX = 19 };

struct event_run event_run_of(const struct host *host)
{
    struct node_status status = host_status(host);
    return (struct event_run){.store_id = status.store_id, .incarnation = status.incarnation};
}

void event_id_append(struct buf *out, const struct event_run *run, uint64_t number)
{
    buf_append_format(out, "id: %" PRIx64 ".%" PRIx64 "-%" PRIu64 "\n", run->store_id,
                      run->incarnation, number);
}

bool event_id_read(struct slice text, const struct event_run *run, uint64_t last, uint64_t *told)
{
    char start[START_BYTES_MAX];
    uint64_t number = 0;
    *told = last;
    if (text.length == 0)
        return true;
    snprintf(start, sizeof start, "%" PRIx64 ".%" PRIx64 "-", run->store_id, run->incarnation);
    size_t skipped = strlen(start);
    if (text.length <= skipped || text.length > skipped + DIGITS_MAX ||
        memcmp(text.bytes, start, skipped) != 0)
        return false;
    for (size_t i = skipped; i < text.length; i++) {
        if (!text_is_digit(text.bytes[i]))
            return false;
        number = number * 10 + (uint64_t)(text.bytes[i] - '0');
    }
    if (number > last)
        return false;
    *told = number;
    return true;
}

bool event_id_resume(const struct exchange *exchange, const struct event_run *run, uint64_t last,
                     uint64_t *told)
{
    return event_id_read(exchange_header(exchange, "Last-Event-ID"), run, last, told);
}
