#include "core/command/function_lookup.h"

#include "core/command/context.h"
#include "core/command/function_store.h"
#include "core/command/script_store.h"

static bool find_stored(struct txn *txn, struct slice name, bool wants_code,
                        struct found_function *out)
{
    struct stored_function function;
    struct library library = {0};
    if (!function_store_find(txn, name, &function) ||
        (wants_code && !function_store_get(txn, function.library, &library)))
        return false;
    *out = (struct found_function){function.flags, function.version, library.code};
    return true;
}

static bool ask_gateway(struct call *call, struct slice name, bool wants_code,
                        struct found_function *out)
{
    uint8_t *query = call->context->scripts.query;
    struct slice answer;
    query[0] = wants_code ? QUERY_WITH_CODE : QUERY_WITHOUT_CODE;
    memcpy(query + 1, name.bytes, name.length);
    if (!call_attachment(call, slice_of(query, 1 + name.length), &answer) ||
        slice_equal(answer, FUNCTION_LOOKUP_ABSENT))
        return false;
    struct cursor in = cursor_of(answer);
    (void)cursor_u8(&in);
    out->flags = cursor_u8(&in);
    // The answer is empty if the gateway could not read the libraries.
    if (!sha1_hex_parse(cursor_bytes(&in, SHA1_HEX_BYTES), &out->version))
        txn_fail(call->txn, ERR_UNAVAILABLE);
    out->code = cursor_bytes(&in, cursor_left(&in));
    return call->txn->error == ERR_OK;
}

bool function_lookup(struct call *call, bool wants_code, struct found_function *out)
{
    const struct txn_setting *setting = &call->txn->setting;
    struct slice name = call_argument(call, 1);
    bool is_local = setting->keyspace == SCRIPT_STORE_KEYSPACE &&
                    (setting->reach == TXN_ALL_SLOTS || setting->slot == SCRIPT_STORE_SLOT);
    bool exists =
        script_check_name(name) == NULL && (is_local ? find_stored(call->txn, name, wants_code, out)
                                                     : ask_gateway(call, name, wants_code, out));
    if (!exists && call->txn->error == ERR_OK)
        call_error(call, "Function not found");
    return exists;
}

void function_lookup_answer(struct call *call)
{
    struct cursor query = cursor_of(call_argument(call, 2));
    bool wants_code = cursor_u8(&query) == QUERY_WITH_CODE;
    struct found_function function;
    struct buf answer;
    if (!find_stored(call->txn, cursor_bytes(&query, cursor_left(&query)), wants_code, &function)) {
        writer_bytes(call->out, FUNCTION_LOOKUP_ABSENT);
        return;
    }
    buf_init(&answer, 2 + SHA1_HEX_BYTES + function.code.length);
    buf_append_u8(&answer, 1);
    buf_append_u8(&answer, (uint8_t)function.flags);
    buf_append_slice(&answer, sha1_hex_slice(&function.version));
    buf_append_slice(&answer, function.code);
    writer_bytes(call->out, buf_slice(&answer));
    buf_release(&answer);
}
