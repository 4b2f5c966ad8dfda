#include "core/gossip/stability.h"

#include "base/check.h"
#include "core/causal/baseline_codec.h"

// The bytes of a record:
//
//     space      8
//     epoch, sequence   varints
//     signer     1
//     stable, horizon   as baseline_encode_set writes them
//     signature  64, over a domain name of our own and all of the above
//
// Baselines can precede a record. The signature covers them through their hashes.
//
//     9 zero bytes, which no record starts with
//     the name of the first one's parent, their count, the baselines

static const char domain[] = "brusio stability 1";
static const uint8_t baselines_marker[9] = {0};

static bool is_valid(const struct stability_record *record)
{
    return record->number.counter != 0 && record->number.id != 0 && record->node != NODE_NONE &&
           record->node <= NODES_MAX && knowledge_contains(&record->stable, &record->horizon);
}

void stability_release(struct stability_record *record)
{
    knowledge_release(&record->stable);
    knowledge_release(&record->horizon);
    *record = (struct stability_record){0};
}

static void append_body(struct buf *out, const struct stability_record *record)
{
    CHECK(is_valid(record));
    buf_append_u64_be(out, record->space);
    buf_append_varint(out, record->number.counter);
    buf_append_varint(out, record->number.id);
    buf_append_u8(out, record->node);
    baseline_encode_set(out, &record->stable, record->stable.baseline);
    baseline_encode_set(out, &record->horizon, record->stable.baseline);
}

// What is signed; for buf_release.
static struct buf message_of(const struct stability_record *record)
{
    struct buf message;
    buf_init(&message, sizeof domain - 1 + STABILITY_BYTES_MAX - SIGNATURE_BYTES);
    buf_append_slice(&message, slice_of_text(domain));
    append_body(&message, record);
    return message;
}

enum err stability_sign(struct stability_record *record, const struct signing_secret *secret)
{
    struct buf message = message_of(record);
    enum err error = message.overflown ? ERR_TOO_LARGE : ERR_OK;
    if (error == ERR_OK)
        record->signature = signing_sign(secret, buf_slice(&message));
    buf_release(&message);
    return error;
}

bool stability_signature_is_good(const struct stability_record *record,
                                 const struct signing_key *key)
{
    if (!is_valid(record))
        return false;
    struct buf message = message_of(record);
    bool good = !message.overflown && signing_verify(key, buf_slice(&message), &record->signature);
    buf_release(&message);
    return good;
}

void stability_encode(struct buf *out, const struct stability_record *record)
{
    append_body(out, record);
    buf_append(out, record->signature.bytes, SIGNATURE_BYTES);
}

void stability_encode_baselines(struct buf *out, struct baseline *chain,
                                const struct baseline *shared)
{
    if (baseline_equal(chain, shared))
        return;
    buf_append(out, baselines_marker, sizeof baselines_marker);
    baseline_name_encode(out, baseline_name_of(shared));
    buf_append_varint(out, baseline_depth(chain) - baseline_depth(shared));
    for (uint32_t depth = baseline_depth(shared) + 1; depth <= baseline_depth(chain); depth++)
        baseline_encode(out, baseline_ancestor(chain, depth));
}

struct buf stability_with_baselines(struct slice record, struct baseline *chain,
                                    const struct baseline *shared)
{
    struct buf bytes;
    buf_init(&bytes, STABILITY_BYTES_MAX);
    stability_encode_baselines(&bytes, chain, shared);
    buf_append_slice(&bytes, record);
    if (record.length == 0 || bytes.overflown)
        buf_clear(&bytes);
    return bytes;
}

// Sets `*out` to a reference to the chain with which the record is to be read. Returns whether
// baselines precede the record.
static bool decode_baselines(struct cursor *in, struct baseline *chain, struct baseline **out)
{
    struct cursor ahead = *in;
    struct baseline *own;
    baseline_assign(out, chain);
    if (!slice_equal(cursor_bytes(&ahead, sizeof baselines_marker),
                     slice_of(baselines_marker, sizeof baselines_marker)))
        return false;
    *in = ahead;
    struct baseline_name parent = baseline_name_decode(in);
    in->failed |= !baseline_find(chain, &parent, &own);
    baseline_assign(out, own);
    for (uint64_t left = cursor_varint(in); left > 0 && !in->failed; left--) {
        baseline_decode(in, out);
        // One copy of each baseline in memory is enough.
        if (!in->failed && baseline_find(chain, &(*out)->name, &own))
            baseline_assign(out, own);
    }
    return true;
}

enum err stability_decode(struct slice bytes, struct baseline *chain, struct stability_record *out)
{
    struct cursor in = cursor_of(bytes);
    if (bytes.length > STABILITY_BYTES_MAX)
        return ERR_TOO_LARGE;
    CHECK(knowledge_is_empty(&out->stable) && knowledge_is_empty(&out->horizon));
    struct baseline *extended = NULL;
    bool has_prefix = decode_baselines(&in, chain, &extended);
    out->space = cursor_u64_be(&in);
    out->number.counter = cursor_varint(&in);
    out->number.id = cursor_varint(&in);
    out->node = cursor_u8(&in);
    bool has_baseline = baseline_decode_set(&in, extended, &out->stable);
    (void)baseline_decode_set(&in, out->stable.baseline, &out->horizon);
    baseline_assign(&extended, NULL);
    struct slice signature = cursor_bytes(&in, SIGNATURE_BYTES);
    if (cursor_finish(&in) != ERR_OK || !is_valid(out)) {
        stability_release(out);
        return has_baseline || has_prefix ? ERR_INVALID : ERR_NOT_FOUND;
    }
    memcpy(out->signature.bytes, signature.bytes, SIGNATURE_BYTES);
    return ERR_OK;
}

enum stability_verdict stability_judge(const struct stability_record *record,
                                       const struct stability_authority *authority)
{
    if (record->space != authority->space)
        return STABILITY_FORGED;
    if (record->number.counter > authority->epoch)
        return STABILITY_LATER;
    const struct signing_key *key = authority->key_of(authority->context, record->node);
    if (key == NULL)
        return STABILITY_FENCED;
    if (!stability_signature_is_good(record, key))
        return STABILITY_FORGED;
    if (record->number.counter >= authority->since && record->node != authority->primary)
        return STABILITY_FENCED;
    return STABILITY_TAKE;
}
