// FUNCTION and FCALL.
//
// The gateway (the node that holds the client's connection) sends each FUNCTION command as a
// transaction of its own to the keyspace that stores the libraries (function_store.h). FCALL runs
// where its keys are, like EVAL.
#include "core/command/function_commands.h"

#include "base/glob.h"
#include "base/text.h"
#include "core/command/context.h"
#include "core/command/function_lookup.h"
#include "core/command/function_store.h"
#include "core/command/script_call.h"
#include "redis_format/rdb.h"

enum { FUNCTION_QUOTED_BYTES_MAX = SCRIPT_NAME_BYTES_MAX };

// Writes an error that quotes `word` between two texts, and returns false.
static bool refuse(struct call *call, const char *before, struct slice word, const char *after)
{
    int length =
        word.length < FUNCTION_QUOTED_BYTES_MAX ? (int)word.length : FUNCTION_QUOTED_BYTES_MAX;
    writer_error(call->out, "ERR %s%.*s%s", before, length, (const char *)word.bytes, after);
    return false;
}

static bool refuse_arguments(struct call *call)
{
    return refuse(call, "unknown subcommand or wrong number of arguments for '",
                  call_argument(call, 1), "'. Try FUNCTION HELP.");
}

// --- FCALL

// Compiles the function's library, unless the engine has it. Looks the function up again, because
// the library may have been replaced since the first lookup.
static bool prepare(struct call *call, struct found_function *function, struct script_id *id)
{
    struct scripts *scripts = &call->context->scripts;
    unsigned unused;
    if (!scripts_admit(scripts, call, &function->version, id))
        return false;
    id->is_library = true;
    if (scripts_find(scripts, id, &unused))
        return true;
    if (!function_lookup(call, true, function))
        return false;
    id->digest = function->version;
    return scripts_load_library(scripts, call, id, function->code);
}

static void fcall(struct call *call)
{
    struct found_function function;
    struct script_id id;
    size_t key_count = 0;
    if (function_lookup(call, false, &function) &&
        script_call_key_count(call, "Bad number of keys provided", &key_count) &&
        prepare(call, &function, &id))
        script_call_run(call, &id, function.flags | SCRIPT_DECLARES_FLAGS, key_count);
}

// --- FUNCTION LOAD

// Reads a library's name from its first line, "#!lua name=...".
static bool read_metadata(struct call *call, struct slice code, struct slice *name)
{
    const struct slice option = slice_of_text("name=");
    bool has_name = false;
    struct slice line;
    if (!slice_begins(code, slice_of_text("#!")))
        return call_error(call, "Missing library metadata");
    if (!scripts_take_first_line(&code, &line))
        return call_error(call, "Invalid library metadata");
    struct slice engine = scripts_take_word(&line);
    for (struct slice word; (word = scripts_take_word(&line)).length > 0; has_name = true) {
        if (word.length < option.length ||
            !argument_is(slice_of(word.bytes, option.length), "name="))
            return refuse(call, "Invalid metadata value given: ", word, "");
        if (has_name)
            return call_error(call,
                              "Invalid metadata value, name argument was given multiple times");
        *name = slice_of(word.bytes + option.length, word.length - option.length);
        if (name->length >= 2 && name->bytes[0] == name->bytes[name->length - 1] &&
            (name->bytes[0] == '"' || name->bytes[0] == '\''))
            *name = slice_of(name->bytes + 1, name->length - 2);
    }
    const char *problem = has_name ? script_check_name(*name) : "Library name was not given";
    if (problem != NULL)
        return call_error(call, problem);
    return argument_is(engine, "#!lua") ||
           refuse(call, "Engine '", slice_of(engine.bytes + 2, engine.length - 2), "' not found");
}

static void add_function(void *functions, const struct script_function *function)
{
    library_append_function(functions, function);
}

// Runs a library's code, and appends the functions that it registers.
static bool list_functions(struct call *call, struct slice code, struct buf *functions)
{
    struct scripts *scripts = &call->context->scripts;
    struct sha1_hex digest = sha1_hex_of(code);
    struct sha1_hex version = library_version(&digest, call->txn->setting.stamp);
    struct script_id id;
    if (!scripts_admit(scripts, call, &version, &id))
        return false;
    id.is_library = true;
    if (!scripts_load_library(scripts, call, &id, code))
        return false;
    scripts->engine.ops->list(scripts->engine.self, &id, add_function, functions);
    return functions->length > 0 || functions->overflown ||
           call_error(call, "No functions registered");
}

static bool store_library(struct call *call, struct library *library, const struct buf *functions)
{
    struct slice taken;
    library->functions = buf_slice(functions);
    enum err error =
        functions->overflown ? ERR_TOO_LARGE : function_store_put(call->txn, library, &taken);
    if (error == ERR_EXISTS)
        return refuse(call, "Function ", taken, " already exists");
    if (error != ERR_OK)
        writer_error(call->out,
                     "ERR cannot store the library '%.*s': all libraries together may have %u MiB "
                     "and %u functions; remove one with FUNCTION DELETE",
                     (int)library->name.length, (const char *)library->name.bytes,
                     LIBRARIES_BYTES_MAX >> 20, LIBRARIES_FUNCTIONS_MAX);
    return error == ERR_OK;
}

// Compiles and stores a library whose name and code are set.
static bool add_library(struct call *call, struct library *library)
{
    struct buf functions;
    if (call->txn->setting.is_full)
        return call_fail(call, ERR_FULL);
    buf_init(&functions, LIBRARIES_BYTES_MAX);
    bool is_added = scripts_check_size(call, library->code) &&
                    list_functions(call, library->code, &functions) &&
                    store_library(call, library, &functions);
    buf_release(&functions);
    return is_added;
}

// Returns whether a stored library of the same name prevents this one from being added.
static bool has_conflict(struct call *call, const struct library *library)
{
    bool is_idempotent = call_is(call, 1, "ensure-loaded") || call_is(call, 1, "ensure-restored");
    struct library old;
    return function_store_get(call->txn, library->name, &old) &&
           !(is_idempotent && slice_equal(old.code, library->code));
}

static bool parse_load(struct call *call, struct library *library)
{
    size_t last = call_count(call) - 1;
    for (size_t i = 2; i < last; i++)
        if (!call_is(call, i, "replace"))
            return refuse(call, "Unknown option given: ", call_argument(call, i), "");
    library->code = call_argument(call, last);
    if (!read_metadata(call, library->code, &library->name))
        return false;
    return last > 2 || !has_conflict(call, library) ||
           refuse(call, "Library '", library->name, "' already exists");
}

static void function_load(struct call *call)
{
    struct library library = {0};
    if (parse_load(call, &library) && add_library(call, &library))
        writer_bytes(call->out, library.name);
}

// --- FUNCTION DELETE and FLUSH

static void function_delete(struct call *call)
{
    if (function_store_remove(call->txn, call_argument(call, 2)) ||
        call_is(call, 1, "ensure-deleted"))
        call_ok(call);
    else
        call_error(call, "Library not found");
}

static void function_flush(struct call *call)
{
    if (call_count(call) > 3) {
        refuse_arguments(call);
    } else if (call_count(call) == 3 && !call_is(call, 2, "sync") && !call_is(call, 2, "async")) {
        call_error(call, "FUNCTION FLUSH only supports SYNC|ASYNC option");
    } else {
        function_store_clear(call->txn);
        call_ok(call);
    }
}

// --- FUNCTION DUMP and RESTORE

static void dump_library(void *payload, const struct library *library)
{
    buf_append_u8(payload, RDB_FUNCTION_LIBRARY);
    rdb_append_string(payload, library->code);
}

static void function_dump(struct call *call)
{
    struct buf payload;
    buf_init(&payload, 2 * LIBRARIES_BYTES_MAX);
    function_store_visit(call->txn, dump_library, &payload);
    rdb_payload_finish(&payload, RDB_VERSION_REDIS_7);
    writer_bytes(call->out, buf_slice(&payload));
    buf_release(&payload);
}

// Appends the length-prefixed code of each library in the payload.
static bool read_function_payload(struct call *call, struct buf *codes)
{
    struct rdb_reader reader;
    struct buf code;
    bool is_library = true;
    if (!rdb_payload_open(&reader, call_argument(call, 2), call->txn->setting.now_ms))
        return call_error(call, "DUMP payload version or checksum are wrong");
    reader.expansion_left = LIBRARIES_BYTES_MAX;
    buf_init(&code, LIBRARIES_BYTES_MAX);
    while (is_library && reader.error == ERR_OK && reader.input.window.length > 0) {
        is_library = rdb_read_little_endian(&reader, 1) == RDB_FUNCTION_LIBRARY;
        rdb_read_string(&reader, &code);
        buf_append_counted(codes, buf_slice(&code));
        if (code.overflown || codes->overflown)
            rdb_fail(&reader, ERR_TOO_LARGE);
    }
    buf_release(&code);
    if (!is_library)
        return call_error(call, "given type is not a function");
    return reader.error == ERR_OK ||
           call_error(call, "cannot restore the libraries: the payload is damaged or too large");
}

static bool restore_libraries(struct call *call, struct slice codes)
{
    struct library library = {0};
    if (call_is(call, 3, "flush"))
        function_store_clear(call->txn);
    // Remove all replaced libraries first, because a function may have moved to another library.
    for (struct cursor in = cursor_of(codes); cursor_left(&in) > 0;) {
        library.code = cursor_counted(&in);
        if (!read_metadata(call, library.code, &library.name))
            return false;
        if (!call_is(call, 3, "replace") && has_conflict(call, &library))
            return refuse(call, "Library ", library.name, " already exists");
        (void)function_store_remove(call->txn, library.name);
    }
    for (struct cursor in = cursor_of(codes); cursor_left(&in) > 0;) {
        library.code = cursor_counted(&in);
        if (!read_metadata(call, library.code, &library.name) || !add_library(call, &library))
            return false;
    }
    return true;
}

static bool parse_policy(struct call *call)
{
    if (call_count(call) > 4)
        return refuse_arguments(call);
    return call_count(call) == 3 || call_is(call, 3, "flush") || call_is(call, 3, "append") ||
           call_is(call, 3, "replace") ||
           call_error(call, "Wrong restore policy given, value should be either FLUSH, APPEND or "
                            "REPLACE.");
}

static void function_restore(struct call *call)
{
    struct buf codes;
    buf_init(&codes, LIBRARIES_BYTES_MAX);
    if (parse_policy(call) && read_function_payload(call, &codes) &&
        restore_libraries(call, buf_slice(&codes)))
        call_ok(call);
    else if (call->txn->error == ERR_OK)
        txn_abort(call->txn); // the command is the whole transaction
    buf_release(&codes);
}

// --- FUNCTION LIST and STATS

struct listing {
    struct writer *out;
    struct buf pattern; // in lower case, because the match ignores case
    bool has_pattern;
    bool has_code;
    size_t libraries;
    size_t functions;
};

static void write_function(struct writer *out, const struct script_function *function)
{
    writer_map(out, 3);
    writer_text(out, "name");
    writer_bytes(out, function->name);
    writer_text(out, "description");
    if (function->has_description)
        writer_bytes(out, function->description);
    else
        writer_null(out);
    writer_text(out, "flags");
    writer_set(out, (size_t)__builtin_popcount(function->flags));
    for (unsigned flag = 1; flag < SCRIPT_FLAG_END; flag <<= 1)
        if ((function->flags & flag) != 0)
            writer_status(out, script_flag_name(flag));
}

static bool is_listed(const struct listing *listing, struct slice name)
{
    uint8_t lower[SCRIPT_NAME_BYTES_MAX];
    for (size_t i = 0; i < name.length; i++)
        lower[i] = text_lower(name.bytes[i]);
    return !listing->has_pattern ||
           glob_matches(buf_slice(&listing->pattern), slice_of(lower, name.length));
}

static void write_library(void *context, const struct library *library)
{
    struct listing *listing = context;
    struct writer *out = listing->out;
    struct script_function function;
    if (!is_listed(listing, library->name))
        return;
    listing->libraries++;
    writer_map(out, 3 + listing->has_code);
    writer_text(out, "library_name");
    writer_bytes(out, library->name);
    writer_text(out, "engine");
    writer_text(out, "LUA");
    writer_text(out, "functions");
    writer_array(out, library_count_functions(library));
    for (struct cursor in = cursor_of(library->functions); library_next_function(&in, &function);)
        write_function(out, &function);
    if (listing->has_code) {
        writer_text(out, "library_code");
        writer_bytes(out, library->code);
    }
}

static bool parse_listing(struct call *call, struct listing *listing)
{
    for (size_t i = 2; i < call_count(call); i++) {
        if (!listing->has_code && call_is(call, i, "withcode")) {
            listing->has_code = true;
            continue;
        }
        if (listing->has_pattern || !call_is(call, i, "libraryname"))
            return refuse(call, "Unknown argument ", call_argument(call, i), "");
        if (++i == call_count(call))
            return call_error(call, "library name argument was not given");
        struct slice pattern = call_argument(call, i);
        for (size_t k = 0; k < pattern.length; k++)
            buf_append_u8(&listing->pattern, text_lower(pattern.bytes[k]));
        listing->has_pattern = true;
    }
    return !listing->pattern.overflown || call_error(call, "the library name pattern is too long");
}

static void function_list(struct call *call)
{
    struct listing listing = {.out = call->out};
    size_t mark = writer_mark(call->out);
    buf_init(&listing.pattern, 2 * SCRIPT_NAME_BYTES_MAX);
    if (parse_listing(call, &listing)) {
        function_store_visit(call->txn, write_library, &listing);
        writer_array_at(call->out, mark, listing.libraries);
    }
    buf_release(&listing.pattern);
}

static void count_library(void *context, const struct library *library)
{
    struct listing *listing = context;
    listing->libraries++;
    listing->functions += library_count_functions(library);
}

static void function_stats(struct call *call)
{
    struct writer *out = call->out;
    struct listing listing = {0};
    function_store_visit(call->txn, count_library, &listing);
    writer_map(out, 2);
    writer_text(out, "running_script");
    writer_null(out);
    writer_text(out, "engines");
    writer_map(out, 1);
    writer_text(out, "LUA");
    writer_map(out, 2);
    writer_text(out, "libraries_count");
    writer_integer(out, (int64_t)listing.libraries);
    writer_text(out, "functions_count");
    writer_integer(out, (int64_t)listing.functions);
}

// clang-format off
static const struct command function_subcommands[] = {
#define X(name, arity, flags, arguments, purpose) \
    {"function|" #name, function_##name, arity, flags, .syntax = (arguments), .summary = (purpose)},
    FUNCTION_SUBCOMMANDS(X)
#undef X
    // Only gateways send the remaining ones.
    {"function|ensure-deleted", function_delete, 3, FUNCTION_CHANGES, .syntax = "library",
     .summary = "Like DELETE, but the library may be missing"},
    {"function|ensure-loaded", function_load, -3, FUNCTION_CHANGES, .syntax = "[REPLACE] code",
     .summary = "Like LOAD, but an identical library may exist"},
    {"function|ensure-restored", function_restore, -3, FUNCTION_CHANGES,
     .syntax = "payload [FLUSH|APPEND|REPLACE]",
     .summary = "Like RESTORE, but identical libraries may exist"},
    {"function|show", function_lookup_answer, 3, SCRIPTED, .syntax = "query",
     .summary = "Look up a function for another primary"},
    {0},
};

const struct command function_commands[] = {
    {"fcall", fcall, -3, SCRIPTED, .syntax = "function numkeys [key ...] [argument ...]",
     .summary = "Call a stored Lua function", .more_keys = keys_counted_at_2},
    {"fcall_ro", fcall, -3, SCRIPTED | READS, .syntax = "function numkeys [key ...] [argument ...]",
     .summary = "Call a stored Lua function that does not write", .more_keys = keys_counted_at_2},
    {"function", NULL, -2, SCRIPTED, .syntax = "", .summary = "Manage libraries of Lua functions",
     .subcommands = function_subcommands},
    {0},
};
// clang-format on
