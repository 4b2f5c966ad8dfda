#include "front/resp/keys/pop_outbox.h"

#include "base/check.h"

#include <stdlib.h>

enum {
    REPORTS_PER_REQUEST_MAX = 512,
    // By then, the primary has put the elements back, or does so as soon as it can write.
    REPORT_AGE_MAX_US = 2 * PENDING_POP_TIMEOUT_MS * 1000
};

struct settlement {
    struct list link;
    struct pop_outbox *outbox; // NULL after pop_outbox_release
    size_t count;
    struct pop_report reports[];
};

// Reports expire, and a node whose reports fail cannot pop either, which bounds their number.
void pop_outbox_init(struct pop_outbox *outbox)
{
    buf_init(&outbox->reports, SIZE_MAX / 2);
    list_init(&outbox->requests);
}

void pop_outbox_release(struct pop_outbox *outbox)
{
    for (struct list *link; (link = list_take_first(&outbox->requests)) != NULL;)
        LIST_ITEM(link, struct settlement, link)->outbox = NULL;
    buf_release(&outbox->reports);
}

void pop_outbox_add(struct pop_outbox *outbox, const struct pop_report *report)
{
    buf_append(&outbox->reports, report, sizeof *report);
}

bool pop_outbox_is_empty(const struct pop_outbox *outbox)
{
    return outbox->reports.length == 0 && list_empty(&outbox->requests);
}

void pop_outbox_visit(const struct pop_outbox *outbox, pop_report_visit *visit, void *context)
{
    const struct pop_report *waiting = (const void *)outbox->reports.bytes;
    for (size_t i = 0; i < outbox->reports.length / sizeof *waiting; i++)
        visit(context, &waiting[i]);
    for (struct list *link = outbox->requests.next; link != &outbox->requests; link = link->next) {
        const struct settlement *settlement = LIST_ITEM(link, struct settlement, link);
        for (size_t i = 0; i < settlement->count; i++)
            visit(context, &settlement->reports[i]);
    }
}

static void on_reply(void *context, const struct reply *reply)
{
    struct settlement *settlement = context;
    if (settlement->outbox != NULL && reply->error != ERR_OK && reply->error != ERR_NOT_FOUND)
        for (size_t i = 0; i < settlement->count; i++)
            pop_outbox_add(settlement->outbox, &settlement->reports[i]);
    list_remove(&settlement->link);
    free(settlement);
}

static void send_request(struct pop_outbox *outbox, struct resp *resp,
                         const struct pop_report *reports, size_t count)
{
    struct settlement *settlement = memory_new(sizeof *settlement + count * sizeof *reports);
    struct buf value;
    *settlement = (struct settlement){.outbox = outbox};
    list_append(&outbox->requests, &settlement->link);
    buf_init(&value, RUN_BYTES_MAX);
    for (const struct pop_report *report = reports; report < reports + count; report++) {
        pop_settlement_add(&value, report->verdict, report->ticket);
        if (resp->run_us < report->since_us + REPORT_AGE_MAX_US)
            settlement->reports[settlement->count++] = *report;
    }
    const struct request request =
        pop_settlement_request(reports->keyspace, reports->ticket.slot, buf_slice(&value));
    host_request_part(resp->host, &request, on_reply, settlement);
    buf_release(&value);
}

static int compare_reports(const void *left, const void *right)
{
    const struct pop_report *a = left;
    const struct pop_report *b = right;
    if (a->keyspace != b->keyspace)
        return a->keyspace < b->keyspace ? -1 : 1;
    if (a->ticket.slot != b->ticket.slot)
        return a->ticket.slot - b->ticket.slot;
    return (a->ticket.version > b->ticket.version) - (a->ticket.version < b->ticket.version);
}

// Returns how many of the first reports can share a request.
static size_t count_sharing(const struct resp *resp, const struct pop_report *reports, size_t count)
{
    bool has_one_primary =
        keyspace_mode(host_map(resp->host), reports->keyspace) == MODE_ONE_PRIMARY;
    size_t sharing = 1;
    while (sharing < count && sharing < REPORTS_PER_REQUEST_MAX &&
           reports[sharing].keyspace == reports->keyspace &&
           (has_one_primary || reports[sharing].ticket.slot == reports->ticket.slot))
        sharing++;
    return sharing;
}

void pop_outbox_send(struct pop_outbox *outbox, struct resp *resp)
{
    if (outbox->reports.length == 0)
        return;
    struct buf round = outbox->reports;
    buf_init(&outbox->reports, round.max);
    struct pop_report *reports = (struct pop_report *)(void *)round.bytes;
    size_t count = round.length / sizeof *reports;
    qsort(reports, count, sizeof *reports, compare_reports);
    for (size_t first = 0, sharing; first < count; first += sharing) {
        sharing = count_sharing(resp, reports + first, count - first);
        send_request(outbox, resp, reports + first, sharing);
    }
    buf_release(&round);
}
