#include "model/optimistic_keyspace.h"

enum { FLAG_FAMILY = 1, FLAG_SIGNED = 2, FLAG_OWNER = 4, FLAG_FIRST_WINS = 8 };
enum { LOG_PAUSED = 1, LOG_HAS_RETENTION = 2 };

struct optimistic_keyspace optimistic_keyspace_default(void)
{
    const uint64_t day_ms = UINT64_C(24) * 3600 * 1000;
    return (struct optimistic_keyspace){.rumor_k = 4,
                                        .rumor_ms = 1000,
                                        .anti_entropy_ms = 10000,
                                        .audit_ms = day_ms,
                                        .retention_ms = 7 * day_ms,
                                        .stability_ms = 1000};
}

static bool pace_is_valid(uint64_t ms)
{
    return ms >= OPTIMISTIC_MS_MIN && ms <= OPTIMISTIC_MS_MAX;
}

static bool name_is_valid(const struct optimistic_keyspace *optimistic)
{
    if (!optimistic->has_owner)
        return keyspace_name_is_valid(slice_of_text(optimistic->name));
    return strcmp(optimistic->name, KEYSPACE_CONTROL) == 0 && optimistic->is_family &&
           optimistic->is_signed;
}

bool optimistic_keyspace_is_valid(const struct optimistic_keyspace *optimistic)
{
    if (optimistic->is_first_wins ? optimistic->is_family || optimistic->is_signed
                                  : optimistic->is_paused)
        return false;
    if (optimistic->outcome_retention_ms != 0 &&
        (!optimistic->is_first_wins || !pace_is_valid(optimistic->outcome_retention_ms)))
        return false;
    return name_is_valid(optimistic) && optimistic->primary <= NODES_MAX &&
           optimistic->rumor_k >= 1 && optimistic->rumor_k <= OPTIMISTIC_RUMOR_K_MAX &&
           pace_is_valid(optimistic->rumor_ms) && pace_is_valid(optimistic->anti_entropy_ms) &&
           pace_is_valid(optimistic->audit_ms) && pace_is_valid(optimistic->retention_ms) &&
           pace_is_valid(optimistic->stability_ms);
}

void optimistic_keyspace_encode(struct buf *out, const struct optimistic_keyspace *optimistic)
{
    buf_append_varint(out, optimistic->id);
    buf_append_counted(out, slice_of_text(optimistic->name));
    buf_append_u8(out, (uint8_t)((optimistic->is_family ? FLAG_FAMILY : 0) |
                                 (optimistic->is_signed ? FLAG_SIGNED : 0) |
                                 (optimistic->has_owner ? FLAG_OWNER : 0) |
                                 (optimistic->is_first_wins ? FLAG_FIRST_WINS : 0)));
    buf_append_u64_be(out, optimistic->secret);
    buf_append_u8(out, optimistic->primary);
    buf_append_varint(out, optimistic->primary_epoch);
    buf_append_varint(out, optimistic->rumor_k);
    buf_append_varint(out, optimistic->rumor_ms);
    buf_append_varint(out, optimistic->anti_entropy_ms);
    buf_append_varint(out, optimistic->audit_ms);
    buf_append_varint(out, optimistic->retention_ms);
    buf_append_varint(out, optimistic->stability_ms);
    if (optimistic->has_owner)
        buf_append(out, optimistic->owner.bytes, SIGNING_KEY_BYTES);
    if (optimistic->is_first_wins) {
        bool has_retention = optimistic->outcome_retention_ms != 0;
        buf_append_u8(out, (uint8_t)((optimistic->is_paused ? LOG_PAUSED : 0) |
                                     (has_retention ? LOG_HAS_RETENTION : 0)));
        if (has_retention)
            buf_append_varint(out, optimistic->outcome_retention_ms);
        buf_append_varint(out, optimistic->log_epoch);
        store_set_encode(out, &optimistic->first_voters);
    }
}

void optimistic_keyspace_decode(struct cursor *in, struct optimistic_keyspace *out)
{
    *out = (struct optimistic_keyspace){.id = (uint32_t)cursor_varint_max(in, UINT32_MAX)};
    struct slice name = cursor_counted(in);
    uint8_t flags = cursor_u8(in);
    out->secret = cursor_u64_be(in);
    out->primary = cursor_u8(in);
    out->primary_epoch = cursor_varint(in);
    out->rumor_k = (uint32_t)cursor_varint_max(in, OPTIMISTIC_RUMOR_K_MAX);
    out->rumor_ms = cursor_varint(in);
    out->anti_entropy_ms = cursor_varint(in);
    out->audit_ms = cursor_varint(in);
    out->retention_ms = cursor_varint(in);
    out->stability_ms = cursor_varint(in);
    out->has_owner = (flags & FLAG_OWNER) != 0;
    struct slice owner = cursor_bytes(in, out->has_owner ? SIGNING_KEY_BYTES : 0);
    in->failed |= !keyspace_name_is_valid(name) && !keyspace_name_is_reserved(name);
    in->failed |= (flags & ~(FLAG_FAMILY | FLAG_SIGNED | FLAG_OWNER | FLAG_FIRST_WINS)) != 0;
    out->is_first_wins = (flags & FLAG_FIRST_WINS) != 0;
    if (out->is_first_wins) {
        uint64_t log_flags = cursor_varint_max(in, LOG_PAUSED | LOG_HAS_RETENTION);
        out->is_paused = (log_flags & LOG_PAUSED) != 0;
        if ((log_flags & LOG_HAS_RETENTION) != 0) {
            out->outcome_retention_ms = cursor_varint(in);
            in->failed |= out->outcome_retention_ms == 0;
        }
        out->log_epoch = cursor_varint(in);
        store_set_decode(in, &out->first_voters);
    }
    if (in->failed)
        return;
    if (out->has_owner)
        memcpy(out->owner.bytes, owner.bytes, SIGNING_KEY_BYTES);
    memcpy(out->name, name.bytes, name.length);
    out->is_family = (flags & FLAG_FAMILY) != 0;
    out->is_signed = (flags & FLAG_SIGNED) != 0;
    in->failed = !optimistic_keyspace_is_valid(out);
}
