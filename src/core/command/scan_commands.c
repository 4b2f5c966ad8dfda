// KEYS, SCAN, RANDOMKEY and DBSIZE for scripts and MULTI. These versions run inside one
// transaction, so they are subject to its size limits. When a client sends these commands directly,
// front/resp handles them instead and lists the keys in pages.
//
// A SCAN cursor is a hash slot number, and a reply holds all matching keys of each slot that it
// covers.
#include "core/command/scan_commands.h"

#include "base/glob.h"
#include "core/command/command.h"
#include "core/txn/flush.h"

// Limits the pattern-matching work of one command. Matching one key costs up to (pattern length *
// key length) steps, and this is the maximum total.
#define MATCH_STEPS_MAX (UINT64_C(1) << 27)

struct walk {
    struct call *call;
    bool only_counts;
    const struct slice *pattern; // NULL matches every key
    const struct slice *type;    // NULL matches every type
    uint64_t visits_wanted;
    struct stamp flushed;
    uint64_t visits;
    uint64_t match_steps;
    uint64_t count;
    uint16_t last_slot;
    uint16_t next_cursor;
};

static bool is_wanted(struct walk *walk, struct slice key, const struct record *record)
{
    const struct txn *txn = walk->call->txn;
    if (!key_is_visible(record, walk->flushed, txn->setting.now_ms) ||
        !slice_begins(key, txn->scope) ||
        (walk->type != NULL && !argument_is(*walk->type, value_type_name(record->type))))
        return false;
    if (walk->pattern == NULL)
        return true;
    if (!slice_begins(key, glob_prefix(*walk->pattern)))
        return false;
    walk->match_steps += (key.length + 1) * walk->pattern->length;
    return walk->match_steps <= MATCH_STEPS_MAX && glob_matches(*walk->pattern, key);
}

static bool visit(void *context, struct slice name, const struct record *record)
{
    struct walk *walk = context;
    struct slice key;
    struct slice value;
    if (walk->visits >= walk->visits_wanted && store_key_slot(name) != walk->last_slot) {
        walk->next_cursor = store_key_slot(name);
        return false;
    }
    walk->visits++;
    walk->last_slot = store_key_slot(name);
    if (store_key_unpack(name, record, &key, &value) && is_wanted(walk, key, record)) {
        walk->count++;
        if (!walk->only_counts)
            writer_bytes(walk->call->out, key);
    }
    return walk->match_steps <= MATCH_STEPS_MAX;
}

// Writes the array of matching keys, or their number.
static void walk_from(struct walk *walk, unsigned slot)
{
    struct txn *txn = walk->call->txn;
    struct store_key first;
    struct store_key end;
    size_t mark = writer_mark(walk->call->out);
    store_key_make(&first, txn->setting.keyspace, slot, slice_of(NULL, 0));
    store_key_make(&end, txn->setting.keyspace, SLOTS, slice_of(NULL, 0));
    walk->flushed = txn_flushed(txn);
    txn_scan(txn, store_key_slice(&first), store_key_slice(&end), visit, walk);
    if (walk->match_steps > MATCH_STEPS_MAX)
        txn_fail(txn, ERR_TOO_LARGE);
    if (walk->only_counts)
        writer_integer(walk->call->out, (int64_t)walk->count);
    else
        writer_array_at(walk->call->out, mark, walk->count);
}

void scan_commands_keys(struct call *call)
{
    const struct slice *pattern = &call->arguments.items[1];
    walk_from(&(struct walk){.call = call, .pattern = pattern, .visits_wanted = UINT64_MAX}, 0);
}

void scan_commands_dbsize(struct call *call)
{
    walk_from(&(struct walk){.call = call, .only_counts = true, .visits_wanted = UINT64_MAX}, 0);
}

static bool read_scan_options(struct call *call, struct walk *walk)
{
    for (size_t i = 2; i < call_count(call); i += 2) {
        int64_t count = 0;
        bool has_value = i + 1 < call_count(call);
        if (has_value && call_is(call, i, "match")) {
            walk->pattern = &call->arguments.items[i + 1];
        } else if (has_value && call_is(call, i, "type")) {
            walk->type = &call->arguments.items[i + 1];
        } else if (!has_value || !call_is(call, i, "count")) {
            return call_syntax_error(call);
        } else if (call_integer(call, i + 1, &count) && (count > 0 || call_syntax_error(call))) {
            walk->visits_wanted = (uint64_t)count;
        } else {
            return false;
        }
    }
    return true;
}

static void scan(struct call *call)
{
    struct walk walk = {.call = call, .visits_wanted = 10};
    struct call listing = *call;
    struct writer found;
    int64_t slot = 0;
    if (!call_integer_in(call, 1, 0, SLOTS - 1, "invalid cursor", &slot) ||
        !read_scan_options(call, &walk))
        return;
    // In a SCAN reply, the next cursor comes before the keys, but it is known only after listing
    // them. The keys are therefore buffered separately.
    writer_init_nested(&found, call->out);
    listing.out = &found;
    walk.call = &listing;
    walk_from(&walk, (unsigned)slot);
    writer_array(call->out, 2);
    writer_integer_text(call->out, walk.next_cursor);
    buf_append_slice(&call->out->bytes, buf_slice(&found.bytes));
    if (found.bytes.overflown)
        txn_fail(call->txn, ERR_TOO_LARGE);
    buf_release(&found.bytes);
}

static bool take_first(void *context, struct slice name, const struct record *record)
{
    struct walk *walk = context;
    return visit(walk, name, record) && walk->count == 0;
}

// Returns the first key from a random slot on.
static void randomkey(struct call *call)
{
    struct txn *txn = call->txn;
    struct walk walk = {.call = call, .visits_wanted = UINT64_MAX, .flushed = txn_flushed(txn)};
    const unsigned starts[] = {(unsigned)rng_below(txn->setting.rng, SLOTS), 0};
    struct store_key first;
    struct store_key end;
    store_key_make(&end, txn->setting.keyspace, SLOTS, slice_of(NULL, 0));
    for (size_t i = 0; i < sizeof starts / sizeof *starts && walk.count == 0; i++) {
        store_key_make(&first, txn->setting.keyspace, starts[i], slice_of(NULL, 0));
        txn_scan(txn, store_key_slice(&first), store_key_slice(&end), take_first, &walk);
    }
    if (walk.count == 0)
        writer_null(call->out);
}

const struct command scan_commands[] = {
    {"dbsize", scan_commands_dbsize, 1, READS, .syntax = "",
     .summary = "Count the keys of the database"},
    {"keys", scan_commands_keys, 2, READS, .syntax = "pattern",
     .summary = "List the keys that match a pattern"},
    {"randomkey", randomkey, 1, READS, .syntax = "", .summary = "Return a random key"},
    {"scan", scan, -2, READS, .syntax = "cursor [MATCH pattern] [COUNT count] [TYPE type]",
     .summary = "Iterate over the keys of the database"},
    {0},
};
