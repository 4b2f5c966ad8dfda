#include "app/annotations/http/annotation_write.h"

#include "base/base64.h"
#include "base/text.h"
#include "core/gossip/state.h"
#include "core/space/space_change.h"
#include "front/entry/token.h"
#include "json/members.h"
#include "people/registry.h"

#include <inttypes.h>
#include <string.h>

// The text is the dot in hexadecimal, and then Base64 of the clock value, the context and the code.
enum { WORD_DIGITS = 16, DOT_DIGITS = 2 * WORD_DIGITS, CODE_BYTES = 12, TEXT_BYTES_MAX = 4096 };

// A person may know their own key, and must not be able to choose a dot (rule R23).
static bool code_of(const struct exchange *exchange, const struct operation *operation,
                    struct sha256 *out)
{
    struct registry_root root = {.control = *host_gossip(exchange->front->host)->author};
    struct sha256 id = operation_id_of(operation);
    if (exchange->person != NULL && registry_root(exchange->front->registry, &root) != ERR_OK)
        return false;
    const struct slice pieces[] = {slice_of_text("brusio write 1"),
                                   slice_of(&root.control, sizeof root.control),
                                   slice_of(&id, sizeof id)};
    *out = sha256_of_pieces(pieces, sizeof pieces / sizeof *pieces);
    return true;
}

static void append_header(struct buf *text, const struct exchange *exchange,
                          const struct operation *operation)
{
    struct buf bytes;
    struct sha256 code;
    buf_init(&bytes, TEXT_BYTES_MAX);
    buf_append_varint(&bytes, operation->counter);
    context_encode(&bytes, &operation->context);
    if (code_of(exchange, operation, &code)) {
        buf_append(&bytes, code.bytes, CODE_BYTES);
        base64_append(text, buf_slice(&bytes));
    }
    buf_release(&bytes);
}

json_t *annotation_write_of(const struct exchange *exchange, struct replica *notes,
                            const struct annotation_id *id, const struct signing_key *author)
{
    struct space *space = &notes->space;
    const struct version *winner = space_hand_load(space, slice_of(id, sizeof *id)) == ERR_OK
                                       ? versions_winner(&space->versions, 0)
                                       : NULL;
    struct dot dot = winner != NULL ? winner->header.dot : (struct dot){0};
    struct buf text;
    buf_init(&text, TEXT_BYTES_MAX);
    buf_append_format(&text, "%016" PRIx64 "%016" PRIx64, dot.origin, dot.sequence);
    if (winner != NULL && memcmp(&winner->header.author, author, sizeof *author) == 0)
        append_header(&text, exchange, &winner->header);
    json_t *write = members_new_string("", buf_slice(&text));
    buf_release(&text);
    return write;
}

bool annotation_write_dot(struct slice text, struct dot *out)
{
    struct cursor in = cursor_of(text);
    return text_read_hex_u64(cursor_bytes(&in, WORD_DIGITS), &out->origin) &&
           text_read_hex_u64(cursor_bytes(&in, WORD_DIGITS), &out->sequence) && !in.failed;
}

bool annotation_write_rebuild(const struct exchange *exchange, struct slice text,
                              struct operation *operation)
{
    struct buf bytes;
    struct sha256 expected;
    if (!annotation_write_dot(text, &operation->dot))
        return false;
    buf_init(&bytes, TEXT_BYTES_MAX);
    enum err error =
        base64_read(&bytes, slice_of(text.bytes + DOT_DIGITS, text.length - DOT_DIGITS));
    struct cursor in = cursor_of(buf_slice(&bytes));
    operation->counter = cursor_varint(&in);
    context_decode(&in, &operation->context);
    struct slice code = cursor_bytes(&in, CODE_BYTES);
    bool is_valid =
        error == ERR_OK && cursor_finish(&in) == ERR_OK && operation_check(operation) == ERR_OK;
    if (is_valid)
        operation_sign(operation, exchange->person != NULL
                                      ? &exchange->person->secret
                                      : host_gossip(exchange->front->host)->author);
    is_valid = is_valid && code_of(exchange, operation, &expected) &&
               token_is(code, slice_of(expected.bytes, CODE_BYTES));
    buf_release(&bytes);
    return is_valid;
}
