#include "app/annotations/annotation_import.h"

#include "app/annotations/annotation_json.h"
#include "app/annotations/annotation_jsonld.h"
#include "app/annotations/annotation_proof.h"
#include "base/base64.h"
#include "base/check.h"
#include "json/members.h"

#include <stdlib.h>

#define ANNOTATION_URN "urn:brusio:annotation:"
// Of what fits into a value, the proof alone is within this.
#define PROOF_BYTES_MAX (2 * (size_t)ANNOTATION_VALUE_BYTES_MAX)

static int compare_ids(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct annotation_id));
}

static const json_t *item_at(const struct annotation_import *import, size_t index)
{
    const struct annotation_items *items = &import->items;
    return items->array != NULL ? json_array_get(items->array, index) : items->document;
}

void annotation_import_index(struct annotation_import *import)
{
    const struct annotation_items *items = &import->items;
    import->ids = memory_new((items->count + 1) * sizeof *import->ids);
    for (size_t i = 0; i < items->count; i++) {
        const json_t *item = item_at(import, i);
        struct errmsg problem;
        if (annotation_id_from_json(item, "id", ANNOTATION_URN, &import->ids[import->id_count],
                                    &problem) == ERR_OK)
            import->id_count++;
    }
    qsort(import->ids, import->id_count, sizeof *import->ids, compare_ids);
}

void annotation_import_release(struct annotation_import *import)
{
    free(import->ids);
    buf_release(&import->proof);
    import->ids = NULL;
    import->id_count = 0;
}

static bool comes_along(const struct annotation_import *import, const struct annotation_id *id)
{
    return import->id_count > 0 &&
           bsearch(id, import->ids, import->id_count, sizeof *import->ids, compare_ids) != NULL;
}

static bool is_of(const struct annotation_id *id, const struct annotation_id *own)
{
    return memcmp(id->author, own->author, sizeof id->author) == 0;
}

// Makes another's annotation the author's own.
static void adopt(struct annotation_import *import, const struct annotation_id *own,
                  struct annotation *out)
{
    out->via = annotation_said_by(out, import->via);
    out->id = annotation_id_adopted(own->author, &out->id);
}

// --- proofs

// Whether both say the same, a proof aside.
static bool say_the_same(const struct annotation *a, const struct annotation *b)
{
    struct annotation bare = *b;
    struct buf values[2];
    bare.proof = slice_of(NULL, 0);
    for (size_t i = 0; i < 2; i++)
        buf_init(&values[i], ANNOTATION_VALUE_BYTES_MAX);
    annotation_encode(&values[0], a);
    annotation_encode(&values[1], &bare);
    bool same = slice_equal(buf_slice(&values[0]), buf_slice(&values[1]));
    for (size_t i = 0; i < 2; i++)
        buf_release(&values[i]);
    return same;
}

// Reads the item's proof to `import`. False: it has none that can be read, and is of this item.
static bool read_proof(struct annotation_import *import, const json_t *item,
                       const struct annotation *annotation, struct annotation_proof *out)
{
    struct slice text;
    struct errmsg problem;
    buf_release(&import->proof);
    buf_init(&import->proof, PROOF_BYTES_MAX);
    return members_string(item, ANNOTATION_JSONLD_PROOF, &text, &problem) == ERR_OK &&
           base64_read(&import->proof, text) == ERR_OK &&
           annotation_proof_read(buf_slice(&import->proof), out) == ERR_OK &&
           annotation_id_equal(&out->id, &annotation->id);
}

// The proof that the annotation is to keep, which is that of whoever said it first: the one in
// hand, or the one that its value has. Nothing: neither proves what the item says.
static struct slice first_proof(const struct annotation_import *import,
                                const struct annotation_proof *proof,
                                const struct annotation *annotation)
{
    struct annotation said;
    struct slice whole = buf_slice(&import->proof);
    if (annotation_decode(&proof->id, proof->value, &said) != ERR_OK ||
        !say_the_same(annotation, &said) || !annotation_proof_is_good(whole) ||
        (said.proof.length > 0 && !annotation_proof_is_good(said.proof)))
        return slice_of(NULL, 0);
    return said.proof.length > 0 ? said.proof : whole;
}

// Whether it can be stored with its proof.
static bool fits(const struct annotation *annotation)
{
    struct buf value;
    buf_init(&value, ANNOTATION_VALUE_BYTES_MAX);
    annotation_encode(&value, annotation);
    bool does = !value.overflown;
    buf_release(&value);
    return does;
}

static bool keeps_id(const struct annotation_import *import, const struct annotation_id *id)
{
    return import->signs_for != NULL && import->signs_for(import->context, id->author);
}

// Another's parent has another id in this cluster.
static void move_parent(const struct annotation_import *import, const struct annotation_id *own,
                        struct annotation *out)
{
    if (annotation_is_reply(out) && !is_of(&out->replies_to, own) &&
        !keeps_id(import, &out->replies_to))
        out->replies_to = annotation_id_adopted(own->author, &out->replies_to);
}

static enum annotation_claim claim_of_other(struct annotation_import *import, const json_t *item,
                                            const struct annotation_id *own, struct annotation *out)
{
    struct annotation_proof proof;
    uint64_t here = import->space_of(import->context, out->channel);
    if (!members_have(item, ANNOTATION_JSONLD_PROOF))
        return ANNOTATION_FOREIGN;
    if (!read_proof(import, item, out, &proof))
        return ANNOTATION_UNPROVEN;
    if (proof.space == here)
        return ANNOTATION_FOREIGN;
    out->proof = first_proof(import, &proof, out);
    if (annotation_proof_read(out->proof, &proof) != ERR_OK)
        return ANNOTATION_UNPROVEN;
    if (proof.space == here) {
        out->id = proof.id; // it was first written here, under this id
        return ANNOTATION_FOREIGN;
    }
    struct annotation_id original = out->id;
    move_parent(import, own, out);
    adopt(import, own, out);
    if (keeps_id(import, &original))
        out->id = original;
    return fits(out) ? ANNOTATION_OURS : ANNOTATION_UNPROVEN;
}

// One's own word needs no proof; what one took over keeps that of whoever said it.
static void keep_proof(struct annotation_import *import, const json_t *item,
                       const struct annotation_id *own, struct annotation *out)
{
    struct annotation_proof proof;
    if (!read_proof(import, item, out, &proof))
        return;
    struct slice first = first_proof(import, &proof, out);
    if (first.length < import->proof.length)
        out->proof = first;
    if (proof.space == import->space_of(import->context, out->channel))
        return;
    move_parent(import, own, out);
    // A restored note keeps its original write, by which digests and guests identify it.
    if (import->signs_for != NULL && first.length > 0) {
        out->via = annotation_said_by(out, import->via);
        out->proof = first;
    }
}

enum err annotation_import_read(struct annotation_import *import, size_t index,
                                struct annotation *out, enum annotation_claim *claimed,
                                struct errmsg *problem)
{
    enum err error = annotation_items_read(&import->items, index, out, problem);
    if (error != ERR_OK)
        return error;
    if (import->channel.length > 0 && !slice_equal(import->channel, out->channel))
        return errmsg_set(problem, ERR_INVALID,
                          "item %zu belongs to the channel %.*s: import it into that channel",
                          index + 1, (int)out->channel.length, (const char *)out->channel.bytes);
    struct annotation_id own = annotation_id_of(&import->author, out->id.number);
    *claimed = ANNOTATION_OURS;
    if (!import->as_own && !annotation_id_equal(&own, &out->id))
        *claimed = claim_of_other(import, item_at(import, index), &own, out);
    else if (!import->as_own)
        keep_proof(import, item_at(import, index), &own, out);
    if (import->as_own && annotation_is_reply(out) && !is_of(&out->replies_to, &own) &&
        comes_along(import, &out->replies_to))
        out->replies_to = annotation_id_adopted(own.author, &out->replies_to);
    if (import->as_own && !is_of(&out->id, &own))
        adopt(import, &own, out);
    return ERR_OK;
}

bool annotation_import_is_news(const struct annotation *annotation, const struct annotation *stored)
{
    return annotation->modified_ms > stored->modified_ms;
}
