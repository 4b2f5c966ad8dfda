// How imported notes become annotations, and what the report says about them.

#include "imported.h"
#include "testing.h"

#include <stdlib.h>

#include <stdio.h>

static void expect_import(const char *file, const char *texts, const char *warnings)
{
    struct import_plan plan;
    imported_from(&plan, file, NULL);
    imported_expect_texts(&plan, texts);
    imported_expect_json(plan.report.warnings, warnings);
    import_plan_release(&plan);
}

static void expect_refusal(struct slice file, const char *part)
{
    struct import_plan plan;
    struct errmsg problem = {""};
    imported_init(&plan);
    assert_int_not_equal(imported_try(&plan, file, &problem), ERR_OK);
    if (strstr(problem.text, part) == NULL)
        fail_msg("\"%s\" is not in \"%s\"", part, problem.text);
    import_plan_release(&plan);
}

TEST(test_import_plan__joins_title_quote_and_comment)
{
    expect_import("url,title,quote,comment\n"
                  "http://a, A \x07 title ,\"so\nit is\",\" Yes.\r\nNo. \"\n"
                  "http://b,http://b,,\n"
                  "http://c,Good,,Good and long\n"
                  "http://d,,,\n"
                  "http://e,A,,Another\n",
                  "A title\n\n> so\n> it is\n\nYes.\nNo.|http://b|Good and long|http://d|"
                  "A\n\nAnother|",
                  "[]");
}

TEST(test_import_plan__names_every_row_that_is_left_out)
{
    struct import_plan plan;
    imported_from(&plan,
                  "url,title\n,A\njavascript:alert(1),B\nhttp://a,D\n,E\n,F\n,G\nhttp://b,x,y\n",
                  NULL);
    imported_expect_texts(&plan, "D|");
    imported_expect_json(plan.report.left_out,
                         "[\"line 2 has no link\",\"line 3 has a browser-internal link\","
                         "\"line 5 has no link\",\"line 6 has no link\",\"line 7 has no link\","
                         "\"line 8 has more cells than the header; quote cells that contain the "
                         "separator\"]");
    import_plan_release(&plan);
}

TEST(test_import_plan__names_every_field_that_is_not_stored)
{
    static const char *const cases[][2] = {
        {"url,mood,empty,link\nhttp://a,happy,,http://b\nhttp://c,sad,,http://c\n",
         "{\"mood\":2,\"link\":1}"},
        {"[{\"url\":\"http://a\",\"mood\":{\"a\":1},\"empty\":null}]", "{\"mood\":1}"},
        {"[{\"href\":\"http://a\",\"mood\":\"happy\"}]", "{\"mood\":1}"},
        {"{\"rows\":[{\"uri\":\"http://a\",\"mood\":1}]}", "{\"mood\":1}"},
        {"{\"type\":\"Annotation\",\"target\":\"http://a\",\"mood\":true}", "{\"mood\":1}"},
        {"<DT><H3>F</H3><DD>about F<DL><DT><A HREF=\"http://a\" MOOD=\"happy\">A</A>",
         "{\"folder description\":1,\"mood\":1}"}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct import_plan plan;
        imported_from(&plan, cases[i][0], NULL);
        imported_expect_json(plan.report.unused_fields, cases[i][1]);
        import_plan_release(&plan);
    }
}

TEST(test_import_plan__refuses_files_that_it_would_misread)
{
    expect_refusal(slice_of_text("url,title,private\nhttp://a,\"A,0\nhttp://b,Secret,1\n"),
                   "line 2");
    expect_refusal(slice_of_text("url,date\nhttp://a,01/02/2026\n"), "line 2 has the ambiguous");
    expect_refusal(slice_of_text("{\"url\":\"http://a\"}\n{\"url\":}\n"), "JSON in line 2");
    expect_refusal(slice_of_text("url,private,title\nhttp://a,0,\"A\nhttp://b,1,\"Secret\"\n"),
                   "line 2");
    expect_refusal(slice_of_text("http://a ; Secret ; private\n"), "unknown format");
    expect_refusal(slice_of_text("http://a,Secret,private\n"), "unknown format");
    expect_refusal(slice_of_text("<meta charset=klingon><a href=http://a>\xf6</a>"), "klingon");
    expect_refusal(slice_of_text("<a href=http://a>A</a>\n<a href=http://b>K\xf6ln</a>"),
                   "line 2 is not valid UTF-8; "
                   "name the character set");
    expect_refusal(slice_of_text("<meta charset=Shift_JIS><a href=http://a/\xff>A</a>"), "line 1");
    expect_refusal(slice_of_text("<meta charset=latin1><a href=http://a>K\xc3\xb6ln</a>"),
                   "--charset utf-8");
    expect_refusal(slice_of("PK\3\4\24\0\0\0", 8), "unzip");
    expect_refusal(slice_of("SQLite format 3", 16), "moz_bookmarks");
}

TEST(test_import_plan__merges_a_bookmark_that_is_in_two_folders)
{
    struct import_plan plan;
    imported_from(&plan, "url,title,folder\nhttp://a,A,Bread\nhttp://a,A,Travel\n", NULL);
    assert_int_equal(plan.count, 1);
    assert_int_equal(imported_at(&plan, 0)->tag_count, 2);
    imported_expect_json(plan.report.warnings, "[\"line 3 repeats line 2 and is merged into it\"]");
    import_plan_release(&plan);
    expect_import("url,title\nhttp://a.example/#x,A\nhttp://a.example/#y,A\n", "A|A|", "[]");
}

TEST(test_import_plan__assigns_the_same_ids_in_any_order)
{
    struct import_plan first;
    struct import_plan second;
    imported_from(
        &first,
        "url,title,created\nhttp://a.example,A,1700000000\nhttp://a.example,B,1700000000\n"
        "http://a.example,C,\nhttp://a.example,D,\n",
        NULL);
    imported_from(&second,
                  "url,title,created\nhttp://a.example,D,\nhttp://a.example,C,\n"
                  "http://a.example,B,1700000000\nhttps://www.a.example/,A,1700000000\n",
                  &first);
    assert_int_equal(second.count, 4);
    for (size_t i = 0; i < 4; i++) {
        struct annotation_id id = imported_at(&first, i)->id;
        assert_true(annotation_id_equal(&id, &imported_at(&second, 3 - i)->id));
    }
    import_plan_release(&first);
    import_plan_release(&second);
}

TEST(test_import_plan__applies_edits_unless_the_channel_has_a_later_one)
{
    struct import_plan versions[3];
    struct errmsg problem;
    char file[128];
    for (size_t i = 0; i < 3; i++) {
        snprintf(file, sizeof file, "url,comment,date\nhttp://a,version %zu,1700000000\n", i);
        imported_from(&versions[i], file, i > 0 ? &versions[i - 1] : NULL);
        assert_int_equal(imported_at(&versions[i], 0)->modified_ms, 1700000000000 + i);
    }
    struct annotation edited = *imported_at(&versions[0], 0);
    assert_true(annotation_id_equal(&edited.id, &imported_at(&versions[2], 0)->id));
    struct import_plan again;
    edited.modified_ms = IMPORTED_NOW_MS;
    imported_init(&again);
    assert_int_equal(import_plan_add_stored(&again, &edited, &problem), ERR_OK);
    assert_int_equal(imported_try(&again, slice_of_text(file), &problem), ERR_OK);
    assert_int_equal(imported_at(&again, 0)->modified_ms, 1700000000000);
    imported_expect_json(again.report.warnings,
                         "[\"line 2 differs from a newer version in the channel, which is kept\"]");
    import_plan_release(&again);
    for (size_t i = 0; i < 3; i++)
        import_plan_release(&versions[i]);
}

TEST(test_import_plan__keeps_the_parents_of_replies)
{
    struct import_plan plan;
    imported_from(&plan,
                  "{\"annotations\":[{\"id\":\"b\",\"uri\":\"http://a\",\"text\":\"No\","
                  "\"references\":[\"a\"],\"user\":\"jane\"},"
                  "{\"id\":\"a\",\"uri\":\"http://a\",\"text\":\"Yes?\"}]}",
                  NULL);
    struct annotation_id parent = imported_at(&plan, 1)->id;
    assert_true(annotation_id_equal(&imported_at(&plan, 0)->replies_to, &parent));
    assert_true(slice_equal(imported_at(&plan, 0)->via, slice_of_text("jane")));
    assert_memory_equal(parent.author, imported_author, sizeof parent.author);
    import_plan_release(&plan);
}

TEST(test_import_plan__truncates_long_fields_and_says_so)
{
    struct import_plan plan;
    struct buf file;
    buf_init(&file, 2 * IMPORTER_TEXT_BYTES_MAX);
    buf_append_slice(&file, slice_of_text("url,comment,tags\nhttp://a,"));
    while (file.length < IMPORTER_TEXT_BYTES_MAX + 100)
        buf_append_slice(&file, slice_of_text("\xc3\xa4"));
    buf_append_slice(&file, slice_of_text(",\""));
    for (int i = 0; i < 20; i++)
        buf_append_format(&file, "%d%070d,", i, 0);
    buf_append(&file, "\"\n", 3);
    imported_from(&plan, (const char *)file.bytes, NULL);
    assert_in_range(imported_at(&plan, 0)->text.length, ANNOTATION_TEXT_BYTES_MAX - 3,
                    ANNOTATION_TEXT_BYTES_MAX);
    imported_expect_json(plan.report.warnings,
                         "[\"line 2 has a long tag, truncated to the limit of 64 bytes\","
                         "\"line 2 has a long list of tags and folders, truncated to the limit of "
                         "16 tags\",\"line 2 has a long text, truncated to the limit of 4096 "
                         "bytes\"]");
    import_plan_release(&plan);
    buf_release(&file);
}

static void import_in_zone(struct import_plan *plan, const char *zone, const char *file,
                           const struct import_plan *stored)
{
    struct errmsg problem;
    imported_init(plan);
    setenv("TZ", zone, 1);
    for (size_t i = 0; stored != NULL && i < stored->count; i++)
        assert_int_equal(import_plan_add_stored(plan, imported_at(stored, i), &problem), ERR_OK);
    assert_int_equal(imported_try(plan, slice_of_text(file), &problem), ERR_OK);
}

static void expect_same_notes_in_another_zone(const char *first_file)
{
    struct import_plan first, second;
    import_in_zone(&first, "CET-1", first_file, NULL);
    import_in_zone(&second, "NPT-5:45",
                   "url,title,date\nhttp://a,A,2024-03-25\nhttp://a,B,2024-03-25 01:00\n", &first);
    assert_int_equal(second.count, 2);
    for (size_t i = 0; i < second.count; i++) {
        struct annotation_id id = imported_at(&first, i)->id;
        uint64_t modified_ms = imported_at(&first, i)->modified_ms;
        assert_true(annotation_id_equal(&imported_at(&second, i)->id, &id));
        assert_int_equal(imported_at(&second, i)->modified_ms, modified_ms);
    }
    imported_expect_json(second.report.warnings, "[]");
    import_plan_release(&first);
    import_plan_release(&second);
}

TEST(test_import_plan__finds_its_notes_from_another_time_zone)
{
    expect_same_notes_in_another_zone(
        "url,title,date\nhttp://a,A,2024-03-25\nhttp://a,B,2024-03-25 01:00\n");
    // With offsets, the rows get the ids that stored imports of that zone have.
    expect_same_notes_in_another_zone("url,title,date\nhttp://a,A,2024-03-25T00:00+01:00\n"
                                      "http://a,B,2024-03-25T01:00+01:00\n");
}
