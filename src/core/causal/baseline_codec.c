//   baseline = origins and dots of the whole chain, the changed origins as a knowledge
//   name     = KNOWLEDGE_ORIGINS_MAX + depth, hash
//   set      = name, the origins that differ from that baseline as a knowledge
//   locator  = depth, then the start of the hash at the distances 0, 1, 3, 7, ...
//
// Numbers are varints. A baseline's hash covers its parent's hash and its own encoding.
#include "core/causal/baseline_codec.h"

#include "base/sha256.h"

enum { LOCATOR_HASH_BYTES = 6 };

void baseline_encode(struct buf *out, const struct baseline *baseline)
{
    const struct knowledge changes = {.origins = baseline->changes,
                                      .count = baseline->change_count};
    buf_append_varint(out, baseline->origins);
    buf_append_varint(out, baseline->dots);
    knowledge_encode(out, &changes);
}

static struct baseline_name name_child(const struct baseline *parent, struct slice encoded)
{
    struct baseline_name name = baseline_name_of(parent);
    const struct slice pieces[] = {slice_of(name.hash, sizeof name.hash), encoded};
    struct sha256 sum = sha256_of_pieces(pieces, 2);
    memcpy(name.hash, sum.bytes, sizeof name.hash);
    name.depth++;
    return name;
}

void baseline_decode(struct cursor *in, struct baseline **chain)
{
    struct baseline fields = {.parent = *chain};
    struct knowledge changes = {0};
    struct slice encoded = slice_of(in->next, cursor_left(in));
    fields.origins = (uint32_t)cursor_varint_max(in, KNOWLEDGE_ORIGINS_MAX);
    fields.dots = cursor_varint(in);
    knowledge_decode(in, &changes);
    encoded.length -= cursor_left(in);
    fields.encoded_bytes = encoded.length + (*chain != NULL ? (*chain)->encoded_bytes : 0);
    in->failed |= changes.count == 0 || fields.encoded_bytes > BASELINE_CHAIN_BYTES_MAX ||
                  baseline_depth(*chain) == BASELINE_DEPTH_MAX;
    if (in->failed) {
        knowledge_release(&changes);
        return;
    }
    fields.name = name_child(*chain, encoded);
    fields.changes = changes.origins;
    fields.change_count = changes.count;
    struct baseline *child = baseline_new(&fields);
    baseline_assign(chain, NULL);
    *chain = child;
}

bool baseline_extend(struct knowledge *set)
{
    const struct baseline fields = {.changes = set->origins,
                                    .change_count = set->count,
                                    .origins = knowledge_origins(set),
                                    .dots = knowledge_dots(set)};
    struct knowledge extended = {0};
    struct buf bytes;
    buf_init(&bytes, BASELINE_CHAIN_BYTES_MAX);
    baseline_encode(&bytes, &fields);
    struct cursor in = cursor_of(buf_slice(&bytes));
    in.failed = bytes.overflown;
    baseline_assign(&extended.baseline, set->baseline);
    baseline_decode(&in, &extended.baseline);
    if (!in.failed)
        knowledge_swap(set, &extended);
    knowledge_release(&extended);
    buf_release(&bytes);
    return !in.failed;
}

// --- sets

void baseline_name_encode(struct buf *out, struct baseline_name name)
{
    if (name.depth == 0)
        return;
    buf_append_varint(out, KNOWLEDGE_ORIGINS_MAX + name.depth);
    buf_append(out, name.hash, sizeof name.hash);
}

struct baseline_name baseline_name_decode(struct cursor *in)
{
    struct baseline_name name = {0};
    struct cursor ahead = *in;
    uint64_t number = cursor_varint_max(&ahead, KNOWLEDGE_ORIGINS_MAX + BASELINE_DEPTH_MAX);
    struct slice hash = cursor_bytes(&ahead, sizeof name.hash);
    if (ahead.failed || number <= KNOWLEDGE_ORIGINS_MAX)
        return name;
    name.depth = (uint32_t)(number - KNOWLEDGE_ORIGINS_MAX);
    memcpy(name.hash, hash.bytes, sizeof name.hash);
    *in = ahead;
    return name;
}

void baseline_encode_set(struct buf *out, const struct knowledge *set, struct baseline *shared)
{
    struct baseline *common = baseline_common(set->baseline, shared);
    struct knowledge room = {0};
    const struct knowledge listed = knowledge_since(set, common, &room);
    baseline_name_encode(out, baseline_name_of(common));
    knowledge_encode(out, &listed);
    knowledge_release(&room);
}

bool baseline_decode_set(struct cursor *in, struct baseline *chain, struct knowledge *out)
{
    struct baseline_name name = baseline_name_decode(in);
    struct baseline *baseline = NULL;
    knowledge_decode(in, out);
    bool is_unknown = !in->failed && !baseline_find(chain, &name, &baseline);
    in->failed |= is_unknown || !knowledge_attach(out, baseline);
    if (in->failed)
        knowledge_release(out);
    return !is_unknown;
}

// --- locators

void baseline_locator_encode(struct buf *out, struct baseline *chain)
{
    uint32_t depth = baseline_depth(chain);
    buf_append_varint(out, depth);
    for (uint32_t distance = 0; distance < depth; distance = 2 * distance + 1)
        buf_append(out, baseline_ancestor(chain, depth - distance)->name.hash, LOCATOR_HASH_BYTES);
}

struct baseline *baseline_locator_decode(struct cursor *in, struct baseline *chain)
{
    struct baseline *found = NULL;
    uint32_t depth = (uint32_t)cursor_varint_max(in, BASELINE_DEPTH_MAX);
    for (uint32_t distance = 0; distance < depth; distance = 2 * distance + 1) {
        struct slice hash = cursor_bytes(in, LOCATOR_HASH_BYTES);
        struct baseline *own = baseline_ancestor(chain, depth - distance);
        if (found == NULL && own != NULL &&
            slice_equal(hash, slice_of(own->name.hash, LOCATOR_HASH_BYTES)))
            found = own;
    }
    return found;
}
