#include "prog/brusiod/annotation_rules.h"

#include "app/annotations/annotation.h"
#include "app/annotations/annotation_proof.h"

_Static_assert(LINK_KEYS_MAX + 1 <= SPACE_LABELS_MAX,
               "each key of a link is a label, and a signer");

bool annotation_rules_fit(const struct operation *header)
{
    return header->key.length == ANNOTATION_KEY_BYTES &&
           header->value_bytes <= ANNOTATION_VALUE_BYTES_MAX;
}

static void find(struct slice key, struct slice value, struct space_labels *out)
{
    struct annotation annotation;
    struct annotation_id id;
    struct annotation_proof proof;
    out->count = 0;
    if (annotation_key_decode(key, &id) != ERR_OK ||
        annotation_decode(&id, value, &annotation) != ERR_OK)
        return;
    for (size_t i = 0; i < annotation.keys.count; i++)
        out->items[out->count++] = link_key_head(&annotation.keys.items[i]);
    // Restoring an annotation from a backup signs it again, so also index it by its original
    // signer. The current signer needs no index entry, because the annotation's key starts with
    // that signer.
    if (annotation.proof.length > 0 && annotation_proof_read(annotation.proof, &proof) == ERR_OK)
        out->items[out->count++] =
            annotation_author_head(slice_of(proof.id.author, sizeof proof.id.author));
}

const struct space_labelling annotation_rules_labelling = {
    .rules = (uint64_t)ANNOTATION_FORMAT << 32 | LINK_RULES, .find = find};
