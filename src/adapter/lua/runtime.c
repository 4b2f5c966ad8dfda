#include "adapter/lua/runtime.h"

#include "adapter/lua/libraries.h"
#include "adapter/lua/registration.h"
#include "adapter/lua/replies.h"
#include "adapter/lua/sandbox.h"
#include "adapter/lua/string_table.h"
#include "base/check.h"
#include "base/hash.h"
#include "base/table.h"

#include <stdlib.h>

enum {
    CACHE_BYTES_MAX = 8 << 20, // the live memory that an interpreter may keep between scripts
    CACHE_HEAP_DIVISOR = 6,
    SCRATCH_BYTES_KEPT = 256 << 10,
    WORDS_MAX = 1 << 20,
    SOURCE_PIECE_BYTES = 1024,
    COMPILE_STEPS_PER_BYTE = 8
};

// These values stay at the bottom of the interpreter's stack.
enum { STACK_GLOBALS = 1, STACK_LOADING_GLOBALS, STACK_CHUNK_NAME, STACK_RUN, STACK_HANDLER };

struct compiled {
    struct table_node node;
    struct sha1_hex digest;
    int reference; // the index in Lua's registry of the script, or of a library's functions
    unsigned flags;
};

struct runtime {
    // Must be the first field, because runtime_of casts a pointer to it.
    struct interpreter interpreter;
    bool has_libraries;
    const char *chunk_name;
    struct table scripts;
    // The state of the current run.
    const struct compiled *script;
    struct buf *reply;
    bool has_failed;
    int error_line; // 0 if it is unknown
};

static struct runtime *runtime_of(lua_State *lua)
{
    return (struct runtime *)interpreter_of(lua);
}

// --- running

// The error handler that is passed to lua_pcall. Records the script's line number, and converts the
// error to the table {err = text}.
static int handle_error(lua_State *lua)
{
    lua_Debug frame;
    for (int level = 1; lua_getstack(lua, level, &frame); level++) {
        if (lua_getinfo(lua, "l", &frame) && frame.currentline > 0) {
            runtime_of(lua)->error_line = frame.currentline;
            break;
        }
    }
    if (lua_istable(lua, 1))
        return 1;
    const char *text = lua_tostring(lua, 1);
    if (lua_isboolean(lua, 1))
        text = lua_toboolean(lua, 1) ? "true" : "false";
    const char *message = lua_pushfstring(lua, "ERR %s", text ? text : luaL_typename(lua, 1));
    replies_push_field(lua, "err", slice_of_text(message));
    return 1;
}

// Appends `prefix` and the error on top of the stack, without the end of the line.
static void begin_error(lua_State *lua, const char *prefix, struct buf *reply)
{
    if (lua_istable(lua, -1)) {
        lua_pushliteral(lua, "err");
        lua_rawget(lua, -2);
    }
    const char *message = lua_tostring(lua, -1);
    buf_append_slice(reply, slice_of_text(prefix));
    replies_append_line(reply, message != NULL ? message : "ERR unknown error");
}

// Writes the error on top of the stack as the reply of the script or function `name`.
static void write_error(struct runtime *runtime, lua_State *lua, struct slice name)
{
    begin_error(lua, "-", runtime->reply);
    if (runtime->error_line > 0)
        buf_append_format(runtime->reply, " script: %.*s, on %s:%d.", (int)name.length,
                          (const char *)name.bytes, runtime->chunk_name, runtime->error_line);
    buf_append_slice(runtime->reply, slice_of_text("\r\n"));
}

static void push_array(lua_State *lua, const struct slice *items, size_t count)
{
    lua_createtable(lua, (int)count, 0);
    for (size_t i = 0; i < count; i++) {
        stack_push_slice(lua, items[i]);
        lua_rawseti(lua, -2, (int)i + 1);
    }
}

// Runs the script and writes its reply. It is called in Lua's protected mode, because exceeding the
// time or memory limit can raise an error at any point. The upvalue is the table of globals, and
// the argument is the error handler.
static int run_protected(lua_State *lua)
{
    struct runtime *runtime = runtime_of(lua);
    const struct script_call *call = runtime->interpreter.call;
    lua_rawgeti(lua, LUA_REGISTRYINDEX, runtime->script->reference);
    struct slice name = runtime->has_libraries ? registration_push_callback(lua, call->function)
                                               : sha1_hex_slice(&runtime->script->digest);
    push_array(lua, call->keys, call->key_count);
    push_array(lua, call->arguments, call->argument_count);
    // A function gets the two arrays as arguments, and a script as globals.
    if (!runtime->has_libraries) {
        lua_setfield(lua, lua_upvalueindex(1), "ARGV");
        lua_setfield(lua, lua_upvalueindex(1), "KEYS");
    }
    runtime->has_failed = lua_pcall(lua, runtime->has_libraries ? 2 : 0, 1, 1) != 0;
    meter_charge(lua, 1);
    if (runtime->has_failed)
        write_error(runtime, lua, name);
    else
        replies_write(lua, runtime->reply);
    return 0;
}

static bool has_digest(const struct table_node *node, const void *digest)
{
    return memcmp(((const struct compiled *)node)->digest.text, digest, SHA1_HEX_BYTES) == 0;
}

static const struct compiled *find_compiled(const struct runtime *runtime,
                                            const struct sha1_hex *digest)
{
    uint64_t hash = hash64(sha1_hex_slice(digest), 0);
    return (const struct compiled *)table_find(&runtime->scripts, hash, has_digest, digest->text);
}

bool runtime_find(const struct runtime *runtime, const struct sha1_hex *digest, unsigned *flags)
{
    const struct compiled *script = find_compiled(runtime, digest);
    if (script != NULL)
        *flags = script->flags;
    return script != NULL;
}

void runtime_list(struct runtime *runtime, const struct sha1_hex *digest,
                  script_function_visit *visit, void *context)
{
    lua_State *lua = runtime->interpreter.lua;
    const struct compiled *library = find_compiled(runtime, digest);
    CHECK(runtime->has_libraries && library != NULL);
    lua_rawgeti(lua, LUA_REGISTRYINDEX, library->reference);
    registration_visit(lua, visit, context);
    lua_pop(lua, 1);
}

enum script_outcome runtime_run(struct runtime *runtime, const struct sha1_hex *digest,
                                const struct script_call *call, struct script_budget *budget,
                                struct buf *reply)
{
    struct interpreter *interpreter = &runtime->interpreter;
    lua_State *lua = interpreter->lua;
    runtime->script = find_compiled(runtime, digest);
    CHECK(runtime->script != NULL);
    runtime->reply = reply;
    runtime->error_line = 0;
    interpreter->call = call;
    interpreter->wants_resp3 = false;
    json_library_reset(interpreter);
    standard_library_seed(interpreter, (uint32_t)call->seed);

    lua_pushvalue(lua, STACK_RUN);
    lua_pushvalue(lua, STACK_HANDLER);
    meter_start(&interpreter->meter, lua, budget);
    int status = lua_pcall(lua, 1, 0, 0);
    enum script_outcome verdict = meter_finish(&interpreter->meter);
    lua_settop(lua, STACK_HANDLER);
    // A transaction that must wait, as for the disk, is canceled and runs again. Only a library is
    // then loaded again, because the attempt may have changed its variables.
    if (verdict == SCRIPT_CANCELED && !runtime->has_libraries)
        interpreter->meter.verdict = SCRIPT_DONE;
    if (verdict != SCRIPT_DONE)
        return verdict;
    if (status != 0 || reply->overflown)
        return SCRIPT_OUT_OF_MEMORY;
    return runtime->has_failed ? SCRIPT_FAILED : SCRIPT_DONE;
}

// --- compiling

struct source_reader {
    struct cursor in;
    bool has_started;
};

// Feeds a script's source to the Lua compiler in small pieces. Some inputs take quadratic time to
// compile, so the time limit is checked between the pieces.
static const char *read_source(lua_State *lua, void *context, size_t *length)
{
    struct source_reader *reader = context;
    if (!reader->has_started) {
        // Prepend a space, so that the input is always parsed as source text. Lua would load input
        // that starts with ESC as bytecode, without verifying it.
        reader->has_started = true;
        *length = 1;
        return " ";
    }
    size_t left = cursor_left(&reader->in);
    *length = left < SOURCE_PIECE_BYTES ? left : SOURCE_PIECE_BYTES;
    meter_check(lua, *length * COMPILE_STEPS_PER_BYTE);
    return (const char *)cursor_bytes(&reader->in, *length).bytes;
}

// Ends a step of runtime_load, whose error is on top of the stack unless `status` is 0.
static enum script_outcome finish_step(struct runtime *runtime, int status, const char *prefix,
                                       struct buf *reply)
{
    lua_State *lua = runtime->interpreter.lua;
    enum script_outcome verdict = meter_finish(&runtime->interpreter.meter);
    if (verdict != SCRIPT_DONE || status == 0)
        return verdict;
    begin_error(lua, prefix, reply);
    buf_append_slice(reply, slice_of_text("\r\n"));
    lua_settop(lua, STACK_HANDLER);
    return SCRIPT_FAILED;
}

// Runs the compiled code of a library, which is on top of the stack, and replaces it with the table
// of the functions that it has registered.
static enum script_outcome register_functions(struct runtime *runtime, struct script_budget *budget,
                                              struct buf *reply)
{
    struct interpreter *interpreter = &runtime->interpreter;
    lua_State *lua = interpreter->lua;
    lua_newtable(lua);
    interpreter->registrations = luaL_ref(lua, LUA_REGISTRYINDEX);
    sandbox_expose(lua, STACK_LOADING_GLOBALS);
    meter_start(&interpreter->meter, lua, budget);
    enum script_outcome outcome = finish_step(runtime, lua_pcall(lua, 0, 0, STACK_HANDLER),
                                              "-ERR Error registering functions: ", reply);
    sandbox_expose(lua, STACK_GLOBALS);
    if (outcome == SCRIPT_DONE)
        lua_rawgeti(lua, LUA_REGISTRYINDEX, interpreter->registrations);
    luaL_unref(lua, LUA_REGISTRYINDEX, interpreter->registrations);
    interpreter->registrations = LUA_NOREF;
    return outcome;
}

enum script_outcome runtime_load(struct runtime *runtime, const struct sha1_hex *digest,
                                 struct slice source, unsigned flags, struct script_budget *budget,
                                 struct buf *reply)
{
    lua_State *lua = runtime->interpreter.lua;
    struct source_reader reader = {.in = cursor_of(source)};
    const char *prefix = runtime->has_libraries ? "-ERR Error compiling function: "
                                                : "-ERR Error compiling script (new function): ";
    meter_start(&runtime->interpreter.meter, lua, budget);
    enum script_outcome outcome = finish_step(
        runtime, lua_load(lua, read_source, &reader, runtime->chunk_name), prefix, reply);
    if (outcome == SCRIPT_DONE && runtime->has_libraries)
        outcome = register_functions(runtime, budget, reply);
    if (outcome != SCRIPT_DONE)
        return outcome;
    struct compiled *script = memory_new(sizeof *script);
    *script = (struct compiled){
        .digest = *digest, .reference = luaL_ref(lua, LUA_REGISTRYINDEX), .flags = flags};
    table_add(&runtime->scripts, &script->node, hash64(sha1_hex_slice(digest), 0));
    return SCRIPT_DONE;
}

// --- lifetime

struct runtime *runtime_new(bool has_libraries)
{
    struct runtime *runtime = memory_zeroed(1, sizeof *runtime);
    struct interpreter *interpreter = &runtime->interpreter;
    runtime->has_libraries = has_libraries;
    runtime->chunk_name = has_libraries ? "@user_function" : "@user_script";
    interpreter->registrations = LUA_NOREF;
    table_init(&runtime->scripts);
    buf_init(&interpreter->encoded, ENCODED_BYTES_MAX);
    buf_init(&interpreter->words, WORDS_MAX * sizeof(struct slice));
    lua_State *lua = interpreter->lua = meter_open(&interpreter->meter);
    string_table_check(lua);
    sandbox_open(lua);
    sandbox_push_loading_globals(lua);
    // Keep the chunk name on the stack, because Lua 5.1's parser does not protect it from the
    // garbage collector (CVE-2025-49844).
    lua_pushstring(lua, runtime->chunk_name);
    lua_pushvalue(lua, STACK_GLOBALS);
    lua_pushcclosure(lua, run_protected, 1);
    lua_pushcfunction(lua, handle_error);
    CHECK(lua_gettop(lua) == STACK_HANDLER);
    return runtime;
}

void runtime_free(struct runtime *runtime)
{
    struct table_node *next = NULL;
    for (struct table_node *node = table_first(&runtime->scripts); node != NULL; node = next) {
        next = table_next(&runtime->scripts, node);
        free(node);
    }
    table_release(&runtime->scripts);
    lua_close(runtime->interpreter.lua);
    buf_release(&runtime->interpreter.encoded);
    buf_release(&runtime->interpreter.words);
    free(runtime);
}

size_t runtime_heap_bytes(const struct runtime *runtime)
{
    return runtime->interpreter.meter.heap_bytes;
}

bool runtime_recycle(struct runtime *runtime, size_t heap_bytes_max)
{
    size_t share = heap_bytes_max / CACHE_HEAP_DIVISOR;
    size_t cache_bytes_max = share < CACHE_BYTES_MAX ? share : CACHE_BYTES_MAX;
    struct interpreter *interpreter = &runtime->interpreter;
    if (interpreter->meter.verdict != SCRIPT_DONE)
        return false;
    if (interpreter->encoded.capacity > SCRATCH_BYTES_KEPT) {
        buf_release(&interpreter->encoded);
        buf_init(&interpreter->encoded, ENCODED_BYTES_MAX);
    }
    // Lua's incremental collector keeps the heap below about twice the live memory.
    if (interpreter->meter.heap_bytes <= 2 * cache_bytes_max)
        return true;
    lua_pushnil(interpreter->lua);
    lua_setfield(interpreter->lua, STACK_GLOBALS, "KEYS");
    lua_pushnil(interpreter->lua);
    lua_setfield(interpreter->lua, STACK_GLOBALS, "ARGV");
    (void)lua_gc(interpreter->lua, LUA_GCCOLLECT, 0);
    return interpreter->meter.heap_bytes <= cache_bytes_max;
}
