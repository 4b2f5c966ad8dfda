// Texts with a link in each line.

#include "described.h"
#include "testing.h"

#define LINK(name, size) "ed2k://|file|" name "|" size "|31d6cfe0d16ae931b73c59d7e0c089c0|/"

TEST(test_link_list__takes_collections_of_emule)
{
    expect_notes(&format_link_list, "# mine\r\n\r\n" LINK("a%20b.avi", "7") "\r\n" LINK("c", "8"),
                 "3 link=<" LINK("a%20b.avi", "7") ">\n4 link=<" LINK("c", "8") ">\n");
    expect_notes(&format_link_list, LINK("a", "7") "\r" LINK("c", "8"),
                 "1 link=<" LINK("a", "7") ">\n2 link=<" LINK("c", "8") ">\n");
}

TEST(test_link_list__takes_what_stands_behind_a_page)
{
    expect_notes(&format_link_list,
                 "https://a.org/1 | One | thing\n\nhttps://a.org/2\nhttps://a.org/3 - Three\n"
                 "more\n",
                 "1 link=<https://a.org/1> title=<One | thing>\n3 link=<https://a.org/2>\n"
                 "4 link=<https://a.org/3> title=<Three>\n5 link=<more>\n");
}

TEST(test_link_list__may_contain_commas)
{
    expect_notes(&format_link_list, "https://a.org | Bread, butter\nhttps://a.org/1,2\n",
                 "1 link=<https://a.org> title=<Bread, butter>\n2 link=<https://a.org/1,2>\n");
    expect_notes(&format_link_list, "\"https://a.org/1,2\"\n", "1 link=<https://a.org/1,2>\n");
}
