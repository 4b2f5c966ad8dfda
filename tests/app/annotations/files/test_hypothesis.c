// The JSON formats of Hypothesis and Pinboard.

#include "described.h"
#include "testing.h"

TEST(test_hypothesis__has_quotes_and_replies)
{
    expect_notes(
        &format_hypothesis,
        "{\"export_date\":\"2026-11-02T09:14:03.123Z\",\"annotations\":["
        "{\"id\":\"Gr8\",\"created\":\"2026-10-30T18:02:11.001+00:00\","
        "\"updated\":\"2026-10-30T18:05:40.120+00:00\",\"user\":\"acct:jane@hypothes.is\","
        "\"uri\":\"http://a\",\"text\":\"Good *overview*\",\"tags\":[\"a b\",\"c\"],"
        "\"target\":[{\"source\":\"http://a\",\"selector\":[{\"type\":\"RangeSelector\"},"
        "{\"type\":\"TextQuoteSelector\",\"exact\":\"gossip\",\"prefix\":\"A \"}]}]},"
        "{\"id\":\"Re1\",\"target\":[{\"source\":\"http://a\"}],\"text\":\"No\",\"tags\":[],"
        "\"references\":[\"Gr8\",\"Xy7\"]}]}",
        "1 link=<http://a> quote=<gossip> text=<Good *overview*> tags=<a b,c> "
        "via=<acct:jane@hypothes.is> created=<2026-10-30T18:02:11.001Z> "
        "modified=<2026-10-30T18:05:40.120Z> name=<Gr8>\n"
        "2 link=<http://a> text=<No> name=<Re1> parent=<Xy7>\n");
    // A reply of the search API.
    expect_notes(&format_hypothesis, "{\"total\":1,\"rows\":[{\"uri\":\"http://a\"}]}",
                 "1 link=<http://a>\n");
}

TEST(test_hypothesis__is_private_unless_all_may_read)
{
    expect_notes(
        &format_hypothesis,
        "{\"annotations\":["
        "{\"uri\":\"http://a\",\"permissions\":{\"read\":[\"group:__world__\"]}},"
        "{\"uri\":\"http://"
        "b\",\"group\":\"__world__\",\"permissions\":{\"read\":[\"acct:jane@h\"]}},"
        "{\"uri\":\"http://c\",\"permissions\":{\"read\":[\"group:x1\"]}},"
        "{\"uri\":\"http://d\",\"group\":\"__world__\"},{\"uri\":\"http://e\",\"group\":\"x1\"}]}",
        "1 link=<http://a>\n2 link=<http://b> private\n3 link=<http://c> private\n"
        "4 link=<http://d>\n5 link=<http://e> private\n");
}

TEST(test_pinboard__calls_the_title_a_description)
{
    expect_notes(&format_pinboard,
                 "[{\"href\":\"http://a\",\"description\":\"A\",\"extended\":\"said\","
                 "\"time\":\"2026-05-14T08:30:00Z\",\"toread\":\"no\",\"tags\":\"x y\"},"
                 "{\"description\":false,\"shared\":\"no\"}]",
                 "1 link=<http://a> title=<A> text=<said> tags=<x,y> "
                 "created=<2026-05-14T08:30:00.000Z>\n2 private\n");
}
