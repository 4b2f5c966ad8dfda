// CSV tables as programs export them and as spreadsheets save them again.

#include "described.h"
#include "testing.h"

TEST(test_table__takes_what_programs_export)
{
    // Both versions of Hypothesis's header.
    expect_notes(&format_table,
                 "Created at,Author,Page,URL,Group,Type,Quote,Comment,Tags\n"
                 "2026-10-30 18:02:11,jane,Gossip,http://a,Public,Annotation,\"a \"\"b\"\"\n"
                 "c\",Good,\"gossip, distributed\"\n"
                 "\n"
                 "2026-10-30 18:02,jo,,http://b,Public,Annotation,,Bad,\n",
                 "2 link=<http://a> title=<Gossip> quote=<a \"b\"\nc> text=<Good> "
                 "tags=<gossip,distributed> via=<jane> created=<2026-10-30T18:02:11.000Z>\n"
                 "5 link=<http://b> text=<Bad> via=<jo> created=<2026-10-30T18:02:00.000Z>\n");
    expect_notes(&format_table,
                 "Creation Date,URL,Group,Annotation/Reply Type,Quote,User,Body,Tags,Page\n"
                 "2026-10-30 18:02,http://a,Public,Reply,,jane,Yes,,3\n",
                 "2 link=<http://a> text=<Yes> via=<jane> "
                 "created=<2026-10-30T18:02:00.000Z>\n");
    // Pocket, Instapaper.
    expect_notes(&format_table,
                 "title,url,time_added,tags,status\nG,http://a,1730000000,x|y,unread\n",
                 "2 link=<http://a> title=<G> tags=<x,y> created=<2024-10-27T03:33:20.000Z>\n");
    expect_notes(&format_table,
                 "URL,Title,Selection,Folder,Timestamp,Tags\n"
                 "http://a,A,said there,Unread,1730000000,\"[\"\"x\"\",\"\"y\"\"]\"\n"
                 "http://b,B,,Recipes,1730000000,[]\n"
                 "http://c,C,,Unsorted,,\"['x y', 'z']\"\n",
                 "2 link=<http://a> title=<A> quote=<said there> tags=<x,y> "
                 "created=<2024-10-27T03:33:20.000Z>\n"
                 "3 link=<http://b> title=<B> tags=<Recipes> "
                 "created=<2024-10-27T03:33:20.000Z>\n"
                 "4 link=<http://c> title=<C> tags=<x y,z>\n");
}

TEST(test_table__knows_what_is_private)
{
    expect_notes(&format_table,
                 "URL,Group,Quote,Comment\nhttp://a,Public,,A\nhttp://b,My class,,B\n",
                 "2 link=<http://a> text=<A>\n3 link=<http://b> text=<B> private\n");
    // Without a quote column, "group" is not a Hypothesis privacy group.
    expect_notes(&format_table, "url,group,private\nhttp://a,Work,0\nhttp://b,Work,TRUE\n",
                 "2 link=<http://a>\n3 link=<http://b> private\n");
}

TEST(test_table__takes_what_spreadsheets_make_of_it)
{
    expect_notes(&format_table,
                 "My links;;\r\n;;\r\n URL ;Page-Title; Rating\r\n http://a ;\"A;B\";4\r\n;;\r\n",
                 "4 link=<http://a> title=<A;B> rating=4\n");
    expect_notes(
        &format_table, "url,rating\na,4.0\nb,40\nc,\"3,00\"\nd,4.5\n",
        "2 link=<a> rating=4\n"
        "3 link=<b> warning=<has the rating 40, which is not between 0 and 5 and is ignored>\n"
        "4 link=<c> rating=3\n"
        "5 link=<d> rating=5 warning=<has the rating 4.5 of 5, which is rounded to 5 of 5>\n");
    expect_notes(&format_table, "title\turl\rA\thttp://a\rB\t",
                 "2 link=<http://a> title=<A>\n"
                 "3 title=<B>\n");
}

TEST(test_table__reads_dates_by_what_the_column_shows)
{
    expect_notes(&format_table, "url,date\nhttp://a,01/02/2026\nhttp://b,30/10/2026\n",
                 "2 link=<http://a> created=<2026-02-01T00:00:00.000Z>\n"
                 "3 link=<http://b> created=<2026-10-30T00:00:00.000Z>\n");
    expect_notes(&format_table, "url,date\nhttp://a,01/02/2026 3:15 PM\nhttp://b,10/30/2026\n",
                 "2 link=<http://a> created=<2026-01-02T15:15:00.000Z>\n"
                 "3 link=<http://b> created=<2026-10-30T00:00:00.000Z>\n");
    // An ambiguous date is not guessed.
    expect_notes(&format_table, "url,date\nhttp://a,30.10.2026\nhttp://b,01/02/2026\n",
                 "2 link=<http://a> created=<2026-10-30T00:00:00.000Z>\n"
                 "3 link=<http://b> created=<2026-02-01T00:00:00.000Z>\n");
    expect_notes(&format_table,
                 "url,date\nhttp://a,30/10/2026\nhttp://b,10/30/2026\nhttp://c,01/02/2026\n",
                 "2 link=<http://a> created=<2026-10-30T00:00:00.000Z>\n"
                 "3 link=<http://b> created=<2026-10-30T00:00:00.000Z>\n"
                 "4 link=<http://c> time?=<01/02/2026>\n");
}

TEST(test_table__reads_ratings_in_any_notation)
{
    expect_notes(&format_table,
                 "url,rating\na,4/5\nb,6 of 10\nc,80%\nd,\xe2\x98\x85\xe2\x98\x85\xe2\x98\x86\n"
                 "e,1 star\nf,good\n",
                 "2 link=<a> rating=4\n3 link=<b> rating=3\n4 link=<c> rating=4\n"
                 "5 link=<d> rating=2\n6 link=<e> rating=1\n"
                 "7 link=<f> warning=<has the invalid rating \"good\", which is ignored>\n");
}

TEST(test_table__keeps_every_text_column)
{
    // Diigo.
    expect_notes(&format_table,
                 "title,url,tags,description,comments,annotations\nA,http://a,no_tag,'-d,c,h\n",
                 "2 link=<http://a> title=<A> quote=<h> text=<'-d\nc>\n");
    expect_notes(
        &format_table,
        "URL,Name,Category,Folder,Date Added\nhttp://a,A,x,y,2024-03-04t10:00:00.5+23:30\n",
        "2 link=<http://a> title=<A> tags=<x,y> created=<2024-03-03T10:30:00.500Z>\n");
}

TEST(test_table__may_have_only_links)
{
    expect_notes(&format_table, "url\nhttp://a/1,2\n\"http://b\"\n",
                 "2 link=<http://a/1,2>\n3 link=<http://b>\n");
}
