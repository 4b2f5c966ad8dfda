#include "batch.h"

#include "base/hash.h"

#include <inttypes.h>
#include <math.h>
#include <stdlib.h>

enum {
    JOB_BYTES = 200,
    WIDE_BYTES = 16000,
    HUGE_BYTES = 1000 * 1000,
    LARGE_BYTES = 8 * 1000 * 1000,
    LARGE_ONE_IN = 10000,
    FRACTION_STEPS = 1 << 30,
    COMMANDS_MAX = 100,
    SMALL_HASH_FIELDS = 10,
    SMALL_VALUE_BYTES = 20,
    RANGE_ELEMENTS = 100,
    // A member is removed this many additions after it was added, when it has surely arrived.
    REMOVAL_LAG = 1000,
    // A prime. Its multiples visit all members in a scattered order.
    MEMBER_STRIDE = 7919,
    // Of ten commands of the session workload, these many refresh a session or create a brief one.
    SESSION_REFRESHES = 2,
    SESSION_CREATIONS = 1
};

static const char LIMITER[] = "local n = redis.call('INCR', KEYS[1]) "
                              "if n == 1 then redis.call('EXPIRE', KEYS[1], 60) end return n";

struct batch_kind {
    const char *name;
    void (*append)(struct batch *batch, struct buf *out);
    unsigned replies;
};

// The logarithm of a Zipf-distributed rank with exponent 1 is close to uniform.
static uint64_t choose(struct batch *batch)
{
    struct workload *workload = batch->workload;
    if (batch->fills)
        return batch->sent % workload->keys;
    if (batch->keys != 0)
        return rng_below(&workload->rng, batch->keys);
    double fraction = (double)rng_below(&workload->rng, FRACTION_STEPS) / FRACTION_STEPS;
    return (uint64_t)pow((double)workload->keys, fraction) - 1;
}

// Appends an array header and the first arguments, which are separated by spaces in `words`.
static void begin(struct buf *out, unsigned count, const char *words)
{
    buf_append_format(out, "*%u\r\n", count);
    while (*words != '\0') {
        size_t length = strcspn(words, " ");
        buf_append_format(out, "$%zu\r\n%.*s\r\n", length, (int)length, words);
        words += length + (words[length] == ' ');
    }
}

static void add_name(struct batch *batch, struct buf *out, const char *prefix)
{
    buf_append_format(out, "$%zu\r\n%s%08" PRIu64 "\r\n", strlen(prefix) + 8, prefix,
                      choose(batch));
}

// Each value begins with a random number, so that a write never repeats what is stored.
static void add_value(const struct batch *batch, struct buf *out, size_t length)
{
    buf_append_format(out, "$%zu\r\n", length);
    buf_append_u64_be(out, rng_u64(&batch->workload->rng));
    length -= sizeof(uint64_t);
    while (length > 0) {
        size_t part = length < WORKLOAD_VALUE_BYTES_MAX ? length : WORKLOAD_VALUE_BYTES_MAX;
        buf_append_slice(out, slice_of(batch->workload->value, part));
        length -= part;
    }
    buf_append_slice(out, slice_of_text("\r\n"));
}

static void set(struct batch *batch, struct buf *out)
{
    begin(out, 3, "SET");
    add_name(batch, out, "key-");
    add_value(batch, out, WORKLOAD_VALUE_BYTES);
}

static void get(struct batch *batch, struct buf *out)
{
    begin(out, 2, "GET");
    add_name(batch, out, "key-");
}

static void half_reads(struct batch *batch, struct buf *out)
{
    if (rng_below(&batch->workload->rng, 2) == 0)
        set(batch, out);
    else
        get(batch, out);
}

static void set_wide(struct batch *batch, struct buf *out)
{
    begin(out, 3, "SET");
    add_name(batch, out, "wide-");
    add_value(batch, out, WIDE_BYTES);
}

static void set_huge(struct batch *batch, struct buf *out)
{
    begin(out, 3, "SET");
    add_name(batch, out, "huge-");
    add_value(batch, out, HUGE_BYTES);
}

static void set_beside_large(struct batch *batch, struct buf *out)
{
    if (batch->sent % LARGE_ONE_IN != LARGE_ONE_IN / 2) {
        set(batch, out);
        return;
    }
    begin(out, 3, "SET large");
    add_value(batch, out, LARGE_BYTES);
}

static void push_or_pop(struct batch *batch, struct buf *out)
{
    if (!batch->fills && batch->sent % 2 == 1) {
        begin(out, 2, "RPOP list");
        return;
    }
    begin(out, 3, "LPUSH list");
    add_value(batch, out, WORKLOAD_VALUE_BYTES);
}

static void push_or_take_job(struct batch *batch, struct buf *out)
{
    if (!batch->fills && batch->sent % 2 == 1) {
        begin(out, 3, "BRPOP jobs 0");
        return;
    }
    begin(out, 3, "LPUSH jobs");
    add_value(batch, out, JOB_BYTES);
}

static void hset(struct batch *batch, struct buf *out)
{
    begin(out, 4, "HSET hash");
    add_name(batch, out, "field-");
    add_value(batch, out, WORKLOAD_VALUE_BYTES);
}

// Adds a member that is not in the set, or removes one that is, so that each command writes.
static void add_or_remove(struct batch *batch, struct buf *out)
{
    uint64_t step = batch->sent / 2;
    bool removes = !batch->fills && batch->sent % 2 == 1;
    begin(out, 3, removes ? "SREM set" : "SADD set");
    if (batch->fills) {
        add_name(batch, out, "member-");
        return;
    }
    uint64_t number = batch->first_member + step + (removes ? 0 : REMOVAL_LAG);
    buf_append_format(out, "$16\r\nmember-%08" PRIu64 "+\r\n",
                      number * MEMBER_STRIDE % batch->workload->keys);
}

static void xadd(struct batch *batch, struct buf *out)
{
    begin(out, 5, "XADD stream * field");
    add_value(batch, out, WORKLOAD_VALUE_BYTES);
}

static void zadd(struct batch *batch, struct buf *out)
{
    begin(out, 4, "ZADD scores");
    buf_append_format(out, "$8\r\n%08" PRIu64 "\r\n",
                      rng_below(&batch->workload->rng, WORKLOAD_KEYS_MAX));
    add_name(batch, out, "member-");
}

static void get_absent(struct batch *batch, struct buf *out)
{
    begin(out, 2, "GET");
    add_name(batch, out, "absent-");
}

static void mget(struct batch *batch, struct buf *out)
{
    begin(out, 1 + RANGE_ELEMENTS, "MGET");
    for (unsigned i = 0; i < RANGE_ELEMENTS; i++)
        add_name(batch, out, "key-");
}

static void hget(struct batch *batch, struct buf *out)
{
    begin(out, 3, "HGET hash");
    add_name(batch, out, "field-");
}

static void sismember(struct batch *batch, struct buf *out)
{
    begin(out, 3, "SISMEMBER set");
    add_name(batch, out, "member-");
}

static void zrank(struct batch *batch, struct buf *out)
{
    begin(out, 3, "ZRANK scores");
    add_name(batch, out, "member-");
}

static void zrange(struct batch *batch, struct buf *out)
{
    (void)batch;
    begin(out, 5, "ZRANGE scores 0 99 WITHSCORES");
}

static void lrange(struct batch *batch, struct buf *out)
{
    (void)batch;
    begin(out, 4, "LRANGE list 0 99");
}

static void xrange(struct batch *batch, struct buf *out)
{
    (void)batch;
    begin(out, 6, "XRANGE stream - + COUNT 100");
}

static void publish(struct batch *batch, struct buf *out)
{
    begin(out, 3, "PUBLISH channel");
    add_value(batch, out, WORKLOAD_VALUE_BYTES);
}

static void count_in_hash(struct batch *batch, struct buf *out)
{
    begin(out, 4, "HINCRBY");
    add_name(batch, out, "user-");
    buf_append_slice(out, slice_of_text("$6\r\nvisits\r\n$1\r\n1\r\n"));
}

static void update_small_hash(struct batch *batch, struct buf *out)
{
    unsigned fields = batch->fills ? SMALL_HASH_FIELDS : 1;
    begin(out, 2 + 2 * fields, "HSET");
    add_name(batch, out, "user-");
    for (unsigned i = 0; i < fields; i++) {
        buf_append_format(out, "$7\r\nfield-%" PRIu64 "\r\n",
                          (batch->sent + i) % SMALL_HASH_FIELDS);
        add_value(batch, out, SMALL_VALUE_BYTES);
    }
}

static void read_small_hash(struct batch *batch, struct buf *out)
{
    begin(out, 2, "HGETALL");
    add_name(batch, out, "user-");
}

static void count_in_transaction(struct batch *batch, struct buf *out)
{
    uint64_t number = choose(batch);
    begin(out, 1, "MULTI");
    begin(out, 2, "INCR");
    buf_append_format(out, "$13\r\nrate-%08" PRIu64 "\r\n", number);
    begin(out, 3, "EXPIRE");
    buf_append_format(out, "$13\r\nrate-%08" PRIu64 "\r\n$4\r\n3600\r\n", number);
    begin(out, 1, "EXEC");
}

static void load_script(struct batch *batch, struct buf *out)
{
    (void)batch;
    begin(out, 3, "SCRIPT LOAD");
    buf_append_format(out, "$%zu\r\n%s\r\n", strlen(LIMITER), LIMITER);
}

static void limit_rate(struct batch *batch, struct buf *out)
{
    begin(out, 4, "EVALSHA");
    buf_append_format(out, "$%d\r\n%s\r\n$1\r\n1\r\n", SHA1_HEX_BYTES, batch->limiter.text);
    add_name(batch, out, "limit-");
}

// The key looks like a UUID, so its place is random in every order.
static void add_session_key(struct buf *out, uint64_t number)
{
    struct hash128 id = hash128(slice_of(&number, sizeof number), 0);
    buf_append_format(out, "$40\r\nsession:%016" PRIx64 "%016" PRIx64 "\r\n", id.high, id.low);
}

// Values differ in all their bytes, so a server gains little by compressing them.
static void put_session(struct batch *batch, struct buf *out, uint64_t number, const char *ttl_s)
{
    struct workload *workload = batch->workload;
    size_t offset = rng_below(&workload->rng, WORKLOAD_VALUE_BYTES_MAX - WORKLOAD_VALUE_BYTES);
    begin(out, 5, "SET");
    add_session_key(out, number);
    buf_append_format(out, "$%d\r\n%.*s\r\n$2\r\nEX\r\n$%zu\r\n%s\r\n", WORKLOAD_VALUE_BYTES,
                      WORKLOAD_VALUE_BYTES, workload->value + offset, strlen(ttl_s), ttl_s);
}

static void use_session(struct batch *batch, struct buf *out)
{
    struct rng *rng = &batch->workload->rng;
    uint64_t share = rng_below(rng, 10);
    if (batch->fills || share < SESSION_REFRESHES) {
        put_session(batch, out, choose(batch), "86400");
    } else if (share < SESSION_REFRESHES + SESSION_CREATIONS) {
        put_session(batch, out, rng_u64(rng), "10");
    } else {
        begin(out, 2, "GET");
        add_session_key(out, choose(batch));
    }
}

static const struct batch_kind KINDS[] = {{"set", set, 1},
                                          {"get", get, 1},
                                          {"half", half_reads, 1},
                                          {"wide", set_wide, 1},
                                          {"huge", set_huge, 1},
                                          {"large", set_beside_large, 1},
                                          {"list", push_or_pop, 1},
                                          {"queue", push_or_take_job, 1},
                                          {"hset", hset, 1},
                                          {"members", add_or_remove, 1},
                                          {"xadd", xadd, 1},
                                          {"zadd", zadd, 1},
                                          {"script", load_script, 1},
                                          {"limit", limit_rate, 1},
                                          {"absent", get_absent, 1},
                                          {"mget", mget, 1},
                                          {"hget", hget, 1},
                                          {"sismember", sismember, 1},
                                          {"zrank", zrank, 1},
                                          {"zrange", zrange, 1},
                                          {"lrange", lrange, 1},
                                          {"xrange", xrange, 1},
                                          {"publish", publish, 1},
                                          {"hincrby", count_in_hash, 1},
                                          {"small", update_small_hash, 1},
                                          {"hgetall", read_small_hash, 1},
                                          {"session", use_session, 1},
                                          {"multi", count_in_transaction, 4}};

bool batch_init(struct batch *batch, struct workload *workload, const char *name)
{
    bool fills = strncmp(name, FILL_PREFIX, strlen(FILL_PREFIX)) == 0;
    if (!fills && strncmp(name, BATCH_PREFIX, strlen(BATCH_PREFIX)) != 0)
        return false;
    name += strlen(fills ? FILL_PREFIX : BATCH_PREFIX);
    size_t length = strcspn(name, ":");
    uint64_t numbers[3];
    const char *rest = name + length;
    for (size_t i = 0; i < 3; i++) {
        char *end;
        if (*rest != ':')
            return false;
        numbers[i] = strtoull(rest + 1, &end, 10);
        rest = end;
    }
    *batch = (struct batch){.workload = workload,
                            .commands = (unsigned)numbers[0],
                            .keys = numbers[1],
                            .waits = (unsigned)numbers[2],
                            .fills = fills,
                            .limiter = sha1_hex_of(slice_of_text(LIMITER))};
    for (size_t i = 0; i < sizeof KINDS / sizeof KINDS[0]; i++)
        if (slice_equal(slice_of(name, length), slice_of_text(KINDS[i].name)))
            batch->kind = &KINDS[i];
    return batch->kind != NULL && *rest == '\0' && numbers[0] > 0 && numbers[0] <= COMMANDS_MAX &&
           batch->keys <= WORKLOAD_KEYS_MAX;
}

unsigned batch_replies(const struct batch *batch)
{
    return batch->commands * batch->kind->replies + (batch->waits > 0);
}

void batch_next(void *context, struct buf *out)
{
    struct batch *batch = context;
    if (batch->sent == 0)
        batch->first_member = rng_below(&batch->workload->rng, batch->workload->keys);
    for (unsigned i = 0; i < batch->commands; i++, batch->sent++)
        batch->kind->append(batch, out);
    if (batch->waits > 0)
        begin(out, 3, batch->waits == 1 ? "WAIT 1 0" : "WAIT 2 0");
}
