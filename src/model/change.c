#include "model/change.h"

#include "model/cluster_map.h"

// An encoded change starts with the wire number of REQUEST_CHANGE.
enum { FIRST_BYTE = 4 };

#define CHANGE_DATABASE_BIT 0x10u // in the byte of the strategy: a database number follows
#define CHANGE_OPTIONS_BIT 0x20u  // in the byte of the strategy: options follow
#define PRIMARIES_BIT 0x40u // beside the strategy of a change: it says what the primaries are to be
#define CHANGE_ONE_PRIMARY_BIT 0x80u // and that there is to be one

static bool is_of_permit(const struct change *change)
{
    return change->kind == CHANGE_PERMIT_MAKE || change->kind == CHANGE_PERMIT_REVOKE;
}

static bool has_valid_database(const struct change *change)
{
    if (!change->database.is_set)
        return change->kind != CHANGE_DATABASE;
    bool takes_number = change->kind == CHANGE_DATABASE || change->kind == CHANGE_KEYSPACE_CREATE ||
                        (change->kind == CHANGE_OPTIMISTIC_CREATE && !change->optimistic.is_family);
    return takes_number && change->database.value <= DATABASE_NUMBER_MAX;
}

enum err change_check(const struct change *change)
{
    if (change->kind <= CHANGE_NONE || change->kind >= CHANGE_KIND_COUNT ||
        (unsigned)change->strategy >= STRATEGY_COUNT || change->replication_factor > NODES_MAX ||
        (change->min_in_sync > NODES_MAX && change->min_in_sync != MIN_IN_SYNC_AUTO))
        return ERR_INVALID;
    bool is_named = keyspace_name_is_valid(slice_of_text(change->name)) ||
                    strcmp(change->name, KEYSPACE_REGISTRY) == 0;
    if (change->kind == CHANGE_KEYSPACE_CREATE &&
        (!is_named || change->replication_factor < 1 || change->min_in_sync < 1))
        return ERR_INVALID;
    if (change->kind == CHANGE_MIN_IN_SYNC && change->min_in_sync < 1)
        return ERR_INVALID;
    if ((change->kind == CHANGE_KEYSPACE_OPTIONS && change->sets_options == 0) ||
        change->options.size_limit_bytes > SIZE_LIMIT_BYTES_MAX)
        return ERR_INVALID;
    if (change->kind == CHANGE_OPTIMISTIC_CREATE &&
        !optimistic_keyspace_is_valid(&change->optimistic))
        return ERR_INVALID;
    if (change->kind == CHANGE_LEASE &&
        (change->lease_ms < LEASE_MS_LEAST || change->lease_ms > LEASE_MS_MOST))
        return ERR_INVALID;
    if (change->kind == CHANGE_TIME_LIMIT &&
        (change->time_limit_ms < TIME_LIMIT_MS_LEAST || change->time_limit_ms > TIME_LIMIT_MS_MOST))
        return ERR_INVALID;
    if (change->epoch > RAISED_EPOCH_MAX || change->next_keyspace_id > RAISED_KEYSPACE_ID_MAX)
        return ERR_INVALID;
    if (change->kind == CHANGE_LINEAGE && !lineage_is_valid(&change->lineage))
        return ERR_INVALID;
    if (is_of_permit(change) && !permit_is_valid(&change->permit))
        return ERR_INVALID;
    return has_valid_database(change) ? ERR_OK : ERR_INVALID;
}

enum level change_level(const struct change *change)
{
    bool has_password = is_of_permit(change) && change->permit.has_password;
    bool is_new = change->database.is_set || has_password || change->kind == CHANGE_SIGN_OUT;
    return is_new ? LEVEL_0_8 : LEVEL_OLDEST;
}

void change_encode(struct buf *out, const struct change *change)
{
    buf_append_u8(out, FIRST_BYTE);
    buf_append_u8(out, (uint8_t)change->kind);
    buf_append_u8(out, change->node);
    buf_append_varint(out, change->keyspace);
    buf_append_counted(out, slice_of_text(change->name));
    unsigned primaries = !change->sets_primaries ? 0
                         : change->primaries == PRIMARIES_ONE
                             ? PRIMARIES_BIT | CHANGE_ONE_PRIMARY_BIT
                             : PRIMARIES_BIT;
    unsigned options = change->sets_options != 0 ? CHANGE_OPTIONS_BIT : 0;
    unsigned database = change->database.is_set ? CHANGE_DATABASE_BIT : 0;
    buf_append_u8(out, (uint8_t)(change->strategy | primaries | options | database));
    if (database != 0)
        buf_append_varint(out, change->database.value);
    if (options != 0) {
        buf_append_varint(out, change->sets_options);
        keyspace_options_encode(out, &change->options);
    }
    buf_append_u8(out, change->replication_factor);
    buf_append_u8(out, change->min_in_sync);
    if (change->kind == CHANGE_OPTIMISTIC_CREATE)
        optimistic_keyspace_encode(out, &change->optimistic);
    if (change->kind == CHANGE_LEASE)
        buf_append_varint(out, change->lease_ms);
    if (change->kind == CHANGE_TIME_LIMIT)
        buf_append_varint(out, change->time_limit_ms);
    if (is_of_permit(change))
        permit_encode(out, &change->permit);
    if (change->kind == CHANGE_RESUME)
        buf_append_varint(out, change->epoch);
    if (change->kind == CHANGE_LINEAGE)
        lineage_encode(out, &change->lineage);
    if (change->kind == CHANGE_SIGN_OUT) {
        buf_append_u64_be(out, change->token);
        browser_session_encode(out, change->session);
    }
    if (change->kind == CHANGE_COUNTERS) {
        buf_append_varint(out, change->epoch);
        buf_append_varint(out, change->next_keyspace_id);
    }
}

static void decode_strategy(struct cursor *in, struct change *out)
{
    unsigned strategy = cursor_u8(in);
    out->sets_primaries = (strategy & PRIMARIES_BIT) != 0;
    out->primaries = (strategy & CHANGE_ONE_PRIMARY_BIT) != 0 ? PRIMARIES_ONE : PRIMARIES_SPREAD;
    out->database.is_set = (strategy & CHANGE_DATABASE_BIT) != 0;
    if (out->database.is_set)
        out->database.value = (uint32_t)cursor_varint_max(in, DATABASE_NUMBER_MAX);
    if ((strategy & CHANGE_OPTIONS_BIT) != 0) {
        out->sets_options = (unsigned)cursor_varint_max(in, SETS_ALL_OPTIONS);
        in->failed |= out->sets_options == 0;
        keyspace_options_decode(in, &out->options);
    }
    strategy &=
        ~(PRIMARIES_BIT | CHANGE_ONE_PRIMARY_BIT | CHANGE_OPTIONS_BIT | CHANGE_DATABASE_BIT);
    in->failed |=
        strategy >= STRATEGY_COUNT || (out->primaries == PRIMARIES_ONE && !out->sets_primaries);
    out->strategy = in->failed ? STRATEGY_FULL : (enum strategy)strategy;
}

static void decode_fields(struct cursor *in, struct change *out)
{
    out->kind = (enum change_kind)cursor_varint_max(in, CHANGE_KIND_COUNT - 1);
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
    if (out->kind == CHANGE_LINEAGE)
        lineage_decode(in, &out->lineage);
    if (out->kind == CHANGE_SIGN_OUT) {
        out->token = cursor_u64_be(in);
        out->session = browser_session_decode(in);
    }
    if (out->kind == CHANGE_TIME_LIMIT)
        out->time_limit_ms = (uint32_t)cursor_varint_max(in, TIME_LIMIT_MS_MOST);
    if (is_of_permit(out))
        permit_decode(in, &out->permit);
    if (out->kind == CHANGE_RESUME)
        out->epoch = cursor_varint_max(in, RAISED_EPOCH_MAX);
    if (out->kind == CHANGE_COUNTERS) {
        out->epoch = cursor_varint_max(in, RAISED_EPOCH_MAX);
        out->next_keyspace_id = (uint32_t)cursor_varint_max(in, RAISED_KEYSPACE_ID_MAX);
    }
}

enum err change_decode(struct slice bytes, struct change *out)
{
    struct cursor in = cursor_of(bytes);
    *out = (struct change){.kind = CHANGE_NONE};
    in.failed |= cursor_u8(&in) != FIRST_BYTE;
    decode_fields(&in, out);
    return cursor_finish(&in) == ERR_OK ? change_check(out) : ERR_INVALID;
}
