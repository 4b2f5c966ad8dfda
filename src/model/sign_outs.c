#include "model/sign_outs.h"

#include "base/check.h"

#include <string.h>

bool sign_outs_cover(const struct sign_outs *list, struct browser_session session)
{
    for (unsigned i = 0; i < list->count; i++)
        if (list->sessions[i].id == session.id)
            return true;
    return session.end_s <= list->floor_s;
}

void sign_outs_add(struct sign_outs *list, struct browser_session session)
{
    if (sign_outs_cover(list, session))
        return;
    if (list->count == SIGN_OUTS_MAX) {
        if (list->sessions[0].end_s > list->floor_s)
            list->floor_s = list->sessions[0].end_s;
        memmove(list->sessions, list->sessions + 1, --list->count * sizeof *list->sessions);
    }
    list->sessions[list->count++] = session;
}

void browser_session_encode(struct buf *out, struct browser_session session)
{
    buf_append_u64_be(out, session.id);
    buf_append_varint(out, session.end_s);
}

struct browser_session browser_session_decode(struct cursor *in)
{
    uint64_t id = cursor_u64_be(in);
    return (struct browser_session){.id = id, .end_s = cursor_varint(in)};
}

void sign_outs_encode(struct buf *out, const struct sign_outs *list)
{
    buf_append_varint(out, list->floor_s);
    buf_append_varint(out, list->count);
    for (unsigned i = 0; i < list->count; i++)
        browser_session_encode(out, list->sessions[i]);
}

void sign_outs_decode(struct cursor *in, struct sign_outs *out)
{
    *out = (struct sign_outs){.floor_s = cursor_varint(in)};
    out->count = (uint8_t)cursor_varint_max(in, SIGN_OUTS_MAX);
    for (unsigned i = 0; i < out->count; i++)
        out->sessions[i] = browser_session_decode(in);
}

// Returns `table->count` if the token has no row.
static unsigned find_token_row(const struct sign_out_table *table, uint64_t token)
{
    unsigned row = 0;
    while (row < table->count && table->rows[row].token != token)
        row++;
    return row;
}

struct sign_outs sign_out_table_find(const struct sign_out_table *table, uint64_t token)
{
    unsigned row = find_token_row(table, token);
    return row < table->count ? table->rows[row].list : (struct sign_outs){0};
}

bool sign_out_table_has_room(const struct sign_out_table *table, uint64_t token)
{
    return find_token_row(table, token) < SIGN_OUT_TOKENS_MAX;
}

void sign_out_table_add(struct sign_out_table *table, uint64_t token,
                        struct browser_session session)
{
    unsigned row = find_token_row(table, token);
    CHECK(row < SIGN_OUT_TOKENS_MAX);
    if (row == table->count) {
        table->count++;
        table->rows[row].token = token;
        table->rows[row].list = (struct sign_outs){0};
    }
    sign_outs_add(&table->rows[row].list, session);
}

void sign_out_table_remove(struct sign_out_table *table, uint64_t token)
{
    unsigned row = find_token_row(table, token);
    if (row < table->count)
        table->rows[row] = table->rows[--table->count];
}

void sign_out_table_encode(struct buf *out, const struct sign_out_table *table)
{
    buf_append_varint(out, table->count);
    for (unsigned row = 0; row < table->count; row++) {
        buf_append_u64_be(out, table->rows[row].token);
        sign_outs_encode(out, &table->rows[row].list);
    }
}

void sign_out_table_decode(struct cursor *in, struct sign_out_table *out)
{
    out->count = (uint8_t)cursor_varint_max(in, SIGN_OUT_TOKENS_MAX);
    for (unsigned row = 0; row < out->count; row++) {
        out->rows[row].token = cursor_u64_be(in);
        sign_outs_decode(in, &out->rows[row].list);
    }
}
