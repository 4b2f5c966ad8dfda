#include "front/resp/keys/scatter.h"

#include "base/check.h"
#include "model/slot_list.h"

#include <stdlib.h>

enum {
    NOT_SENT = UINT8_MAX,
    // While the undelivered results take more memory, a round has only its first request.
    KEPT_BYTES_MAX = 4 << 20
};

struct entry {
    // The offsets at which the transaction starts in the batch's buffers.
    uint32_t program;
    uint32_t resolved;
    uint32_t result_bytes; // 0 if it has no result
    uint8_t request;       // in this round, or NOT_SENT
    bool is_final;         // the result survives the end of the round
    size_t result;         // an offset in `results`
};

struct scatter {
    size_t first; // the positions of this round
    size_t end;
    struct buf results;
    struct argument_list arguments;
    // The request that scatter_request has built.
    struct buf program;
    struct buf resolved;
    uint8_t slots[BATCH_COMMANDS_MAX * SLOT_LIST_ENTRY_BYTES];
    struct entry entries[BATCH_COMMANDS_MAX + 1]; // the one at `end` has only offsets
};

struct scatter *scatter_new(void)
{
    struct scatter *scatter = memory_zeroed(1, sizeof *scatter);
    buf_init(&scatter->results, SIZE_MAX);
    buf_init(&scatter->program, RUN_BYTES_MAX);
    buf_init(&scatter->resolved, RUN_BYTES_MAX);
    return scatter;
}

void scatter_free(struct scatter *scatter)
{
    if (scatter == NULL)
        return;
    buf_release(&scatter->results);
    buf_release(&scatter->program);
    buf_release(&scatter->resolved);
    free(scatter->arguments.items);
    free(scatter);
}

size_t scatter_held(const struct scatter *scatter)
{
    return scatter == NULL ? 0
                           : sizeof *scatter + scatter->results.capacity +
                                 scatter->program.capacity + scatter->resolved.capacity;
}

// --- requests

static void find_offsets(struct scatter *scatter, const struct transactions *all)
{
    struct cursor program = cursor_of(all->program);
    struct cursor resolved = cursor_of(all->resolved);
    (void)program_read_header(&program);
    for (size_t i = scatter->first; i <= scatter->end; i++) {
        struct entry *entry = &scatter->entries[i];
        entry->program = (uint32_t)(all->program.length - cursor_left(&program));
        entry->resolved = (uint32_t)(all->resolved.length - cursor_left(&resolved));
        entry->request = NOT_SENT;
        if (i < scatter->end)
            program_skip_transaction(&program, &resolved, &scatter->arguments);
    }
    CHECK(cursor_finish(&program) == ERR_OK);
}

static void free_delivered_results(struct scatter *scatter)
{
    struct buf old = scatter->results;
    buf_init(&scatter->results, SIZE_MAX);
    for (size_t i = scatter->first; i < scatter->end; i++) {
        struct entry *entry = &scatter->entries[i];
        if (entry->result_bytes == 0)
            continue;
        buf_append(&scatter->results, old.bytes + entry->result, entry->result_bytes);
        entry->result = scatter->results.length - entry->result_bytes;
    }
    buf_release(&old);
}

unsigned scatter_plan(struct scatter *scatter, const struct map_keyspace *keyspace,
                      const struct transactions *all, size_t first, bool keeps_order)
{
    uint16_t first_slots[CLIENT_ASKED_MAX];
    unsigned count = 0;
    scatter->first = first;
    scatter->end = first + slot_list_count(all->slots);
    find_offsets(scatter, all);
    free_delivered_results(scatter);
    unsigned count_max =
        keeps_order || scatter->results.length > KEPT_BYTES_MAX ? 1 : CLIENT_ASKED_MAX;
    for (size_t i = first; i < scatter->end; i++) {
        uint16_t slot = slot_list_get(all->slots, i - first);
        unsigned request = 0;
        if (scatter->entries[i].result_bytes > 0)
            continue;
        while (request < count && !scatter_can_share(keyspace, first_slots[request], slot))
            request++;
        if (request == count && count < count_max)
            first_slots[count++] = slot;
        if (request < count)
            scatter->entries[i].request = (uint8_t)request;
        else if (keeps_order)
            break;
    }
    CHECK(scatter->entries[first].request == 0); // invariant 2
    return count;
}

struct transactions scatter_request(struct scatter *scatter, const struct transactions *all,
                                    unsigned request)
{
    size_t count = 0;
    buf_clear(&scatter->program);
    buf_clear(&scatter->resolved);
    buf_append(&scatter->program, all->program.bytes, scatter->entries[scatter->first].program);
    for (size_t i = scatter->first; i < scatter->end; i++) {
        const struct entry *entry = &scatter->entries[i];
        if (entry->request != request)
            continue;
        buf_append(&scatter->program, all->program.bytes + entry->program,
                   entry[1].program - entry->program);
        buf_append(&scatter->resolved, all->resolved.bytes + entry->resolved,
                   entry[1].resolved - entry->resolved);
        slot_list_put(scatter->slots, count++, slot_list_get(all->slots, i - scatter->first));
    }
    return (struct transactions){buf_slice(&scatter->program), buf_slice(&scatter->resolved),
                                 slot_list_of(scatter->slots, 0, count)};
}

// --- results

static void fail_request(struct scatter *scatter, unsigned request, enum err error)
{
    size_t start = result_begin(&scatter->results);
    buf_append_u8(&scatter->results, (uint8_t)error);
    result_end(&scatter->results, start, &(struct result){.kind = RESULT_FAILED});
    for (size_t i = scatter->first; i < scatter->end; i++) {
        struct entry *entry = &scatter->entries[i];
        if (entry->request != request)
            continue;
        entry->result = start;
        entry->result_bytes = (uint32_t)(scatter->results.length - start);
        entry->is_final = true;
    }
}

void scatter_on_reply(struct scatter *scatter, unsigned request, const struct reply *reply)
{
    struct cursor in = cursor_of(reply->value);
    if (reply->error != ERR_OK) {
        fail_request(scatter, request, reply->error);
        return;
    }
    buf_append_slice(&scatter->results, reply->value);
    for (size_t i = scatter->first; i < scatter->end; i++) {
        struct entry *entry = &scatter->entries[i];
        size_t left = cursor_left(&in);
        struct result result;
        if (entry->request != request || !result_next(&in, &result))
            continue;
        entry->result = scatter->results.length - left;
        entry->result_bytes = (uint32_t)(left - cursor_left(&in));
        entry->is_final = result.kind != RESULT_FAILED && result.kind != RESULT_MISSING &&
                          result.kind != RESULT_BLOCKED;
    }
    if (in.failed || reply->value.length == 0)
        fail_request(scatter, request, ERR_UNKNOWN);
}

void scatter_end_round(struct scatter *scatter)
{
    for (size_t i = scatter->first; i < scatter->end; i++)
        if (!scatter->entries[i].is_final)
            scatter->entries[i].result_bytes = 0;
}

static bool peek_result(const struct scatter *scatter, size_t position, struct result *out)
{
    const struct entry *entry = &scatter->entries[position];
    if (entry->result_bytes == 0)
        return false;
    struct cursor in =
        cursor_of(slice_of(scatter->results.bytes + entry->result, entry->result_bytes));
    return result_next(&in, out);
}

void scatter_visit_tickets(const struct scatter *scatter,
                           void (*visit)(void *context, struct pop_ticket ticket), void *context)
{
    struct result result;
    for (size_t i = scatter->first; i < scatter->end; i++)
        if (peek_result(scatter, i, &result) && result.ticket.version != 0)
            visit(context, result.ticket);
}

bool scatter_take(struct scatter *scatter, size_t position, struct result *out)
{
    bool has_result = peek_result(scatter, position, out);
    scatter->entries[position].result_bytes = 0;
    return has_result;
}
