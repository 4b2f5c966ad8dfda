// LCS: the longest common subsequence of two values, with the same result and reply as Redis.
#include "base/check.h"
#include "base/integer.h"
#include "front/resp/handlers.h"

#include <stdlib.h>

// Limits the dynamic-programming table of LCS, so that the event loop stalls for milliseconds at
// most.
enum { CELLS_MAX = 4 << 20, NONE = UINT32_MAX };

struct lcs {
    bool tells_length;
    bool tells_places;
    bool tells_lengths; // WITHMATCHLEN
    int64_t least_length;
    struct buf values[2];
    bool has_failed;
    // The dynamic-programming table: length_at(i, j) is the LCS length of the first i bytes of one
    // value and the first j bytes of the other.
    uint32_t *lengths;
};

// A run of bytes that occurs in both values. `first` and `last` are its inclusive offsets in each.
struct match {
    uint32_t first[2];
    uint32_t last[2];
};

static void end_lcs(void *work)
{
    struct lcs *lcs = work;
    buf_release(&lcs->values[0]);
    buf_release(&lcs->values[1]);
    free(lcs->lengths);
    free(lcs);
}

static uint32_t length_at(const struct lcs *lcs, size_t i, size_t j)
{
    return lcs->lengths[i * (lcs->values[1].length + 1) + j];
}

static void fill_table(struct lcs *lcs)
{
    const struct buf *a = &lcs->values[0];
    const struct buf *b = &lcs->values[1];
    uint32_t *next = lcs->lengths + b->length + 1;
    for (size_t i = 1; i <= a->length; i++) {
        *next++ = 0;
        for (size_t j = 1; j <= b->length; j++, next++) {
            uint32_t above = length_at(lcs, i - 1, j);
            uint32_t before = length_at(lcs, i, j - 1);
            if (a->bytes[i - 1] == b->bytes[j - 1])
                *next = length_at(lcs, i - 1, j - 1) + 1;
            else
                *next = above > before ? above : before;
        }
    }
}

static bool write_match(const struct lcs *lcs, const struct match *match, struct writer *out)
{
    int64_t length = match->last[0] - match->first[0] + 1;
    if (match->first[0] == NONE || length < lcs->least_length)
        return false;
    writer_array(out, 2 + (size_t)lcs->tells_lengths);
    for (int i = 0; i < 2; i++) {
        writer_array(out, 2);
        writer_integer(out, match->first[i]);
        writer_integer(out, match->last[i]);
    }
    if (lcs->tells_lengths)
        writer_integer(out, length);
    return true;
}

// Backtracks through the table of LCS lengths. Writes the longest common subsequence to `common`
// and its byte ranges in the two values to `matches`.
static size_t walk_back(const struct lcs *lcs, uint8_t *common, struct writer *matches)
{
    uint32_t i = (uint32_t)lcs->values[0].length;
    uint32_t j = (uint32_t)lcs->values[1].length;
    struct match match = {.first = {NONE, NONE}};
    size_t left = length_at(lcs, i, j);
    size_t count = 0;
    while (i > 0 && j > 0) {
        if (lcs->values[0].bytes[i - 1] == lcs->values[1].bytes[j - 1]) {
            i--;
            j--;
            if (match.first[0] == NONE)
                match = (struct match){.last = {i, j}};
            match.first[0] = i;
            match.first[1] = j;
            common[--left] = lcs->values[0].bytes[i];
            continue;
        }
        count += write_match(lcs, &match, matches);
        match.first[0] = NONE;
        if (length_at(lcs, i - 1, j) > length_at(lcs, i, j - 1))
            i--;
        else
            j--;
    }
    return count + write_match(lcs, &match, matches);
}

static void answer(struct client *client)
{
    struct lcs *lcs = client->work;
    struct writer *out = &client->out;
    struct writer matches;
    size_t cells = (lcs->values[0].length + 1) * (lcs->values[1].length + 1);
    if (lcs->has_failed)
        return;
    if (cells > CELLS_MAX) {
        writer_error(
            out,
            "ERR the values are too long for LCS: the product of their lengths must not exceed %d",
            CELLS_MAX);
        return;
    }
    lcs->lengths = memory_zeroed(cells, sizeof *lcs->lengths);
    fill_table(lcs);
    uint32_t length = length_at(lcs, lcs->values[0].length, lcs->values[1].length);
    if (lcs->tells_length) {
        writer_integer(out, length);
        return;
    }
    uint8_t *common = memory_zeroed(length + 1, 1);
    writer_init(&matches);
    size_t count = walk_back(lcs, common, &matches);
    if (lcs->tells_places) {
        writer_map(out, 2);
        writer_text(out, "matches");
        writer_array(out, count);
        buf_append_slice(&out->bytes, buf_slice(&matches.bytes));
        writer_text(out, "len");
        writer_integer(out, length);
    } else {
        writer_bytes(out, slice_of(common, length));
    }
    buf_release(&matches.bytes);
    free(common);
}

static void respond(struct client *client, unsigned place, const struct reply *reply)
{
    struct lcs *lcs = client->work;
    if (reply->error == ERR_OK || reply->error == ERR_NOT_FOUND)
        buf_append_slice(&lcs->values[place], reply->value);
    else if (!lcs->has_failed)
        client_fail(client, reply->error);
    lcs->has_failed |= reply->error != ERR_OK && reply->error != ERR_NOT_FOUND;
}

static enum err take_options(struct client *client, struct lcs *lcs)
{
    size_t count = client_argument_count(client);
    enum err error = ERR_OK;
    for (size_t i = 3; i < count && error == ERR_OK; i++) {
        if (client_argument_is(client, i, "len"))
            lcs->tells_length = true;
        else if (client_argument_is(client, i, "idx"))
            lcs->tells_places = true;
        else if (client_argument_is(client, i, "withmatchlen"))
            lcs->tells_lengths = true;
        else if (client_argument_is(client, i, "minmatchlen") && i + 1 < count)
            error = integer_read(client_argument(client, ++i), &lcs->least_length)
                        ? ERR_OK
                        : ERR_NOT_INTEGER;
        else
            error = ERR_INVALID;
    }
    return error;
}

void handle_lcs(struct client *client)
{
    struct lcs options = {0};
    struct request requests[2] = {{.kind = REQUEST_READ}, {.kind = REQUEST_READ}};
    enum err error = take_options(client, &options);
    if (error == ERR_NOT_INTEGER) {
        client_fail(client, error);
    } else if (error != ERR_OK) {
        writer_error(&client->out, "ERR syntax error");
    } else if (options.tells_length && options.tells_places) {
        writer_error(&client->out,
                     "ERR If you want both the length and indexes, please just use IDX.");
    } else if (client_key(client, 1, &requests[0]) && client_key(client, 2, &requests[1])) {
        struct lcs *lcs = memory_zeroed(1, sizeof *lcs);
        *lcs = options;
        buf_init(&lcs->values[0], VALUE_BYTES_MAX);
        buf_init(&lcs->values[1], VALUE_BYTES_MAX);
        client->work = lcs;
        client->end_work = end_lcs;
        client_then(client, answer);
        client_ask(client, 0, &requests[0], respond);
        client_ask(client, 1, &requests[1], respond);
    }
}
