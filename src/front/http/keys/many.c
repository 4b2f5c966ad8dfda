// POST /v1/kv/<keyspace> writes many keys in one request, for imports and restores.
//
// In a keyspace with one primary, a group of keys shares a transaction. Elsewhere each key is a
// separate write. The writes run concurrently, so that they share disk syncs and
// network round trips. Entries that have already expired are skipped, and so are existing keys if
// the body begins with SNAPSHOT_IF_ABSENT.
//
// The chunks of a large collection must be sent in order, each after the reply to the previous one.
#include "base/check.h"
#include "core/executor/load.h"
#include "front/http/server/handlers.h"
#include "front/http/server/target.h"
#include "json/members.h"
#include "model/value_type.h"

#include <stdlib.h>

enum { GROUP_ENTRIES_MAX = 128, GROUP_BYTES = 64 << 10 };

struct many_work {
    bool is_strong;
    bool forms_groups;
    bool if_absent;
    uint32_t keyspace;
    uint8_t channel_bytes[KEYSPACE_NAME_BYTES_MAX];
    struct slice channel;
    struct cursor in; // the entries of the body that have not been submitted
    uint64_t now_ms;
    uint64_t written;    // the keys whose last entry was submitted, and not skipped
    bool writing;        // write_more is running, so a reply callback must not call it recursively
    struct reply failed; // the reply to the first failed write; ERR_OK if none
};

static void write_more(struct exchange *exchange);

static void respond_many_writes(struct exchange *exchange, const struct reply *reply)
{
    struct many_work *work = exchange->work;
    struct cursor skipped = cursor_of(reply->value);
    if (work->if_absent && work->is_strong && reply->error == ERR_OK)
        work->written -= cursor_varint(&skipped);
    else if (work->if_absent && !work->is_strong && reply->error == ERR_MISMATCH)
        work->written--;
    else if (reply->error != ERR_OK && work->failed.error == ERR_OK)
        work->failed = (struct reply){.error = reply->error, .awaited = reply->awaited};
    if (!work->writing)
        write_more(exchange);
}

static bool is_plain(const struct snapshot_entry *entry)
{
    return entry->type == VALUE_STRING && key_is_valid(entry->key);
}

static bool has_expired(const struct many_work *work, const struct snapshot_entry *entry)
{
    return entry->expiry_ms != 0 && entry->expiry_ms <= work->now_ms;
}

// Consumes the further entries of the group that begins at `start`.
static void extend_group(struct many_work *work, const uint8_t *start)
{
    struct cursor ahead = work->in;
    struct snapshot_entry entry;
    for (unsigned count = 1; count < GROUP_ENTRIES_MAX && snapshot_entry_next(&ahead, &entry) &&
                             ahead.next - start <= GROUP_BYTES && !has_expired(work, &entry);
         count++) {
        work->in = ahead;
        work->written += snapshot_entry_chunk(&entry).is_last;
    }
}

static void load_entries(struct exchange *exchange, struct slice entries)
{
    const struct many_work *work = exchange->work;
    struct buf conditional;
    buf_init(&conditional, SIZE_MAX);
    if (work->if_absent) {
        snapshot_entries_append_if_absent(&conditional, entries);
        entries = buf_slice(&conditional);
    }
    const struct request request = load_request(work->keyspace, entries);
    exchange_ask(exchange, &request, respond_many_writes);
    buf_release(&conditional);
}

static void write_next(struct exchange *exchange)
{
    struct many_work *work = exchange->work;
    const uint8_t *start = work->in.next;
    struct snapshot_entry entry;
    if (!snapshot_entry_next(&work->in, &entry) || has_expired(work, &entry))
        return;
    struct request request = {.kind = REQUEST_PUT,
                              .keyspace = work->keyspace,
                              .channel = work->channel,
                              .key = entry.key,
                              .value = entry.value,
                              .item.condition = work->if_absent ? CONDITION_ABSENT : CONDITION_NONE,
                              .item.expiry_ms = entry.expiry_ms};
    work->written += snapshot_entry_chunk(&entry).is_last;
    if (work->forms_groups)
        extend_group(work, start);
    if (work->forms_groups || !is_plain(&entry) || (work->if_absent && work->is_strong))
        load_entries(exchange, slice_of(start, (size_t)(work->in.next - start)));
    else
        exchange_ask(exchange, &request, respond_many_writes);
}

static void write_more(struct exchange *exchange)
{
    struct many_work *work = exchange->work;
    work->writing = true;
    while (work->failed.error == ERR_OK && exchange->asked < EXCHANGE_ASKED_MAX &&
           cursor_left(&work->in) > 0)
        write_next(exchange);
    work->writing = false;
    if (exchange->asked > 0)
        return;
    if (work->failed.error != ERR_OK) {
        exchange_fail_put(exchange, &work->failed);
        return;
    }
    json_t *answer = exchange_success();
    members_put_number(answer, "written", work->written);
    exchange_answer(exchange, 200, answer);
}

// Validates the whole request body before the first write, so that a malformed request changes
// nothing.
static bool is_well_formed(struct exchange *exchange, struct slice entries, bool is_strong)
{
    struct cursor in = cursor_of(entries);
    struct snapshot_entry entry;
    bool good = true;
    while (good && snapshot_entry_next(&in, &entry))
        good = is_strong ? snapshot_entry_is_known(&entry) : is_plain(&entry);
    if (good && !in.failed)
        return true;
    if (good || is_strong)
        exchange_fail(exchange, 400, "invalid",
                      "the body is not in the entry format that /v1/snapshots returns");
    else
        exchange_fail(exchange, 400, "invalid",
                      "this keyspace accepts only strings with keys of 1 to %d bytes; write "
                      "collections and other keys to a strong keyspace",
                      KEY_BYTES_MAX);
    return false;
}

// Returns why the entry may not be written, or ERR_OK. A library needs the same permissions as
// FUNCTION LOAD.
static enum err check_entry(struct exchange *exchange, uint32_t keyspace,
                            const struct snapshot_entry *entry)
{
    const struct permit *permit = &exchange->access.permit;
    if (entry->type != SNAPSHOT_LIBRARY)
        return access_has_key(&exchange->access, keyspace, entry->key) ? ERR_OK : ERR_FORBIDDEN;
    return permit_is_limited(permit) || !permit_allows_scripts(permit) ? ERR_FORBIDDEN : ERR_OK;
}

// Checks every entry before the first write, so that a forbidden request changes nothing.
static bool is_allowed(struct exchange *exchange, struct slice entries, uint32_t keyspace)
{
    struct cursor in = cursor_of(entries);
    struct snapshot_entry entry;
    enum err error = ERR_OK;
    while (error == ERR_OK && snapshot_entry_next(&in, &entry))
        error = check_entry(exchange, keyspace, &entry);
    if (error != ERR_OK)
        exchange_fail_reply(exchange, &(struct reply){.error = error});
    return error == ERR_OK;
}

void handle_kv_post(struct exchange *exchange)
{
    struct named named;
    struct slice entries = buf_slice(&exchange->body);
    bool if_absent = snapshot_entries_take_if_absent(&entries);
    // If the request names a channel, this node need not store that channel yet: the first write
    // creates it.
    if (!target_holder(exchange, exchange->rest, &named) ||
        !is_well_formed(exchange, entries, named.strong != NULL))
        return;
    uint32_t keyspace = named.strong != NULL ? named.strong->keyspace.id : named.optimistic->id;
    if (!is_allowed(exchange, entries, keyspace))
        return;
    struct many_work *work = memory_zeroed(1, sizeof *work);
    work->keyspace = keyspace;
    work->is_strong = named.strong != NULL;
    work->if_absent = if_absent;
    work->forms_groups = named.strong != NULL && named.strong->keyspace.together &&
                         keyspace_has_one_primary(&named.strong->keyspace);
    if (named.strong == NULL && named.channel.length > 0) {
        CHECK(named.channel.length <= sizeof work->channel_bytes);
        memcpy(work->channel_bytes, named.channel.bytes, named.channel.length);
        work->channel = slice_of(work->channel_bytes, named.channel.length);
    }
    work->now_ms = host_utc_ms(exchange->front->host);
    work->in = cursor_of(entries);
    exchange->work = work;
    exchange->end_work = free;
    exchange->keeps_body = true;
    write_more(exchange);
}
