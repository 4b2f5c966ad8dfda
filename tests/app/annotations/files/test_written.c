// The files that `annotate export` writes for other programs.

#include "app/annotations/annotation_jsonld.h"
#include "json/members.h"
#include "described.h"
#include "testing.h"

#define FILE_LINK "ed2k://|file|a%20b.avi|5000000000|31d6cfe0d16ae931b73c59d7e0c089c0|/"

static void add(json_t *items, const char *link, const char *text, int rating, const char *tag)
{
    static struct annotation annotation;
    struct link_fault fault;
    annotation = (struct annotation){.id = {.author = {0xab}, .number = {1}},
                                     .channel = slice_of_text("films"),
                                     .text = slice_of_text(text),
                                     .tags = {slice_of_text(tag)},
                                     .tag_count = tag[0] != '\0',
                                     .has_rating = rating > 0,
                                     .rating = (uint8_t)rating,
                                     .created_ms = 1700000000000,
                                     .modified_ms = 1700000001000};
    annotation.id.number[7] = (uint8_t)json_array_size(items);
    annotation.modified_ms += json_array_size(items) * 1000;
    assert_int_equal(annotation_set_link(&annotation, slice_of_text(link), &fault), ERR_OK);
    members_append(items, annotation_to_jsonld(&annotation, false));
}

static void expect_written(const struct note_format *format, const json_t *items, size_t count,
                           const char *expected)
{
    static struct annotation annotation;
    struct export_output output;
    struct errmsg problem;
    export_output_init(&output, slice_of_text("films"));
    if (format->write_head != NULL)
        format->write_head(&output);
    for (size_t i = 0; i < json_array_size(items); i++) {
        assert_int_equal(annotation_from_jsonld(json_array_get(items, i), &annotation, &problem),
                         ERR_OK);
        format->write_note(&output, &annotation);
    }
    if (format->write_tail != NULL)
        format->write_tail(&output);
    assert_int_equal(output.written, count);
    expect_notes_in_bytes(format, buf_slice(&output.bytes), expected);
    export_output_release(&output);
}

TEST(test_written__bookmarks_and_tables_have_all)
{
    json_t *items = json_array();
    add(items, "www.example.org/a b?x=1&y=\"2\"", "A <b> & \"c\"\n\nsaid\nso", 4, "t");
    add(items, "http://b", "=1+1", 0, "");
    expect_written(&format_bookmarks, items, 2,
                   "6 link=<https://www.example.org/a%20b?x=1&y=%222%22> title=<A <b> & \"c\"> "
                   "text=<said\nso\n    > tags=<t> rating=4 created=<2023-11-14T22:13:20.000Z> "
                   "modified=<2023-11-14T22:13:21.000Z>\n"
                   "9 link=<http://b> title=<=1+1> created=<2023-11-14T22:13:20.000Z> "
                   "modified=<2023-11-14T22:13:22.000Z>\n");
#define AUTHOR "ab000000000000000000000000000000"
    expect_written(&format_table, items, 2,
                   "2 link=<www.example.org/a b?x=1&y=\"2\"> text=<A <b> & \"c\"\n\nsaid\nso> "
                   "tags=<t> via=<urn:brusio:author:" AUTHOR "> rating=4 "
                   "created=<2023-11-14T22:13:20.000Z> modified=<2023-11-14T22:13:21.000Z> "
                   "name=<urn:brusio:annotation:" AUTHOR "-0100000000000000>\n"
                   "6 link=<http://b> text=<=1+1> via=<urn:brusio:author:" AUTHOR "> "
                   "created=<2023-11-14T22:13:20.000Z> modified=<2023-11-14T22:13:22.000Z> "
                   "name=<urn:brusio:annotation:" AUTHOR "-0100000000000001>\n");
    json_decref(items);
}

TEST(test_written__collections_have_each_file_once)
{
    json_t *items = json_array();
    add(items, FILE_LINK, "older", 3, "");
    add(items, "http://b", "no file", 0, "");
    add(items, FILE_LINK, "newer\nand good", 5, "");
    add(items, "ed2k://|file|c|7|31d6cfe0d16ae931b73c59d7e0c089c1|/", "", 1, "");
    add(items, "ed2k://|file|d|7|31d6cfe0d16ae931b73c59d7e0c089c2|/", "", 0, "fake");
    expect_written(&format_collection, items, 3,
                   "1 link=<" FILE_LINK "> text=<newer and good> rating=5\n"
                   "2 link=<ed2k://|file|c|7|31d6cfe0d16ae931b73c59d7e0c089c1|/> rating=2\n"
                   "3 link=<ed2k://|file|d|7|31d6cfe0d16ae931b73c59d7e0c089c2|/> tags=<fake>\n");
    json_decref(items);
}

TEST(test_written__text_stays_text)
{
    json_t *items = json_array();
    add(items, "javascript:void(0)", "Film\n\xe2\x80\xaegpj.exe\xe2\x80\xac", 0, "");
    expect_written(&format_bookmarks, items, 1,
                   "6 title=<Film> text=<[U+202E]gpj.exe[U+202C]\njavascript:void(0)\n> "
                   "created=<2023-11-14T22:13:20.000Z> modified=<2023-11-14T22:13:21.000Z>\n");
    json_decref(items);
}
