#include "cli/keyfile/lua_globals.h"
#include "testing.h"

TEST(test_lua_globals__only_code_that_reads_the_global_counts)
{
    static const struct {
        const char *code;
        bool reads;
    } cases[] = {{"#!lua\nserver.call('x')", true},
                 {"#!lua\nlocal api = server", true},
                 {"#!lua\nreturn 'it\\'s' .. server --[[ a ]] ['call']('x')", true},
                 {"#!lua name=server\n-- server.call\n--[=[ ]] server.call ]=]", false},
                 {"#!lua\nreturn {server = \"server.x\", [[server.x]], a.server.b}", false},
                 {"#!lua\nlocal server = server or redis\nserver.call('x')", false},
                 {"#!lua\nreturn 'server.\\", false}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_int_equal(lua_globals_has(slice_of_text(cases[i].code), "server"), cases[i].reads);
}
