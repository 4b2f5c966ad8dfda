#include "front/resp/keys/pop_notes.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/node/delivery_notes.h"

void pop_notes_init(struct pop_notes *notes, struct note_file file, volatile uint64_t *used_count)
{
    *notes = (struct pop_notes){.file = file, .used_count = used_count};
    buf_init(&notes->added, DELIVERY_NOTES_BYTES_MAX);
}

void pop_notes_release(struct pop_notes *notes)
{
    buf_release(&notes->added);
}

// --- publishing

bool pop_notes_add(struct pop_notes *notes, const struct pop_report *pop)
{
    struct buf *out = &notes->added;
    if (out->length == DELIVERY_NOTES_BYTES_MAX)
        return false;
    buf_append_u32_be(out, pop->keyspace);
    buf_append_u64_be(out, pop->ticket.series);
    buf_append_u64_be(out, pop->ticket.version);
    buf_append_u16_be(out, pop->ticket.position);
    buf_append_u16_be(out, pop->ticket.slot);
    return true;
}

struct note_update {
    struct slice notes;
    bool replaces;
};

static void send_notes_in_step(void *context, const struct node_parts *parts)
{
    const struct note_update *update = context;
    delivery_notes_send(parts->delivery_notes, parts->effects, update->notes, update->replaces);
}

void pop_notes_publish(struct pop_notes *notes, struct resp *resp)
{
    if (notes->added.length == 0)
        return;
    if (!notes->has_published)
        notes->snapshot_us = resp->run_us + DELIVERY_NOTES_INTERVAL_US;
    notes->has_published = true;
    (void)host_call(resp->host, send_notes_in_step,
                    &(struct note_update){.notes = buf_slice(&notes->added)});
}

void pop_notes_use(struct pop_notes *notes, size_t count)
{
    size_t bytes = count * DELIVERY_NOTE_BYTES;
    CHECK(bytes <= notes->added.length - notes->used_bytes);
    if (count == 0)
        return;
    if (notes->file.ops != NULL)
        notes->file.ops->write(notes->file.self,
                               slice_of(notes->added.bytes + notes->used_bytes, bytes), false);
    if (notes->used_count != NULL)
        *notes->used_count += count;
    notes->used_bytes += bytes;
    if (notes->used_bytes == notes->added.length) {
        buf_clear(&notes->added);
        notes->used_bytes = 0;
    }
}

bool pop_notes_need_snapshot(const struct pop_notes *notes, uint64_t now_us)
{
    return notes->has_published && (notes->has_withdrawn || now_us >= notes->snapshot_us) &&
           RULE(WITHDRAW_NOTES);
}

static void add_confirmation(void *notes, const struct pop_report *report)
{
    if (report->verdict == POP_CONFIRM)
        (void)pop_notes_add(notes, report);
}

void pop_notes_publish_snapshot(struct pop_notes *notes, struct resp *resp,
                                const struct pop_outbox *outbox)
{
    pop_outbox_visit(outbox, add_confirmation, notes);
    struct note_update update = {.notes = buf_slice(&notes->added), .replaces = true};
    (void)host_call(resp->host, send_notes_in_step, &update);
    if (notes->file.ops != NULL)
        notes->file.ops->write(notes->file.self, update.notes, true);
    notes->has_published = update.notes.length > 0;
    notes->has_withdrawn = false;
    notes->snapshot_us = resp->run_us + DELIVERY_NOTES_INTERVAL_US;
    buf_clear(&notes->added);
}

// --- inheriting

static void recover_notes_in_step(void *context, const struct node_parts *parts)
{
    struct pop_notes *notes = context;
    struct slice former;
    if (notes->file.ops != NULL && notes->file.ops->read(notes->file.self, &former))
        delivery_notes_recover(parts->delivery_notes, former);
}

static void forget_notes_in_step(void *context, const struct node_parts *parts)
{
    (void)context;
    buf_release(&parts->delivery_notes->inherited);
}

// A confirmation is given up after a while, so the notes wait until this node can send it.
void pop_notes_confirm_inherited(struct pop_notes *notes, struct resp *resp,
                                 struct pop_outbox *outbox)
{
    if (!notes->has_read_file)
        notes->has_read_file = host_call(resp->host, recover_notes_in_step, notes);
    struct cursor in = cursor_of(host_inherited_notes(resp->host));
    if (cursor_left(&in) == 0 || !host_is_serving(resp->host))
        return;
    while (cursor_left(&in) > 0) {
        struct pop_report report = {
            .keyspace = cursor_u32_be(&in), .verdict = POP_CONFIRM, .since_us = resp->run_us};
        report.ticket.series = cursor_u64_be(&in);
        report.ticket.version = cursor_u64_be(&in);
        report.ticket.position = cursor_u16_be(&in);
        report.ticket.slot = cursor_u16_be(&in);
        if (report.ticket.series != 0 && report.ticket.slot < SLOTS)
            pop_outbox_add(outbox, &report);
    }
    (void)host_call(resp->host, forget_notes_in_step, NULL);
    // The confirmations are now this node's notes, in case it fails too.
    notes->has_published = true;
    notes->snapshot_us = resp->run_us;
}
