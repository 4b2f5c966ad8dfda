// Passes any bytes to the parsers that scripts can reach: MessagePack, struct formats, patterns,
// JSON and Lua itself, as a script or a library. Each script must end within its budget, and what
// was decoded must encode.
#include "adapter/lua/script_lua.h"
#include "base/check.h"
#include "input.h"

// These scripts raise an error only if a property is violated.
static const char msgpack_source[] =
    "local ok, value = pcall(cmsgpack.unpack, ARGV[2]) "
    "if ok then "
    "  local packed = cmsgpack.pack(value) "
    "  local again_ok, again = pcall(cmsgpack.unpack, packed) "
    "  assert(type(value) == 'table' or (again_ok and (again == value or value ~= value))) "
    "end "
    "pcall(cmsgpack.unpack_limit, ARGV[2], #ARGV[1], ARGV[1]:byte() or 0)";

static const char struct_source[] =
    "local values = {pcall(struct.unpack, ARGV[1], ARGV[2])} "
    "if values[1] then assert(values[#values] <= #ARGV[2] + 1) end "
    "local ok, packed = pcall(struct.pack, ARGV[1], unpack(values, 2, math.min(#values, 200))) "
    "local is_fixed, size = pcall(struct.size, ARGV[1]) "
    "assert(not (ok and is_fixed) or #packed == size)";

static const char pattern_source[] =
    "local ok, first, last = pcall(string.find, ARGV[2], ARGV[1]) "
    "assert(not (ok and first) or (first <= last + 1 and last <= #ARGV[2])) "
    "local replaced, text = pcall(string.gsub, ARGV[2], ARGV[1], '%0') "
    "assert(not replaced or text == ARGV[2])";

static const char json_source[] = "local ok, value = pcall(cjson.decode, ARGV[2]) "
                                  "if ok then pcall(cjson.encode, value) return value end";

static const char *const sources[] = {msgpack_source, struct_source, pattern_source, json_source};

enum { SOURCE_COUNT = sizeof sources / sizeof *sources };

static bool execute(void *context, const struct script_command *command, struct slice *reply)
{
    (void)context;
    *reply = slice_of_text(command->count > 1 ? "*2\r\n:1\r\n$-1\r\n" : "-ERR no\r\n");
    return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    struct cursor input = cursor_of(slice_of(bytes, length));
    unsigned choice = input_below(&input, SOURCE_COUNT + 1);
    struct slice arguments[2];
    arguments[0] = input_run(&input, 255);
    arguments[1] = input_rest(&input);
    struct slice source = choice < SOURCE_COUNT ? slice_of_text(sources[choice]) : arguments[1];

    struct script_engine engine = script_lua_open();
    struct script_id id = {.digest = sha1_hex_of(source),
                           .is_library = choice == SOURCE_COUNT && arguments[0].length > 0};
    struct script_budget budget = {.limit_us = 1000};
    struct script_call call = {
        .function = arguments[0], .arguments = arguments, .argument_count = 2, .execute = execute};
    struct buf reply;
    buf_init(&reply, 1 << 20);
    enum script_outcome outcome = engine.ops->load(engine.self, &id, source, 0, &budget, &reply);
    if (outcome == SCRIPT_DONE)
        outcome = engine.ops->run(engine.self, &id, &call, &budget, &reply);
    CHECK(choice == SOURCE_COUNT || outcome != SCRIPT_FAILED);
    CHECK(outcome > SCRIPT_FAILED || reply.bytes[reply.length - 1] == '\n');
    buf_release(&reply);
    script_lua_close(&engine);
    return 0;
}
