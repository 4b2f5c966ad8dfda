// HTML bookmark files, with the quirks of the programs that write them.

#include "described.h"
#include "testing.h"

#define HEAD                                                                                       \
    "<!DOCTYPE NETSCAPE-Bookmark-file-1>\n<!-- <DT><A HREF=\"http://no\">no</A> -->\n"             \
    "<META HTTP-EQUIV=\"Content-Type\" CONTENT=\"text/html; charset=UTF-8\">\n"                    \
    "<TITLE>Bookmarks</TITLE>\n<H1>Bookmarks</H1>\n"

TEST(test_bookmarks__of_browsers_have_folders)
{
    expect_notes(
        &format_bookmarks,
        HEAD "<DL><p>\n"
             "    <DT><H3 ADD_DATE=\"1700000000\" PERSONAL_TOOLBAR_FOLDER=\"true\">Toolbar</H3>\n"
             "    <DL><p>\n"
             "        <DT><A HREF=\"https://a.example/?x=1&amp;y=2\" ADD_DATE=\"1700000000\" "
             "LAST_MODIFIED=\"1700000001\" ICON=\"data:image/png;base64,iVBO>RK5\">A &amp; B</A>\n"
             "        <DT><H3>Rezepte &uuml;berall</H3>\n"
             "        <DL><p>\n"
             "            <DT><A HREF='https://b.example/' ADD_DATE=\"0\">B</A>\n"
             "        </DL><p>\n"
             "        <DT><A HREF=\"https://c.example/\">C</A>\n"
             "    </DL><p>\n"
             "</DL><p>\n",
        "9 link=<https://a.example/?x=1&y=2> title=<A & B> created=<2023-11-14T22:13:20.000Z> "
        "modified=<2023-11-14T22:13:21.000Z>\n"
        "12 link=<https://b.example/> title=<B> tags=<Rezepte \xc3\xbc"
        "berall>\n"
        "14 link=<https://c.example/> title=<C>\n");
    // Safari's.
    expect_notes(&format_bookmarks,
                 HEAD "<DT><H3 FOLDED id=\"com.apple.ReadingList\">Reading List</H3>\n"
                      "<DL><p>\n<DT><A HREF=\"http://a\">A</A>\n</DL><p>\n",
                 "8 link=<http://a> title=<A>\n");
}

TEST(test_bookmarks__have_tags_and_comments)
{
    // A comment may contain links, code and text that resembles a tag.
    expect_notes(&format_bookmarks,
                 HEAD "<DL><p>\n"
                      "<DT><A HREF=\"http://a\" PRIVATE=\"1\" TAGS=\"dev , php 7.x,\">A</A>\n"
                      "<DD>one\n  * two <a href=\"http://no\"><img src=\"x\"></a>\n"
                      "a ---> b, 1 < 2 &lt;br&gt;<br>three\n"
                      "<DT><A HREF=\"http://b\">B</A>\n"
                      "</DL><p>\n",
                 "7 link=<http://a> title=<A> text=<one\n  * two (x) (http://no)\na ---> b, "
                 "1 < 2 <br>\nthree\n"
                 "> tags=<dev,php 7.x> private\n11 link=<http://b> title=<B>\n");
}

TEST(test_bookmarks__have_several_privacy_marks)
{
    expect_notes(
        &format_bookmarks,
        "<A HREF=\"http://a\" PRIVATE=\"0\">A</A>\n<A HREF=\"http://b\" PRIVATE=yes>B</A>\n"
        "<A HREF=\"http://c\" SHARED=\"0\">C</A>\n<A HREF=\"http://d\" PUBLIC=\"1\">D</A>\n",
        "1 link=<http://a> title=<A>\n2 link=<http://b> title=<B> private\n"
        "3 link=<http://c> title=<C> private\n4 link=<http://d> title=<D>\n");
}

TEST(test_bookmarks__may_be_sloppy)
{
    // Attributes without quotes, unclosed elements, times in microseconds, a comment in an
    // attribute.
    expect_notes(&format_bookmarks,
                 "<dl><dt><a add_date=1515515697780642 href=http://a>A"
                 "<dt><a href=\"http://b\" description=\"said\nso\" tags=\"x\">B</a>",
                 "1 link=<http://a> title=<A> created=<2018-01-09T16:34:57.780Z>\n"
                 "1 link=<http://b> title=<B> text=<said\nso> tags=<x>\n");
    // Pocket.
    expect_notes(&format_bookmarks,
                 "<!DOCTYPE html>\n<html><body><h1>Unread</h1>\n<ul>\n"
                 "<li><a href=\"http://a\" time_added=\"1700000000\" tags=\"x,y\">A</a></li>\n",
                 "4 link=<http://a> title=<A> tags=<x,y> created=<2023-11-14T22:13:20.000Z>\n");
}

TEST(test_bookmarks__keep_text_that_resembles_markup)
{
    expect_notes(&format_bookmarks,
                 "<DT><A HREF=\"http://a/?x&copy_id=1&amp;reg=2\">Vec<T> in AT&T</A>\n"
                 "<DD>a<b and c>d, <script>, <A> &check; &#150; &amp;amp; &#55357;&#56832;",
                 "1 link=<http://a/?x&copy_id=1&reg=2> title=<Vec<T> in AT&T> text=<a<b and c>d, "
                 "<script>, <A> \xe2\x9c\x93 \xe2\x80\x93 &amp; \xf0\x9f\x98\x80>\n");
    expect_notes(&format_bookmarks, "<ul><li><a href=http://a>A</a>: worth it</li></ul>",
                 "1 link=<http://a> title=<A> text=<: worth it>\n");
}

TEST(test_bookmarks__report_entries_that_cannot_be_read)
{
    expect_notes(&format_bookmarks, "<DT><A HREF=\"http://a TAGS=\"x\">A</A>\r<DT>no link\r",
                 "1 fault=<has a malformed <A> tag; check its quotes>\n"
                 "2 fault=<has text without a link>\n");
}

TEST(test_bookmarks__use_the_declared_charset)
{
    expect_notes(
        &format_bookmarks,
        "<META CONTENT=\"text/html; charset=ISO-8859-1\"><A HREF=http://a>K\xf6ln \x80</A>",
        "1 link=<http://a> title=<K\xc3\xb6ln \xe2\x82\xac>\n");
    expect_notes(&format_bookmarks, "<meta charset=Shift_JIS><A HREF=http://a>\x93\xfa</A>",
                 "1 link=<http://a> title=<\xe6\x97\xa5>\n");
    expect_notes(&format_bookmarks, "<meta charset=iso-2022-jp><A HREF=http://a>\x1b$BF|\x1b(B</A>",
                 "1 link=<http://a> title=<\xe6\x97\xa5>\n");
}

// Parsed as one tree, this would overflow the stack or take minutes.
TEST(test_bookmarks__may_be_nested_deeply)
{
    struct buf file;
    buf_init(&file, 1 << 20);
    for (int i = 0; i < 30000; i++)
        buf_append_slice(&file, slice_of_text("<DL>"));
    buf_append_slice(&file, slice_of_text("<DT><A HREF=http://a>A</A><DD>"));
    for (int i = 0; i < 30000; i++)
        buf_append_format(&file, "<b x=%d>", i);
    buf_append_u8(&file, 'x');
    expect_notes_in_bytes(&format_bookmarks, buf_slice(&file),
                          "1 link=<http://a> title=<A> text=<x>\n");
    buf_release(&file);
}

TEST(test_bookmarks__of_linkding_have_their_notes_on_a_new_line)
{
    expect_notes(&format_bookmarks,
                 "<DT><A HREF=http://a>A</A><DD>About[linkding-notes]Mine[/linkding-notes]\n"
                 "<DT><A HREF=http://b>B</A><DD>[linkding-notes]Only[/linkding-notes]",
                 "1 link=<http://a> title=<A> text=<About\nMine>\n"
                 "2 link=<http://b> title=<B> text=<Only>\n");
}
