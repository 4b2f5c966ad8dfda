// Bookmarks in each program's own JSON format.

#include "described.h"
#include "testing.h"

TEST(test_bookmark_tree__takes_backups_of_firefox)
{
    expect_notes(
        &format_bookmark_tree,
        "{\"title\":\"\",\"root\":\"placesRoot\",\"children\":[{\"title\":\"menu\","
        "\"root\":\"bookmarksMenuFolder\",\"children\":[{\"title\":\"Recipes\",\"children\":["
        "{\"title\":\"Pie\",\"dateAdded\":1793383331000000,\"lastModified\":1793383332000000,"
        "\"tags\":\"pie,apple\",\"uri\":\"http://a\","
        "\"annos\":[{\"name\":\"bookmarkProperties/description\",\"value\":\"Sweet\"}]}]}]}]}",
        "1 link=<http://a> title=<Pie> text=<Sweet> tags=<pie,apple,Recipes> "
        "created=<2026-10-30T18:02:11.000Z> modified=<2026-10-30T18:02:12.000Z>\n");
}

TEST(test_bookmark_tree__takes_the_file_of_chrome)
{
    expect_notes(&format_bookmark_tree,
                 "{\"checksum\":\"ab\",\"roots\":{\"bookmark_bar\":{\"children\":["
                 "{\"date_added\":\"13437856931000000\",\"name\":\"A\",\"url\":\"http://a\"},"
                 "{\"children\":[{\"name\":\"B\",\"url\":\"http://b\"}],\"name\":\"Trips\"}],"
                 "\"name\":\"Bookmarks bar\"}},\"version\":1}",
                 "1 link=<http://a> title=<A> created=<2026-10-30T18:02:11.000Z>\n"
                 "2 link=<http://b> title=<B> tags=<Trips>\n");
}

TEST(test_bookmark_tree__takes_exports_of_services)
{
    // Omnivore, Karakeep (which also has text-only bookmarks), Linkwarden, Wallabag.
    expect_notes(&format_bookmark_tree,
                 "[{\"title\":\"A\",\"description\":\"About\",\"url\":\"http://a\","
                 "\"labels\":[\"x\",\"y\"],\"savedAt\":\"2026-10-30T18:02:11.000Z\"}]",
                 "1 link=<http://a> title=<A> text=<About> tags=<x,y> "
                 "created=<2026-10-30T18:02:11.000Z>\n");
    expect_notes(
        &format_bookmark_tree,
        "{\"bookmarks\":[{\"createdAt\":1793383331,\"title\":\"A\",\"tags\":[\"x\"],"
        "\"content\":{\"type\":\"link\",\"url\":\"http://a\"},\"note\":\"later\"},"
        "{\"title\":\"B\",\"tags\":[],\"content\":{\"type\":\"text\"},\"note\":null}]}",
        "1 link=<http://a> title=<A> text=<later> tags=<x> created=<2026-10-30T18:02:11.000Z>\n"
        "2 title=<B>\n");
    expect_notes(&format_bookmark_tree,
                 "{\"collections\":[{\"name\":\"Work\",\"links\":[{\"name\":\"A\","
                 "\"url\":\"http://a\",\"tags\":[{\"id\":1,\"name\":\"x\"}]}]}]}",
                 "1 link=<http://a> title=<A> tags=<x,Work>\n");
    expect_notes(&format_bookmark_tree,
                 "[{\"title\":\"A\",\"url\":\"http://a\",\"tags\":[],\"annotations\":["
                 "{\"quote\":\"so\",\"text\":\"true\"},{\"quote\":\"and\",\"text\":\"so\"}]}]",
                 "1 link=<http://a> title=<A> quote=<so\nand> text=<true\nso>\n");
}

TEST(test_bookmark_tree__takes_lists_in_any_form)
{
    expect_notes(&format_bookmark_tree,
                 "{\"url\":\"http://a\",\"title\":1984,\"note\":null,\"rating\":4}\n"
                 "{\"url\":\"http://b\",\"note\":\"x\",\"comment\":\"y\"}\n{\"title\":\"C\"}\n",
                 "1 link=<http://a> title=<1984> rating=4\n2 link=<http://b> text=<x\ny>\n"
                 "3 title=<C>\n");
    expect_notes(&format_bookmark_tree, "[\"http://a\",\"http://b\"]",
                 "1 link=<http://a>\n2 link=<http://b>\n");
}
