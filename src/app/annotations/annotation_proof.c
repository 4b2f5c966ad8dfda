#include "app/annotations/annotation_proof.h"

#include "app/annotations/annotation.h"

_Static_assert(OPERATION_HEADER_BYTES_MAX + ANNOTATION_VIA_BYTES_MAX + ANNOTATION_KEY_BYTES + 32 <=
                   ANNOTATION_PROOF_OVERHEAD_BYTES_MAX,
               "the largest annotation can be stored with its proof");

// Returns false unless `bytes` is a put operation that includes its value.
static bool read_operation(struct slice bytes, struct operation *out)
{
    enum operation_form form;
    struct cursor in = cursor_of(bytes);
    uint64_t space = cursor_u64_be(&in);
    operation_decode(&in, space, out, &form);
    return cursor_finish(&in) == ERR_OK && form == OPERATION_PUT && out->is_signed;
}

void annotation_proof_append(struct buf *out, const struct operation *put)
{
    buf_append_u64_be(out, put->space);
    operation_encode(out, put, OPERATION_PUT);
}

enum err annotation_proof_read(struct slice bytes, struct annotation_proof *out)
{
    struct operation operation;
    if (!read_operation(bytes, &operation) ||
        annotation_key_decode(operation.key, &out->id) != ERR_OK)
        return ERR_INVALID;
    struct annotation_id own = annotation_id_of(&operation.author, out->id.number);
    if (!annotation_id_equal(&own, &out->id))
        return ERR_INVALID;
    out->space = operation.space;
    out->dot = operation.dot;
    out->value = operation.value;
    return ERR_OK;
}

bool annotation_proof_is_good(struct slice bytes)
{
    struct operation operation;
    return read_operation(bytes, &operation) && operation_value_is_good(&operation) &&
           operation_signature_is_good(&operation);
}
