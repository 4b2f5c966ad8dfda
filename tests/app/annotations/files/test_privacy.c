// An import never publishes a note that is not clearly public.

#include "imported.h"
#include "testing.h"

#include <stdio.h>

// The file has one public note with the text "Open". All other notes must be named in the report.
static void expect_only_open(const char *file, size_t private_count)
{
    struct import_plan plan;
    imported_from(&plan, file, NULL);
    if (plan.count != 1 || json_array_size(plan.report.private_notes) != private_count)
        fail_msg("%zu imported, %zu private: %s", plan.count,
                 json_array_size(plan.report.private_notes), file);
    imported_expect_texts(&plan, "Open|");
    import_plan_release(&plan);
}

static void expect_mark_in_every_format(const char *name, const char *open, const char *closed)
{
    static const char *const formats[][3] = {
        // What precedes the name of the mark in the first and in the second note, and the end.
        {"[{\"url\":\"http://a\",\"title\":\"Open\",", "},{\"url\":\"http://b\",", "}]"},
        {"[{\"href\":\"http://a\",\"description\":\"Open\",", "},{\"href\":\"http://b\",", "}]"},
        {"{\"rows\":[{\"uri\":\"http://a\",\"text\":\"Open\",", "},{\"uri\":\"http://b\",", "}]}"},
        {"[{\"type\":\"Annotation\",\"target\":\"http://a\",\"bodyValue\":\"Open\",",
         "},{\"type\":\"Annotation\",\"target\":\"http://b\",", "}]"},
        {"[{\"links\":[{\"url\":\"http://a\",\"title\":\"Open\"}],",
         "},{\"links\":[{\"url\":\"http://b\"}],", "}]"}};
    char file[512];
    for (size_t i = 0; i < sizeof formats / sizeof *formats; i++) {
        snprintf(file, sizeof file, "%s\"%s\":\"%s\"%s\"%s\":\"%s\"%s", formats[i][0], name, open,
                 formats[i][1], name, closed, formats[i][2]);
        expect_only_open(file, 1);
    }
    snprintf(file, sizeof file, "url;title;%s\nhttp://a;Open;%s\nhttp://b;B;%s\n", name, open,
             closed);
    expect_only_open(file, 1);
    snprintf(file, sizeof file,
             "<A HREF=http://a %s=\"%s\">Open</A><A HREF=http://b %s=\"%s\">B</A>", name, open,
             name, closed);
    expect_only_open(file, 1);
    snprintf(file, sizeof file,
             "<DT><H3 %s=\"%s\">F</H3><DL><DL><DT><A HREF=http://b>B</A></DL></DL>"
             "<DT><A HREF=http://a>Open</A>",
             name, closed);
    expect_only_open(file, 1);
}

TEST(test_privacy__marks_apply_in_every_format)
{
    static const char *const marks[][3] = {{"private", "0", "1"},
                                           {"private", "FALSCH", "WAHR"},
                                           {"Privat", "nein", "x"},
                                           {"is_private", "no", "maybe"},
                                           {"isPrivate", "false", "-1"},
                                           {"shared", "yes", "no"},
                                           {"shared", "x", ""},
                                           {"is_public", "1", "friends"},
                                           {"visibility", "Public", "team"},
                                           {"published", "2020-01-01", "draft"},
                                           {"hidden", "n", "y"},
                                           {"status", "unread", "Private"}};
    for (size_t i = 0; i < sizeof marks / sizeof *marks; i++)
        expect_mark_in_every_format(marks[i][0], marks[i][1], marks[i][2]);
}

TEST(test_privacy__json_marks_have_any_type)
{
    expect_only_open(
        "[{\"url\":\"http://a\",\"title\":\"Open\",\"private\":null,\"shared\":true},"
        "{\"url\":\"http://b\",\"private\":true},{\"url\":\"http://c\",\"private\":1},"
        "{\"url\":\"http://d\",\"shared\":false},{\"url\":\"http://e\",\"shared\":null},"
        "{\"url\":\"http://f\",\"private\":[\"x\"]}]",
        5);
    expect_only_open("[{\"uri\":\"http://a\",\"text\":\"Open\",\"group\":\"__world__\"},"
                     "{\"uri\":\"http://b\",\"permissions\":{\"read\":[\"acct:u\"]}},"
                     "{\"uri\":\"http://c\",\"group\":\"g1\"}]",
                     2);
    expect_only_open("[{\"href\":\"http://a\",\"description\":\"Open\"},"
                     "{\"href\":\"http://b\",\"tags\":\"x .secret\"}]",
                     1);
}

TEST(test_privacy__covers_passwords_and_local_files)
{
    expect_only_open("url,comment\nhttps://a.example/@user?to=a@b.example,Open\n"
                     "https://admin:pw@router.example/,\nftp://token@b.example,\n"
                     "admin:pw@router.example,\nhttps://b.example/?user=u&Password=pw,\n"
                     "https://c.example,see https://u:pw@c.example\n"
                     "file:///home/me/tax.pdf,\n<FILE:///tax.pdf>,\nC:\\tax.pdf,\n",
                     8);
}

TEST(test_privacy__survives_shifted_cells)
{
    expect_only_open("url,title,private\nhttp://a,Open,0\nhttp://b,B,0,1\nhttp://c,C\n", 1);
}

TEST(test_privacy__survives_broken_html)
{
    static const char *const comments[] = {"a<b holds", "<!-- x", "<textarea>",  "<script>",
                                           "<b x=\"",   "<i x='", "<plaintext>", "<a href=\"x"};
    static const char *const entries[] = {
        "<DT><A HREF=\"http://b\" PRIVATE=\"1\">", "<A HREF=\"http://b\" PRIVATE>",
        "<DT><A HREF=\"http://b PRIVATE=\"1\">", "<A HREF=\"http://b PRIVATE=\"1\">"};
    for (size_t i = 0; i < sizeof comments / sizeof *comments; i++)
        for (size_t j = 0; j < sizeof entries / sizeof *entries; j++) {
            struct import_plan plan;
            char file[256];
            snprintf(file, sizeof file,
                     "<DT><A HREF=\"http://a\">A</A>\n<DD>x %s\n%sSecret</A>\n<DD>Secret -->\n"
                     "<DT><A HREF=\"http://c\">C</A>\n",
                     comments[i], entries[j]);
            imported_from(&plan, file, NULL);
            struct slice text = imported_at(&plan, 0)->text;
            if (plan.count != 2 || memmem(text.bytes, text.length, "Secret", 6) != NULL)
                fail_msg("%zu imported: %s", plan.count, file);
            assert_true(slice_equal(imported_at(&plan, 1)->text, slice_of_text("C")));
            import_plan_release(&plan);
        }
}

TEST(test_privacy__skips_every_row_of_a_table_with_a_password_column)
{
    struct import_plan plan;
    imported_from(&plan,
                  "name,url,note,Login Password\nBank,http://a,PIN 1234,secret\n"
                  "Shop,http://b,,\nShort,http://c\n",
                  NULL);
    assert_int_equal(plan.count, 0);
    assert_int_equal(json_array_size(plan.report.private_notes), 3);
    import_plan_release(&plan);
}
