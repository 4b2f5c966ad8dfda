// LCS: the longest common subsequence of two values, with the same result and reply as Redis.
#include "base/check.h"
#include "core/command/command.h"

#include <stdlib.h>

// Limits the dynamic-programming table of LCS, so that the event loop stalls for milliseconds at
// most.
enum { CELLS_MAX = 4 << 20, NONE = UINT32_MAX };

struct lcs {
    bool wants_length;
    bool wants_matches;
    bool wants_match_lengths; // WITHMATCHLEN
    int64_t least_length;
    struct slice values[2];
    // The dynamic-programming table: length_at(i, j) is the LCS length of the first i bytes of one
    // value and the first j bytes of the other.
    uint32_t *lengths;
};

// A run of bytes that occurs in both values. `first` and `last` are its inclusive offsets in each.
struct lcs_match {
    uint32_t first[2];
    uint32_t last[2];
};

static uint32_t length_at(const struct lcs *lcs, size_t i, size_t j)
{
    return lcs->lengths[i * (lcs->values[1].length + 1) + j];
}

static void fill_table(struct lcs *lcs)
{
    const struct slice *a = &lcs->values[0];
    const struct slice *b = &lcs->values[1];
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

static bool write_match(const struct lcs *lcs, const struct lcs_match *match, struct writer *out)
{
    int64_t length = match->last[0] - match->first[0] + 1;
    if (!lcs->wants_matches || match->first[0] == NONE || length < lcs->least_length)
        return false;
    writer_array(out, 2 + (size_t)lcs->wants_match_lengths);
    for (int i = 0; i < 2; i++) {
        writer_array(out, 2);
        writer_integer(out, match->first[i]);
        writer_integer(out, match->last[i]);
    }
    if (lcs->wants_match_lengths)
        writer_integer(out, length);
    return true;
}

// Backtracks through the table of LCS lengths. Writes the longest common subsequence to `common`
// and, with IDX, its byte ranges in the two values to `matches`.
static size_t walk_back(const struct lcs *lcs, uint8_t *common, struct writer *matches)
{
    uint32_t i = (uint32_t)lcs->values[0].length;
    uint32_t j = (uint32_t)lcs->values[1].length;
    struct lcs_match match = {.first = {NONE, NONE}};
    size_t left = length_at(lcs, i, j);
    size_t count = 0;
    while (i > 0 && j > 0) {
        if (lcs->values[0].bytes[i - 1] == lcs->values[1].bytes[j - 1]) {
            i--;
            j--;
            if (match.first[0] == NONE)
                match = (struct lcs_match){.last = {i, j}};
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

static void write_lcs_result(const struct lcs *lcs, struct writer *out)
{
    uint32_t length = length_at(lcs, lcs->values[0].length, lcs->values[1].length);
    if (lcs->wants_length) {
        writer_integer(out, length);
        return;
    }
    uint8_t *common = memory_zeroed(length + 1, 1);
    if (lcs->wants_matches) {
        writer_map(out, 2);
        writer_text(out, "matches");
    }
    size_t mark = writer_mark(out);
    size_t count = walk_back(lcs, common, out);
    if (lcs->wants_matches) {
        writer_array_at(out, mark, count);
        writer_text(out, "len");
        writer_integer(out, length);
    } else {
        writer_bytes(out, slice_of(common, length));
    }
    free(common);
}

static bool parse_lcs_options(struct call *call, struct lcs *lcs)
{
    for (size_t i = 3; i < call_count(call); i++) {
        if (call_is(call, i, "len"))
            lcs->wants_length = true;
        else if (call_is(call, i, "idx"))
            lcs->wants_matches = true;
        else if (call_is(call, i, "withmatchlen"))
            lcs->wants_match_lengths = true;
        else if (!call_is(call, i, "minmatchlen") || i + 1 == call_count(call))
            return call_syntax_error(call);
        else if (!call_integer(call, ++i, &lcs->least_length))
            return false;
    }
    if (lcs->wants_length && lcs->wants_matches)
        return call_error(call, "If you want both the length and indexes, please just use IDX.");
    return true;
}

static void find_lcs(struct call *call)
{
    struct lcs lcs = {0};
    struct key key;
    for (size_t i = 0; i < 2; i++) {
        if (key_open(call->txn, call_argument(call, 1 + i), &key) && key.type != VALUE_STRING) {
            call_error(call, "The specified keys must contain string values");
            return;
        }
        lcs.values[i] = key.value;
    }
    if (!parse_lcs_options(call, &lcs))
        return;
    size_t cells = (lcs.values[0].length + 1) * (lcs.values[1].length + 1);
    if (cells > CELLS_MAX) {
        writer_error(
            call->out,
            "ERR the values are too long for LCS: the product of their lengths must not exceed %d",
            CELLS_MAX);
        return;
    }
    lcs.lengths = memory_zeroed(cells, sizeof *lcs.lengths);
    fill_table(&lcs);
    write_lcs_result(&lcs, call->out);
    free(lcs.lengths);
    // Count the LCS table as bytes read, so that a pipeline of expensive LCS commands is split into
    // several requests.
    call->txn->read_bytes += cells * sizeof *lcs.lengths;
}

const struct command lcs_commands[] = {
    {"lcs",
     find_lcs,
     -3,
     READS | PORTABLE,
     {1, 2, 1},
     .syntax = "key key [LEN] [IDX] [MINMATCHLEN length] [WITHMATCHLEN]",
     .summary = "Return the longest common subsequence of two values"},
    {0},
};
