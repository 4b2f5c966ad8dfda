//   record     name                                   value
//   library    SYSTEM_LIBRARY, name                   code, function...
//   index      SYSTEM_FUNCTION, name in lower case    flags, SHA-1 of the code, library's name
//
//   function:  name, flags, whether it has a description, description
#include "core/command/function_store.h"

#include "base/check.h"
#include "base/text.h"
#include "core/command/script_store.h"
#include "model/snapshot_entry.h"

enum { VERSION_BYTES_MAX = 128 };

// --- encoding

void library_append_function(struct buf *functions, const struct script_function *function)
{
    buf_append_counted(functions, function->name);
    buf_append_u8(functions, (uint8_t)function->flags);
    buf_append_u8(functions, function->has_description);
    buf_append_counted(functions, function->description);
}

bool library_next_function(struct cursor *in, struct script_function *out)
{
    if (cursor_left(in) == 0)
        return false;
    out->name = cursor_counted(in);
    out->flags = cursor_u8(in);
    out->has_description = cursor_u8(in) != 0;
    out->description = cursor_counted(in);
    in->failed |= script_check_name(out->name) != NULL || out->flags >= SCRIPT_FLAG_END;
    return !in->failed;
}

size_t library_count_functions(const struct library *library)
{
    struct cursor in = cursor_of(library->functions);
    struct script_function function;
    size_t count = 0;
    while (library_next_function(&in, &function))
        count++;
    return in.failed ? 0 : count;
}

bool library_decode(struct slice name, struct slice value, struct library *out)
{
    struct cursor in = cursor_of(value);
    out->name = name;
    out->code = cursor_counted(&in);
    out->functions = cursor_bytes(&in, cursor_left(&in));
    return !in.failed && script_check_name(name) == NULL && out->code.length <= SCRIPT_BYTES_MAX &&
           library_count_functions(out) > 0;
}

struct sha1_hex library_version(const struct sha1_hex *code_digest, struct stamp stamp)
{
    struct buf text;
    buf_init(&text, VERSION_BYTES_MAX);
    buf_append_slice(&text, sha1_hex_slice(code_digest));
    stamp_encode(&text, stamp);
    struct sha1_hex version = sha1_hex_of(buf_slice(&text));
    buf_release(&text);
    return version;
}

static struct store_key key_of(const struct txn *txn, unsigned tag, struct slice name)
{
    uint8_t bytes[1 + SCRIPT_NAME_BYTES_MAX] = {(uint8_t)tag};
    struct store_key key;
    CHECK(name.length <= SCRIPT_NAME_BYTES_MAX);
    for (size_t i = 0; i < name.length; i++)
        bytes[1 + i] = tag == SYSTEM_FUNCTION ? text_lower(name.bytes[i]) : name.bytes[i];
    store_key_of(&key, txn->setting.keyspace, RECORD_SYSTEM, SCRIPT_STORE_SLOT,
                 slice_of(bytes, 1 + name.length));
    return key;
}

// --- reading

static bool get_record(struct txn *txn, enum system_tag tag, struct slice name, struct record *out)
{
    if (script_check_name(name) != NULL)
        return false;
    struct store_key key = key_of(txn, tag, name);
    return txn_get(txn, store_key_slice(&key), out);
}

bool function_store_find(struct txn *txn, struct slice name, struct stored_function *out)
{
    struct record record;
    struct sha1_hex digest;
    if (!get_record(txn, SYSTEM_FUNCTION, name, &record))
        return false;
    struct cursor in = cursor_of(record.value);
    out->flags = cursor_u8(&in);
    if (!sha1_hex_parse(cursor_bytes(&in, SHA1_HEX_BYTES), &digest)) {
        txn_fail(txn, ERR_CORRUPT);
        return false;
    }
    out->version = library_version(&digest, record.stamp);
    out->library = cursor_bytes(&in, cursor_left(&in));
    return true;
}

bool function_store_get(struct txn *txn, struct slice name, struct library *out)
{
    struct record record;
    if (!get_record(txn, SYSTEM_LIBRARY, name, &record))
        return false;
    if (!library_decode(name, record.value, out))
        txn_fail(txn, ERR_CORRUPT);
    return txn->error == ERR_OK;
}

struct visitor {
    library_visit *visit;
    void *context;
    bool is_damaged;
};

static bool visit_record(void *context, struct slice key, const struct record *record)
{
    struct visitor *visitor = context;
    struct slice name = store_key_name(key);
    struct library library;
    visitor->is_damaged =
        !library_decode(slice_of(name.bytes + 1, name.length - 1), record->value, &library);
    if (!visitor->is_damaged)
        visitor->visit(visitor->context, &library);
    return !visitor->is_damaged;
}

void function_store_visit(struct txn *txn, library_visit *visit, void *context)
{
    struct store_key first = key_of(txn, SYSTEM_LIBRARY, slice_of(NULL, 0));
    struct store_key end = key_of(txn, SYSTEM_LIBRARY + 1, slice_of(NULL, 0));
    struct visitor visitor = {.visit = visit, .context = context};
    txn_scan(txn, store_key_slice(&first), store_key_slice(&end), visit_record, &visitor);
    if (visitor.is_damaged)
        txn_fail(txn, ERR_CORRUPT);
}

// --- writing

static size_t size_of(const struct library *library)
{
    return library->name.length + library->code.length + library->functions.length;
}

// The totals after the library `replaced` has been replaced.
struct function_usage {
    struct slice replaced;
    size_t bytes;
    size_t functions;
};

static void add_usage(void *context, const struct library *library)
{
    struct function_usage *usage = context;
    if (slice_equal(library->name, usage->replaced))
        return;
    usage->bytes += size_of(library);
    usage->functions += library_count_functions(library);
}

static enum err check_room(struct txn *txn, const struct library *library, struct slice *taken)
{
    struct function_usage usage = {library->name, size_of(library),
                                   library_count_functions(library)};
    struct script_function function;
    struct stored_function stored;
    function_store_visit(txn, add_usage, &usage);
    if (usage.bytes > LIBRARIES_BYTES_MAX || usage.functions > LIBRARIES_FUNCTIONS_MAX)
        return ERR_TOO_LARGE;
    for (struct cursor in = cursor_of(library->functions); library_next_function(&in, &function);) {
        *taken = function.name;
        if (function_store_find(txn, function.name, &stored) &&
            !slice_equal(stored.library, library->name))
            return ERR_EXISTS;
    }
    return ERR_OK;
}

static void put_record(struct txn *txn, enum system_tag tag, struct slice name, struct buf *value)
{
    struct store_key key = key_of(txn, tag, name);
    txn_put(txn, store_key_slice(&key), &(struct record){.value = buf_slice(value)});
    buf_clear(value);
}

static void remove_record(struct txn *txn, enum system_tag tag, struct slice name)
{
    struct store_key key = key_of(txn, tag, name);
    txn_remove(txn, store_key_slice(&key), slice_of(NULL, 0));
}

enum err function_store_put(struct txn *txn, const struct library *library, struct slice *taken)
{
    struct script_function function;
    struct buf value;
    enum err error = check_room(txn, library, taken);
    if (error != ERR_OK)
        return error;
    struct sha1_hex digest = sha1_hex_of(library->code);
    (void)function_store_remove(txn, library->name);
    buf_init(&value, 2 * LIBRARIES_BYTES_MAX);
    buf_append_counted(&value, library->code);
    buf_append_slice(&value, library->functions);
    put_record(txn, SYSTEM_LIBRARY, library->name, &value);
    for (struct cursor in = cursor_of(library->functions); library_next_function(&in, &function);) {
        buf_append_u8(&value, (uint8_t)function.flags);
        buf_append_slice(&value, sha1_hex_slice(&digest));
        buf_append_slice(&value, library->name);
        put_record(txn, SYSTEM_FUNCTION, function.name, &value);
    }
    buf_release(&value);
    return ERR_OK;
}

bool function_store_remove(struct txn *txn, struct slice name)
{
    struct library library;
    struct script_function function;
    if (!function_store_get(txn, name, &library))
        return false;
    for (struct cursor in = cursor_of(library.functions); library_next_function(&in, &function);)
        remove_record(txn, SYSTEM_FUNCTION, function.name);
    remove_record(txn, SYSTEM_LIBRARY, name);
    return true;
}

static void add_function_name(void *names, const struct library *library)
{
    buf_append_counted(names, library->name);
}

void function_store_clear(struct txn *txn)
{
    struct buf names;
    buf_init(&names, LIBRARIES_BYTES_MAX);
    function_store_visit(txn, add_function_name, &names);
    for (struct cursor in = cursor_of(buf_slice(&names)); cursor_left(&in) > 0;)
        (void)function_store_remove(txn, cursor_counted(&in));
    buf_release(&names);
}

void function_store_restore(struct txn *txn, struct slice key, struct slice value)
{
    const struct slice prefix = slice_of_text(SNAPSHOT_LIBRARY_PREFIX);
    struct library library;
    struct slice taken;
    enum err error = ERR_INVALID;
    if (slice_begins(key, prefix) &&
        library_decode(slice_of(key.bytes + prefix.length, key.length - prefix.length), value,
                       &library))
        error = function_store_put(txn, &library, &taken);
    if (error != ERR_OK)
        txn_fail(txn, error);
}
