#include "command_test.h"
#include "core/command/families.h"

COMMAND_TEST(test_command__checks_the_name_and_the_arity)
{
    EXPECT("EcHo 'two words'", "two words");
    EXPECT("echo", "-ERR wrong number of arguments for 'echo' command");
    EXPECT("nope a b", "-ERR unknown command 'nope', with args beginning with: 'a' 'b' ");
}

COMMAND_TEST(test_command__checks_the_role_and_the_prefix)
{
    fixture.header.caller.role = ROLE_READ;
    EXPECT("flushdb", "-NOPERM User default has no permissions to run the 'flushdb' command...");
    fixture.header.caller.role = ROLE_WRITE;
    EXPECT("flushdb", "+OK");
    fixture.header.caller.prefix = slice_of_text("app:");
    EXPECT("flushdb", "-NOPERM User default has no permissions to access one of the keys...");
}

COMMAND_TEST(test_command__returns_published_messages_in_the_result)
{
    EXPECT("publish news hello", ":0");
    assert_true(slice_equal(fixture.result.messages, slice_of_text("\4news\5hello")));
}

TEST(test_command__has_one_complete_row_for_each_name)
{
    static struct command_table table;
    families_add_to(&table, command_families);
    for (const struct command_family *family = command_families; family->group != NULL; family++) {
        for (const struct command *row = family->commands; row->name != NULL; row++) {
            assert_ptr_equal(command_table_find(&table, slice_of_text(row->name)), row);
            assert_true(row->syntax != NULL && row->summary != NULL);
            assert_true(row->run != NULL || (row->subcommands != NULL && row->arity <= -2));
            assert_true(row->keys.first == 0 || row->keys.step > 0);
            assert_true((row->flags & GROWS) == 0 || (row->flags & WRITES) != 0);
        }
    }
}
