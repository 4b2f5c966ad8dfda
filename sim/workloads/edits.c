// BITFIELD on strings of a few kilobytes, whose changes travel as deltas (rule 69) and whose reads
// come from the cache (rule 71). Each bit is set once. A read at any node shows every bit that was
// acknowledged before it began, and no bit that nobody has set.
#include "sim/workloads/workload.h"

enum {
    BITMAPS = 3,
    BITMAP_BYTES = 1500, // one record, unless the run has pages of a few hundred bytes
    LAST_BIT = 8 * BITMAP_BYTES - 1,
    BIT_STRIDE = 7919, // a prime, which scatters the edits over distinct bits
    BITMAP_TTL_SECONDS = 9000000
};

struct bit_edit {
    uint64_t sent_us;
    uint64_t acknowledged_us; // 0 unless it was acknowledged
};

// The edit with the number `n` belongs to the bitmap `n % BITMAPS`.
struct bitmap_edits {
    struct bit_edit all[WORKLOAD_ACTS_MAX];
    unsigned count;
};

static unsigned bit_of_edit(unsigned number)
{
    return number * BIT_STRIDE % LAST_BIT;
}

// Returns the bytes of the bitmap in a reply to GET, or an empty slice for null.
static struct slice bitmap_in_reply(struct slice reply)
{
    if (reply.length < BITMAP_BYTES + 2)
        return slice_of(NULL, 0);
    return slice_of(reply.bytes + reply.length - BITMAP_BYTES - 2, BITMAP_BYTES);
}

static void check_bitmap(struct workload *workload, unsigned index, struct slice reply,
                         uint64_t sent_us)
{
    const struct bitmap_edits *edits = workload->state;
    uint8_t unexplained[BITMAP_BYTES] = {0};
    uint8_t *at = unexplained;
    (void)slice_copy_to(&at, bitmap_in_reply(reply));
    for (unsigned number = index; number < edits->count; number += BITMAPS) {
        const struct bit_edit *edit = &edits->all[number];
        unsigned bit = bit_of_edit(number);
        unsigned mask = 0x80u >> bit % 8;
        bool is_due = edit->acknowledged_us != 0 && edit->acknowledged_us < sent_us;
        if (is_due && (unexplained[bit / 8] & mask) == 0 &&
            !ledger_excuses_write(&workload->cluster->ledger, workload_key(workload, "bm%u", index),
                                  edit->sent_us, edit->acknowledged_us))
            cluster_sim_loss(workload->cluster, "bitmap %u lacks the acknowledged bit %u", index,
                             bit);
        unexplained[bit / 8] &= (uint8_t)~mask;
    }
    for (unsigned i = 0; i < BITMAP_BYTES; i++)
        if (unexplained[i] != 0)
            cluster_sim_loss(workload->cluster, "nobody has set byte %u of bitmap %u", i, index);
}

static void on_bit_set(const struct pipeline *pipeline, struct cursor replies)
{
    struct bitmap_edits *edits = pipeline->workload->state;
    struct slice reply = redis_reply_next(&replies);
    cluster_sim_trace(pipeline->workload->cluster, "edit %u: %.*s", pipeline->items[0],
                      REDIS_REPLY_TEXT(reply));
    if (redis_reply_error(reply) == ERR_OK)
        edits->all[pipeline->items[0]] =
            (struct bit_edit){pipeline->sent_us, workload_now_us(pipeline->workload)};
}

// The second field gives a new bitmap its full length in the same write.
static void set_next_bit(struct workload *workload)
{
    struct bitmap_edits *edits = workload->state;
    struct pipeline *pipeline = workload_open_pipeline(workload, on_bit_set);
    unsigned number = pipeline->items[0] = edits->count++;
    redis_client_add(pipeline->client, "bitfield bm%u set u1 %u 1 set u1 %u 0", number % BITMAPS,
                     bit_of_edit(number), LAST_BIT);
    if (workload_draw(workload, 4) == 0)
        redis_client_add(pipeline->client, "expire bm%u %u", number % BITMAPS, BITMAP_TTL_SECONDS);
    redis_client_send(pipeline->client);
}

static void on_bitmap_read(const struct pipeline *pipeline, struct cursor replies)
{
    for (struct slice reply; (reply = redis_reply_next(&replies)).length > 0;)
        if (redis_reply_error(reply) == ERR_OK)
            check_bitmap(pipeline->workload, pipeline->items[0], reply, pipeline->sent_us);
}

// The second read of a string puts it into the cache.
static void read_bitmap_twice(struct workload *workload)
{
    struct pipeline *pipeline = workload_open_pipeline(workload, on_bitmap_read);
    unsigned index = pipeline->items[0] = workload_draw(workload, BITMAPS);
    redis_client_add(pipeline->client, "get bm%u;get bm%u", index, index);
    redis_client_send(pipeline->client);
}

static void edits_act(struct workload *workload)
{
    set_next_bit(workload);
    if (workload_draw(workload, 2) == 0)
        read_bitmap_twice(workload);
}

static void edits_review(struct workload *workload)
{
    for (unsigned index = 0; index < BITMAPS; index++) {
        struct slice reply = workload_ask(workload, "get bm%u", index);
        if (reply.length > 0)
            check_bitmap(workload, index, reply, UINT64_MAX);
    }
}

static void edits_check(struct workload *workload)
{
    for (unsigned index = 0; index < BITMAPS; index++)
        (void)workload_ask(workload, "del bm%u", index);
}

const struct workload_kind edit_workload = {.choice = CHOICE_EDITS,
                                            .state_bytes = sizeof(struct bitmap_edits),
                                            .act = edits_act,
                                            .check = edits_check,
                                            .review = edits_review};
