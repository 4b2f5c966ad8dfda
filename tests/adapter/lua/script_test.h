// Runs scripts on the Lua engine and compares their raw replies.
//
// redis.call("raw", text) returns `text` as the command's RESP reply, and redis.call("cancel")
// cancels the script. Any other command returns its words as an array.
#ifndef BRUSIO_TESTS_ADAPTER_LUA_SCRIPT_TEST_H
#define BRUSIO_TESTS_ADAPTER_LUA_SCRIPT_TEST_H

#include "adapter/lua/script_lua.h"
#include "testing.h"

struct script_fixture {
    struct script_engine engine;
    uint64_t owner;
    bool is_resp3;
    uint64_t limit_us;
    // Scripts are timed by this hook if `tick_us` or `pause_us` is set, and otherwise by their
    // steps.
    struct progress_hook progress;
    uint64_t tick_us;  // how much time passes with each report
    uint64_t pause_us; // how much time passes during each command
    struct buf reply;
    struct buf command_reply;
};

extern struct script_fixture fixture;

int fixture_open(void **state);
int fixture_close(void **state);

#define SCRIPT_TEST(name) TEST_WITH(name, fixture_open, fixture_close)

// Runs a script with the given ARGV. Its reply is in `fixture.reply`.
enum script_outcome run_script(const char *source, const struct slice *arguments, size_t count);

// In `expected`, '|' stands for CR LF. A text that ends in "..." is a prefix.
void expect_at(const char *file, int line, const char *source, const char *expected);
#define EXPECT(source, expected) expect_at(__FILE__, __LINE__, source, expected)

#endif
