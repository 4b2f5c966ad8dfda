#include "core/guest/recovery/lost_list.h"

#include "base/check.h"
#include "base/hash.h"

#include <stdlib.h>

enum { FORMAT = 1, FORMAT_PIECE = 2 };
enum {
    PIECE_HEADER_BYTES = 1 + 8 + 4 + 4,
    PIECE_DATA_BYTES = LOST_PIECE_BYTES_MAX - PIECE_HEADER_BYTES
};

struct lost_decision lost_decision_of(const struct operation *operation)
{
    return (struct lost_decision){.kind = LOST_PUT,
                                  .write = {operation->key, operation->version},
                                  .dot = operation->dot,
                                  .value = operation->value,
                                  .expiry_ms = operation->expiry_ms};
}

void lost_list_append_entry(struct buf *entries, const struct lost_decision *decision)
{
    bool is_removal = decision->kind == LOST_DELETE || decision->kind == LOST_REPLACED;
    buf_append_u8(entries, (uint8_t)decision->kind);
    buf_append_u8(entries, decision->is_settled);
    buf_append_counted(entries, decision->write.key);
    stamp_encode(entries, decision->write.version);
    buf_append_u64_be(entries, decision->dot.origin);
    buf_append_varint(entries, decision->dot.sequence);
    buf_append_varint(entries, decision->expiry_ms);
    buf_append_counted(entries, is_removal ? slice_of(NULL, 0) : decision->value);
}

static bool is_valid(const struct lost_decision *decision)
{
    struct write_outcome outcome;
    if (decision->kind == LOST_OUTCOME && (outcome_decode(decision->value, &outcome) != ERR_OK ||
                                           outcome.outcome == OUTCOME_TENTATIVE))
        return false;
    return key_is_valid(decision->write.key) && outcome_key_is_writable(decision->write.key) &&
           !stamp_is_zero(decision->write.version) && decision->dot.origin != 0 &&
           decision->dot.sequence != 0 && decision->value.length <= FIRST_WINS_VALUE_BYTES_MAX;
}

bool lost_list_next(struct cursor *in, struct lost_decision *out)
{
    if (cursor_left(in) == 0)
        return false;
    out->kind = (enum lost_kind)cursor_varint_max(in, LOST_OUTCOME);
    out->is_settled = cursor_varint_max(in, 1) == 1;
    out->write.key = cursor_counted(in);
    out->write.version = stamp_decode(in);
    out->dot.origin = cursor_u64_be(in);
    out->dot.sequence = cursor_varint_max(in, KNOWLEDGE_SEQUENCE_MAX);
    out->expiry_ms = cursor_varint(in);
    out->value = cursor_counted(in);
    in->failed = in->failed || !is_valid(out);
    return !in->failed;
}

int lost_list_compare(const struct lost_decision *a, const struct lost_decision *b)
{
    int order = slice_compare(a->write.key, b->write.key);
    if (order == 0)
        order = (int)a->kind - (int)b->kind;
    return order != 0 ? order : stamp_compare(a->write.version, b->write.version);
}

static int compare_entries(const void *left, const void *right)
{
    return lost_list_compare(left, right);
}

void lost_list_encode(struct buf *out, const struct knowledge *seen, struct slice entries)
{
    struct lost_decision entry;
    struct cursor in = cursor_of(entries);
    size_t count = 0;
    while (lost_list_next(&in, &entry))
        count++;
    out->overflown |= in.failed;
    struct lost_decision *sorted = memory_zeroed(count + 1, sizeof *sorted);
    in = cursor_of(entries);
    for (size_t i = 0; i < count; i++)
        (void)lost_list_next(&in, &sorted[i]);
    qsort(sorted, count, sizeof *sorted, compare_entries);
    buf_append_u8(out, FORMAT);
    knowledge_encode(out, seen);
    for (size_t i = 0; i < count; i++)
        if (i == 0 || lost_list_compare(&sorted[i - 1], &sorted[i]) != 0)
            lost_list_append_entry(out, &sorted[i]);
    free(sorted);
}

struct cursor lost_list_open(struct slice list, struct knowledge *seen)
{
    struct cursor in = cursor_of(list);
    if (cursor_u8(&in) != FORMAT)
        in.failed = true;
    *seen = (struct knowledge){0};
    knowledge_decode(&in, seen);
    return in;
}

bool lost_list_is_valid(struct slice list)
{
    struct lost_decision previous = {.kind = LOST_PUT}, entry;
    struct knowledge seen;
    struct cursor in = lost_list_open(list, &seen);
    knowledge_release(&seen);
    for (; lost_list_next(&in, &entry); previous = entry)
        if (lost_list_compare(&previous, &entry) >= 0)
            return false;
    return !in.failed;
}

// --- pieces

static size_t piece_data_bytes(size_t list_bytes, size_t offset)
{
    return list_bytes - offset < PIECE_DATA_BYTES ? list_bytes - offset : PIECE_DATA_BYTES;
}

void lost_list_split(struct buf *list)
{
    struct buf pieces;
    CHECK(list->length <= LOST_LIST_BYTES_MAX);
    if (list->length <= LOST_PIECE_BYTES_MAX)
        return;
    uint64_t hash = hash64(buf_slice(list), 0);
    buf_init(&pieces, LOST_LIST_BYTES_MAX + LOST_PIECE_BYTES_MAX);
    for (size_t offset = 0; offset < list->length; offset += PIECE_DATA_BYTES) {
        buf_append_u8(&pieces, FORMAT_PIECE);
        buf_append_u64_be(&pieces, hash);
        buf_append_u32_be(&pieces, (uint32_t)list->length);
        buf_append_u32_be(&pieces, (uint32_t)offset);
        buf_append(&pieces, list->bytes + offset, piece_data_bytes(list->length, offset));
    }
    buf_release(list);
    *list = pieces;
}

bool lost_list_make(struct buf *out, const struct knowledge *seen, const struct buf *entries)
{
    buf_release(out);
    buf_init(out, LOST_LIST_BYTES_MAX);
    lost_list_encode(out, seen, buf_slice(entries));
    bool fits = !out->overflown && !entries->overflown;
    if (fits)
        lost_list_split(out);
    else
        buf_release(out);
    return fits;
}

struct slice lost_list_piece_at(struct slice pieces, size_t offset)
{
    CHECK(offset < pieces.length);
    size_t left = pieces.length - offset;
    return slice_of(pieces.bytes + offset,
                    left < LOST_PIECE_BYTES_MAX ? left : LOST_PIECE_BYTES_MAX);
}

bool lost_list_decode_piece(struct slice bytes, struct lost_piece *out)
{
    struct cursor in = cursor_of(bytes);
    bool has_header = cursor_u8(&in) == FORMAT_PIECE;
    out->list_hash = cursor_u64_be(&in);
    out->list_bytes = cursor_u32_be(&in);
    out->offset = cursor_u32_be(&in);
    out->bytes = cursor_bytes(&in, cursor_left(&in));
    return has_header && !in.failed && out->list_bytes <= LOST_LIST_BYTES_MAX &&
           out->offset < out->list_bytes && out->offset % PIECE_DATA_BYTES == 0 &&
           out->bytes.length == piece_data_bytes(out->list_bytes, out->offset);
}

void lost_upload_on_piece(struct lost_upload *upload, size_t end_offset, bool is_accepted)
{
    if (is_accepted && end_offset < upload->list.length) {
        upload->offset = end_offset;
        return;
    }
    buf_release(&upload->list);
    upload->is_answered = true;
    upload->is_accepted |= is_accepted;
}
