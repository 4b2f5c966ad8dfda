#include "model/request.h"

#include "model/cluster_map.h"

// Beside the condition: what came with this level follows.
#define EDIT_BIT 0x40u      // LEVEL_EDITS
#define EXPIRY_BIT 0x20u    // LEVEL_EXPIRY
#define NUMBER_BIT 0x10u    // LEVEL_SHARDS
#define PRIMARIES_BIT 0x40u // beside the strategy of a change: it says what the primaries are to be
#define ONE_PRIMARY_BIT 0x80u // and that there is to be one
#ifdef BRUSIO_MUTANTS
#define MADE_UP_BIT 0x80u // beside the condition
#endif

void list_entry_append(struct buf *out, const struct list_entry *entry)
{
    buf_append_counted(out, entry->key);
    stamp_encode(out, entry->stamp);
    buf_append_varint(out, entry->value_bytes);
}

bool list_entry_next(struct cursor *in, struct list_entry *out)
{
    if (cursor_left(in) == 0)
        return false;
    out->key = cursor_counted(in);
    out->stamp = stamp_decode(in);
    out->value_bytes = cursor_varint(in);
    in->failed |= out->key.length > LONG_KEY_BYTES_MAX;
    return !in->failed;
}

void version_entry_append(struct buf *out, const struct version_entry *entry)
{
    stamp_encode(out, entry->stamp);
    buf_append_u8(out, entry->is_stable);
    buf_append_varint(out, entry->expiry_ms);
    buf_append_counted(out, entry->value);
}

bool version_entry_next(struct cursor *in, struct version_entry *out)
{
    if (cursor_left(in) == 0)
        return false;
    out->stamp = stamp_decode(in);
    uint8_t is_stable = cursor_u8(in);
    out->is_stable = is_stable == 1;
    out->expiry_ms = cursor_varint(in);
    out->value = cursor_counted(in);
    in->failed |= is_stable > 1 || out->value.length > VALUE_BYTES_MAX;
    return !in->failed;
}

void scan_entry_append(struct buf *out, const struct scan_entry *entry)
{
    buf_append_counted(out, entry->key);
    buf_append_counted(out, entry->versions);
    buf_append_counted(out, entry->operation);
}

bool scan_entry_next(struct cursor *in, struct scan_entry *out)
{
    if (cursor_left(in) == 0)
        return false;
    out->key = cursor_counted(in);
    out->versions = cursor_counted(in);
    out->operation = cursor_counted(in);
    in->failed |= !key_is_valid(out->key);
    return !in->failed;
}

static bool is_of_permit(const struct change *change)
{
    return change->kind == CHANGE_PERMIT_MAKE || change->kind == CHANGE_PERMIT_REVOKE;
}

static enum err check_change(const struct change *change)
{
    if (change->kind <= CHANGE_NONE || change->kind >= CHANGE_KIND_COUNT ||
        (unsigned)change->strategy >= STRATEGY_COUNT || change->replication_factor > NODES_MAX ||
        change->min_in_sync > NODES_MAX)
        return ERR_INVALID;
    bool is_named = keyspace_name_is_valid(slice_of_text(change->name)) ||
                    strcmp(change->name, KEYSPACE_REGISTRY) == 0;
    if (change->kind == CHANGE_KEYSPACE_CREATE &&
        (!is_named || change->replication_factor < 1 || change->min_in_sync < 1))
        return ERR_INVALID;
    if (change->kind == CHANGE_MIN_IN_SYNC && change->min_in_sync < 1)
        return ERR_INVALID;
    if (change->kind == CHANGE_OPTIMISTIC_CREATE &&
        !optimistic_keyspace_is_valid(&change->optimistic))
        return ERR_INVALID;
    if (change->kind == CHANGE_LEASE &&
        (change->lease_ms < LEASE_MS_LEAST || change->lease_ms > LEASE_MS_MOST))
        return ERR_INVALID;
    if (change->epoch > RAISED_EPOCH_MAX || change->next_keyspace_id > RAISED_KEYSPACE_ID_MAX)
        return ERR_INVALID;
    if (is_of_permit(change) && !permit_is_valid(&change->permit))
        return ERR_INVALID;
    return ERR_OK;
}

static enum err check_list(const struct request *request)
{
    const struct list_cursor *cursor = &request->cursor;
    if (request->prefix.length > KEY_BYTES_MAX || cursor->key.length > LONG_NAME_BYTES ||
        cursor->slot >= SLOTS || request->limit < 1 || request->limit > LIST_LIMIT_MAX)
        return ERR_INVALID;
    return ERR_OK;
}

static enum err check_edit(const struct request *request)
{
    bool writes = request->kind == REQUEST_PUT || request->kind == REQUEST_DELETE;
    if (!request_looks_at_value(request))
        return ERR_OK;
    if (!writes || request->repeatable || (unsigned)request->edit >= EDIT_COUNT ||
        (request->edit != EDIT_NONE && request->kind != REQUEST_PUT))
        return ERR_INVALID;
    // Both go in one message.
    return request->comparand.length > VALUE_BYTES_MAX - request->value.length ||
                   request->edit_at > VALUE_BYTES_MAX
               ? ERR_TOO_LARGE
               : ERR_OK;
}

static enum err check_expiry(const struct request *request)
{
    bool may_have = request->kind == REQUEST_PUT || !request_has_expiry(request);
    bool can_stay = request->edit != EDIT_STAY ||
                    (request->condition == CONDITION_PRESENT && request->value.length == 0);
    return may_have && can_stay && request->expiry_limits <= EXPIRY_LIMITS_ALL &&
                   request->expiry_ms <= REQUEST_EXPIRY_MS_MAX &&
                   request->ttl_ms <= REQUEST_EXPIRY_MS_MAX
               ? ERR_OK
               : ERR_INVALID;
}

static enum err check_run(const struct request *request)
{
    if (request->slot >= SLOTS || request->wait_ms > RUN_WAIT_MS_MAX ||
        (request->wait_ms > 0 && !request->for_primary) || request->prefix.length > KEY_BYTES_MAX)
        return ERR_INVALID;
    return request->value.length > RUN_BYTES_MAX ? ERR_TOO_LARGE : ERR_OK;
}

enum err request_check(const struct request *request)
{
    if ((unsigned)request->kind >= REQUEST_KIND_COUNT ||
        (unsigned)request->condition >= CONDITION_COUNT ||
        (unsigned)request->consistency >= CONSISTENCY_COUNT)
        return ERR_INVALID;
    if (request->kind == REQUEST_CHANGE)
        return check_change(&request->change);
    if (request->kind == REQUEST_LIST)
        return check_list(request);
    if (request_has_slot(request))
        return check_run(request);
    if (request->kind == REQUEST_IMPORT && request->value.length > BUNDLE_BYTES_MAX)
        return ERR_TOO_LARGE;
    if (request->kind == REQUEST_SCAN || request->kind == REQUEST_KEPT)
        return check_list(request);
    if (request->kind == REQUEST_POST &&
        request->key.length + request->value.length > VALUE_BYTES_MAX)
        return ERR_TOO_LARGE;
    if (request->kind == REQUEST_KEEP && !key_is_valid(request->key))
        return ERR_INVALID;
    if (request->kind > REQUEST_CHANGE && request->kind != REQUEST_GROUP)
        return ERR_OK;
    bool writes = request->kind != REQUEST_READ;
    if (!key_is_valid(request->key) || (writes && request->consistency == CONSISTENCY_LOCAL))
        return ERR_INVALID;
    if (check_expiry(request) != ERR_OK)
        return ERR_INVALID;
    return request->value.length > VALUE_BYTES_MAX ? ERR_TOO_LARGE : check_edit(request);
}

enum level request_level(const struct request *request)
{
    IF_MADE_UP(if (request->made_up) return LEVEL_MADE_UP;)
    if (request_has_slot(request) || request->number != 0 || request->only_type != 0)
        return LEVEL_SHARDS;
    if (request->kind == REQUEST_GROUP || request->edit == EDIT_ADD_DECIMAL)
        return LEVEL_TRANSACTIONS;
    if (request->kind == REQUEST_CHANGE && keyspace_is_reserved(request->change.name))
        return LEVEL_PEOPLE;
    if (request->kind == REQUEST_CHANGE && request->change.sets_primaries)
        return LEVEL_GROUPS;
    if (request->kind == REQUEST_CHANGE && is_of_permit(&request->change))
        return permit_level(&request->change.permit);
    if (request->kind == REQUEST_CHANGE && request->change.kind == CHANGE_KEYSPACE_DELETE)
        return LEVEL_DELETIONS;
    if (request->kind == REQUEST_CHANGE && request->change.kind == CHANGE_COUNTERS)
        return LEVEL_RESTORES;
    if (request->condition == CONDITION_OTHER)
        return LEVEL_POSTS;
    return request_has_expiry(request)       ? LEVEL_EXPIRY
           : request_looks_at_value(request) ? LEVEL_EDITS
                                             : LEVEL_FIRST;
}

enum err err_at_level(enum err error, uint32_t level)
{
    IF_MADE_UP(if (error == ERR_MADE_UP && level < LEVEL_MADE_UP) return ERR_NOT_FOUND;)
    bool is_newer = error == ERR_NOT_INTEGER || error == ERR_TYPE;
    return is_newer && level < LEVEL_EDITS ? ERR_INVALID : error;
}

static void encode_change(struct buf *out, const struct change *change)
{
    buf_append_u8(out, (uint8_t)change->kind);
    buf_append_u8(out, change->node);
    buf_append_varint(out, change->keyspace);
    buf_append_counted(out, slice_of_text(change->name));
    unsigned primaries = !change->sets_primaries              ? 0
                         : change->primaries == PRIMARIES_ONE ? PRIMARIES_BIT | ONE_PRIMARY_BIT
                                                              : PRIMARIES_BIT;
    buf_append_u8(out, (uint8_t)(change->strategy | primaries));
    buf_append_u8(out, change->replication_factor);
    buf_append_u8(out, change->min_in_sync);
    if (change->kind == CHANGE_OPTIMISTIC_CREATE)
        optimistic_keyspace_encode(out, &change->optimistic);
    if (change->kind == CHANGE_LEASE)
        buf_append_varint(out, change->lease_ms);
    if (is_of_permit(change))
        permit_encode(out, &change->permit);
    if (change->kind == CHANGE_COUNTERS) {
        buf_append_varint(out, change->epoch);
        buf_append_varint(out, change->next_keyspace_id);
    }
}

// An enum's value below `count`; a greater one fails.
static unsigned decode_enum(struct cursor *in, unsigned count)
{
    unsigned value = cursor_u8(in);
    if (value < count)
        return value;
    in->failed = true;
    return 0;
}

static void decode_strategy(struct cursor *in, struct change *out)
{
    unsigned strategy = cursor_u8(in);
    out->sets_primaries = (strategy & PRIMARIES_BIT) != 0;
    out->primaries = (strategy & ONE_PRIMARY_BIT) != 0 ? PRIMARIES_ONE : PRIMARIES_SPREAD;
    strategy &= ~(PRIMARIES_BIT | ONE_PRIMARY_BIT);
    in->failed |=
        strategy >= STRATEGY_COUNT || (out->primaries == PRIMARIES_ONE && !out->sets_primaries);
    out->strategy = in->failed ? STRATEGY_FULL : (enum strategy)strategy;
}

static void decode_change(struct cursor *in, struct change *out)
{
    out->kind = (enum change_kind)decode_enum(in, CHANGE_KIND_COUNT);
    out->node = cursor_u8(in);
    out->keyspace = (uint32_t)cursor_varint_max(in, UINT32_MAX);
    struct slice name = cursor_counted(in);
    if (name.length > KEYSPACE_NAME_BYTES_MAX ||
        (name.length > 0 && memchr(name.bytes, 0, name.length) != NULL))
        in->failed = true;
    else if (name.length > 0)
        memcpy(out->name, name.bytes, name.length);
    decode_strategy(in, out);
    out->replication_factor = cursor_u8(in);
    out->min_in_sync = cursor_u8(in);
    if (out->kind == CHANGE_OPTIMISTIC_CREATE)
        optimistic_keyspace_decode(in, &out->optimistic);
    if (out->kind == CHANGE_LEASE)
        out->lease_ms = (uint32_t)cursor_varint_max(in, LEASE_MS_MOST);
    if (is_of_permit(out))
        permit_decode(in, &out->permit);
    if (out->kind == CHANGE_COUNTERS) {
        out->epoch = cursor_varint_max(in, RAISED_EPOCH_MAX);
        out->next_keyspace_id = (uint32_t)cursor_varint_max(in, RAISED_KEYSPACE_ID_MAX);
    }
}

static void encode_list_cursor(struct buf *out, const struct list_cursor *cursor)
{
    buf_append_varint(out, cursor->slot);
    buf_append_counted(out, cursor->key);
}

static void decode_list_cursor(struct cursor *in, struct list_cursor *out)
{
    out->slot = (uint16_t)cursor_varint_max(in, SLOTS);
    out->key = cursor_counted(in);
}

static void encode_run(struct buf *out, const struct request *request)
{
    buf_append_varint(out, request->slot);
    buf_append_u8(out, request->for_primary);
    buf_append_varint(out, request->wait_ms);
    buf_append_varint(out, request->wait_since_ms);
    buf_append_varint(out, request->number);
    buf_append_varint(out, request->first_epoch);
    if (request->kind == REQUEST_RANGE)
        buf_append_counted(out, request->prefix);
    buf_append_slice(out, request->value);
}

static void decode_run(struct cursor *in, struct request *out)
{
    out->slot = (uint16_t)cursor_varint_max(in, SLOTS - 1);
    out->for_primary = decode_enum(in, 2) == 1;
    out->wait_ms = (uint32_t)cursor_varint_max(in, RUN_WAIT_MS_MAX);
    out->wait_since_ms = cursor_varint(in);
    out->number = cursor_varint(in);
    out->first_epoch = cursor_varint(in);
    if (out->kind == REQUEST_RANGE)
        out->prefix = cursor_counted(in);
    out->value = cursor_bytes(in, cursor_left(in));
}

void request_encode(struct buf *out, const struct request *request)
{
    buf_append_u8(out, (uint8_t)request->kind);
    if (request->kind == REQUEST_CHANGE) {
        encode_change(out, &request->change);
        return;
    }
    buf_append_varint(out, request->keyspace);
    buf_append_u8(out, (uint8_t)request->consistency);
    if (request->kind == REQUEST_LIST) {
        buf_append_counted(out, request->prefix);
        encode_list_cursor(out, &request->cursor);
        buf_append_varint(out, request->limit);
        if (request->only_type != 0)
            buf_append_u8(out, request->only_type);
        return;
    }
    if (request_has_slot(request)) {
        encode_run(out, request);
        return;
    }
    buf_append_counted(out, request->key);
    bool looks = request_looks_at_value(request);
    bool expires = request_has_expiry(request);
    unsigned condition = request->condition | (looks ? EDIT_BIT : 0u) | (expires ? EXPIRY_BIT : 0u);
    condition |= request->number != 0 ? NUMBER_BIT : 0u;
    IF_MADE_UP(condition |= request->made_up ? MADE_UP_BIT : 0u;)
    buf_append_u8(out, (uint8_t)condition);
    stamp_encode(out, request->expected);
    buf_append_u64_be(out, request->operation.high);
    buf_append_u64_be(out, request->operation.low);
    buf_append_u8(out, request->repeatable);
    buf_append_varint(out, request->first_epoch);
    stamp_encode(out, request->first_stamp);
    if (request->number != 0)
        buf_append_varint(out, request->number);
    if (looks) {
        buf_append_u8(out, (uint8_t)request->edit);
        buf_append_varint(out, request->edit_at);
        buf_append_u8(out, request->tells_former);
        buf_append_counted(out, request->comparand);
    }
    if (expires) {
        buf_append_varint(out, request->expiry_ms);
        buf_append_varint(out, request->ttl_ms);
        buf_append_u8(out, request->keeps_expiry);
        buf_append_u8(out, request->expiry_limits);
    }
    buf_append_slice(out, request->value);
}

// Returns which later parts follow: NUMBER_BIT, EDIT_BIT, EXPIRY_BIT.
static unsigned decode_condition(struct cursor *in, struct request *out)
{
    unsigned condition = cursor_u8(in);
    unsigned parts = condition & (NUMBER_BIT | EDIT_BIT | EXPIRY_BIT);
    condition &= ~parts;
    IF_MADE_UP(out->made_up = (condition & MADE_UP_BIT) != 0; condition &= ~MADE_UP_BIT;)
    in->failed |= condition >= CONDITION_COUNT;
    out->condition = in->failed ? CONDITION_NONE : (enum condition)condition;
    return parts;
}

static void decode_edit(struct cursor *in, struct request *out)
{
    out->edit = (enum edit)decode_enum(in, EDIT_COUNT);
    out->edit_at = (uint32_t)cursor_varint_max(in, VALUE_BYTES_MAX);
    out->tells_former = decode_enum(in, 2) == 1;
    out->comparand = cursor_counted(in);
}

static void decode_expiry(struct cursor *in, struct request *out)
{
    out->expiry_ms = cursor_varint(in);
    out->ttl_ms = cursor_varint(in);
    out->keeps_expiry = decode_enum(in, 2) == 1;
    out->expiry_limits = cursor_u8(in);
}

enum err request_decode(struct slice bytes, struct request *out)
{
    struct cursor in = cursor_of(bytes);
    struct request request = {.kind = (enum request_kind)decode_enum(&in, REQUEST_KIND_COUNT)};
    if (request.kind == REQUEST_CHANGE) {
        decode_change(&in, &request.change);
    } else {
        request.keyspace = (uint32_t)cursor_varint_max(&in, UINT32_MAX);
        request.consistency = (enum consistency)decode_enum(&in, CONSISTENCY_COUNT);
    }
    if (request.kind == REQUEST_LIST) {
        request.prefix = cursor_counted(&in);
        decode_list_cursor(&in, &request.cursor);
        request.limit = (uint32_t)cursor_varint_max(&in, LIST_LIMIT_MAX);
        bool has_type = cursor_left(&in) > 0;
        request.only_type = has_type ? cursor_u8(&in) : 0;
        in.failed |= has_type && request.only_type == 0;
    } else if (request_has_slot(&request)) {
        decode_run(&in, &request);
    } else if (request.kind != REQUEST_CHANGE) {
        request.key = cursor_counted(&in);
        unsigned parts = decode_condition(&in, &request);
        request.expected = stamp_decode(&in);
        request.operation.high = cursor_u64_be(&in);
        request.operation.low = cursor_u64_be(&in);
        request.repeatable = decode_enum(&in, 2) == 1;
        request.first_epoch = cursor_varint(&in);
        request.first_stamp = stamp_decode(&in);
        request.number = (parts & NUMBER_BIT) != 0 ? cursor_varint(&in) : 0;
        in.failed |= (parts & NUMBER_BIT) != 0 && request.number == 0;
        if ((parts & EDIT_BIT) != 0)
            decode_edit(&in, &request);
        if ((parts & EXPIRY_BIT) != 0)
            decode_expiry(&in, &request);
        in.failed |= ((parts & EDIT_BIT) != 0) != request_looks_at_value(&request) ||
                     ((parts & EXPIRY_BIT) != 0) != request_has_expiry(&request);
        request.value = cursor_bytes(&in, cursor_left(&in));
    }
    if (cursor_finish(&in) != ERR_OK || request_check(&request) != ERR_OK)
        return ERR_INVALID;
    *out = request;
    return ERR_OK;
}

void reply_encode(struct buf *out, const struct reply *reply)
{
    buf_append_u8(out, (uint8_t)reply->error);
    buf_append_u8(out, reply->existed);
    stamp_encode(out, reply->stamp);
    buf_append_varint(out, reply->awaited);
    encode_list_cursor(out, &reply->cursor);
    buf_append_counted(out, reply->entries);
    buf_append_u8(out, reply->is_stable);
    buf_append_varint(out, reply->expiry_ms);
    buf_append_varint(out, reply->bundle.operations);
    buf_append_varint(out, reply->bundle.news);
    buf_append_u8(out, reply->bundle.closed);
    buf_append_counted(out, reply->versions);
    buf_append_slice(out, reply->value);
}

enum err reply_decode(struct slice bytes, struct reply *out)
{
    struct cursor in = cursor_of(bytes);
    struct reply reply = {.error = (enum err)decode_enum(&in, ERR_COUNT)};
    reply.existed = decode_enum(&in, 2) == 1;
    reply.stamp = stamp_decode(&in);
    reply.awaited = cursor_varint(&in);
    decode_list_cursor(&in, &reply.cursor);
    reply.entries = cursor_counted(&in);
    reply.is_stable = decode_enum(&in, 2) == 1;
    reply.expiry_ms = cursor_varint(&in);
    reply.bundle.operations = cursor_varint(&in);
    reply.bundle.news = cursor_varint(&in);
    reply.bundle.closed = decode_enum(&in, 2) == 1;
    reply.versions = cursor_counted(&in);
    reply.value = cursor_bytes(&in, cursor_left(&in));
    if (cursor_finish(&in) != ERR_OK || reply.value.length > RUN_REPLY_BYTES_MAX ||
        reply.cursor.key.length > LONG_NAME_BYTES)
        return ERR_INVALID;
    *out = reply;
    return ERR_OK;
}
