// Other programs' W3C Web Annotations, in the forms that the specification shows.

#include "described.h"
#include "testing.h"

#include <stdio.h>

#define HEAD "{\"@context\":\"http://www.w3.org/ns/anno.jsonld\",\"type\":\"Annotation\","

static void expect(const char *rest, const char *expected)
{
    char file[4096];
    char description[4096];
    snprintf(file, sizeof file, HEAD "%s}", rest);
    snprintf(description, sizeof description, "1 %s\n", expected);
    expect_notes(&format_web_annotations, file, description);
}

TEST(test_web_annotation__takes_any_body)
{
    static const struct {
        const char *body;
        const char *description;
    } cases[] = {
        {"\"body\":\"http://b\",", " text=<http://b>"},
        {"\"bodyValue\":\"Yes\",", " text=<Yes>"},
        {"", ""},
        {"\"body\":{\"id\":\"http://b\",\"type\":\"Video\"},", " text=<http://b>"},
        {"\"body\":{\"type\":\"TextualBody\",\"value\":\"<p>j'adore&nbsp;!</p>\","
         "\"format\":\"text/html\"},",
         " text=<\nj'adore\xc2\xa0!\n>"},
        {"\"body\":[{\"type\":\"TextualBody\",\"value\":\"love\",\"purpose\":\"tagging\"},"
         "{\"type\":\"Choice\",\"items\":[{\"type\":\"TextualBody\",\"value\":\"en\"},"
         "{\"type\":\"TextualBody\",\"value\":\"fr\"}]}],",
         " text=<en> tags=<love>"},
        {"\"motivation\":\"tagging\",\"body\":{\"type\":\"TextualBody\",\"value\":\"love\"},",
         " tags=<love>"},
        {"\"body\":{\"type\":\"SpecificResource\",\"purpose\":\"linking\","
         "\"source\":{\"id\":\"http://b\"}},",
         " text=<http://b>"},
        {"\"body\":{\"type\":\"schema:Rating\",\"schema:ratingValue\":8,\"schema:bestRating\":10},",
         " rating=4"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char rest[1024];
        char description[1024];
        snprintf(rest, sizeof rest, "%s\"target\":\"http://a\"", cases[i].body);
        snprintf(description, sizeof description, "link=<http://a>%s", cases[i].description);
        expect(rest, description);
    }
}

TEST(test_web_annotation__takes_any_target)
{
    expect("\"target\":{\"id\":\"http://a\",\"type\":\"Image\"}", "link=<http://a>");
    expect("\"target\":{\"source\":\"http://a\",\"selector\":{\"type\":\"FragmentSelector\","
           "\"value\":\"x\",\"refinedBy\":{\"type\":\"TextQuoteSelector\",\"exact\":\"so\"}}}",
           "link=<http://a> quote=<so>");
    // Each target gets its own note.
    expect("\"id\":\"http://n\",\"target\":{\"type\":\"Composite\",\"items\":[\"http://a\","
           "{\"source\":{\"id\":\"http://b\"}}]}",
           "link=<http://a> name=<http://n>\n1 link=<http://b> name=<http://n 2>");
    expect("\"target\":[\"http://a\",\"http://b\"]", "link=<http://a>\n1 link=<http://b>");
}

TEST(test_web_annotation__takes_tags_in_any_form)
{
    static const struct {
        const char *rest;
        const char *description;
    } cases[] = {
        {"\"body\":{\"purpose\":\"tagging\",\"source\":\"http://b/town\"}",
         " tags=<http://b/town>"},
        {"\"motivation\":\"oa:tagging\",\"body\":{\"id\":\"http://b\",\"label\":\"town\"}",
         " tags=<town>"},
        {"\"motivation\":[\"tagging\"],\"bodyValue\":\"town\"", " tags=<town>"},
        {"\"body\":{\"@type\":\"oa:SemanticTag\",\"related\":\"http://b\"}", " tags=<http://b>"},
        // A body with a second motivation is text, not a tag.
        {"\"motivation\":[\"tagging\",\"commenting\"],\"body\":{\"value\":\"Go there\"}",
         " text=<Go there>"},
        // Truncating this URL to the length of a tag would break it.
        {"\"motivation\":\"tagging\",\"body\":"
         "\"http://b/a-long-way-to-a-town-that-hardly-anybody-has-ever-heard-of\"",
         " text=<http://b/a-long-way-to-a-town-that-hardly-anybody-has-ever-heard-of>"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char rest[1024];
        char description[1024];
        snprintf(rest, sizeof rest, "%s,\"target\":\"http://a\"", cases[i].rest);
        snprintf(description, sizeof description, "link=<http://a>%s", cases[i].description);
        expect(rest, description);
    }
}

TEST(test_web_annotation__knows_former_names)
{
    expect("\"bodyText\":\"Yes\",\"target\":\"http://a\"", "link=<http://a> text=<Yes>");
    expect(
        "\"body\":[{\"role\":\"tagging\",\"text\":\"old\"},{\"type\":\"Choice\",\"members\":["
        "{\"text\":\"Yes\"},{\"text\":\"Oui\"}]}],\"target\":{\"source\":\"http://a\",\"selector\":"
        "{\"type\":\"List\",\"members\":[{\"value\":\"x\"},{\"exact\":\"so\"}]}}",
        "link=<http://a> quote=<so> text=<Yes> tags=<old>");
    expect("\"annotatedBy\":{\"nick\":\"ann\"},\"annotatedAt\":\"2013-02-08T12:00:00Z\","
           "\"hasBody\":{\"@type\":\"cnt:ContentAsText\",\"chars\":\"Yes\"},"
           "\"hasTarget\":{\"@id\":\"http://a\"}",
           "link=<http://a> text=<Yes> via=<ann> created=<2013-02-08T12:00:00.000Z>");
    expect_notes(&format_web_annotations,
                 "{\"@type\":\"sc:AnnotationList\",\"resources\":["
                 "{\"@type\":\"oa:Annotation\","
                 "\"motivation\":\"oa:commenting\",\"resource\":[{\"@type\":\"dctypes:Text\","
                 "\"chars\":\"A <b>seal</b>\",\"format\":\"text/html\"},"
                 "{\"@type\":\"oa:Tag\",\"chars\":\"wax\"}],\"on\":{\"full\":\"http://a\"}}]}",
                 "1 link=<http://a> text=<A seal> tags=<wax>\n");
}

TEST(test_web_annotation__keeps_creator_and_times)
{
    // The body's creator and time apply if the annotation has none.
    expect("\"body\":{\"value\":\"Yes\",\"creator\":\"http://u\","
           "\"created\":\"2015-10-13T13:00:00Z\"},"
           "\"target\":\"http://a\"",
           "link=<http://a> text=<Yes> via=<http://u> created=<2015-10-13T13:00:00.000Z>");
    expect("\"creator\":{\"id\":\"http://u\",\"name\":\"A. Person\"},\"target\":\"http://a\","
           "\"created\":\"2015-10-13T15:00:00+02:00\",\"modified\":\"2015-10-13T13:00:01Z\"",
           "link=<http://a> via=<http://u> created=<2015-10-13T13:00:00.000Z> "
           "modified=<2015-10-13T13:00:01.000Z>");
    expect("\"creator\":[\"http://u\",\"http://v\"],\"target\":\"http://a\"",
           "link=<http://a> via=<http://u>");
}

TEST(test_web_annotation__come_many_at_once)
{
    static const char *const documents[] = {
        "[%s,%s]", "{\"type\":\"AnnotationPage\",\"items\":[%s,%s]}",
        "{\"type\":[\"AnnotationCollection\",\"x\"],\"first\":{\"items\":[%s,%s]}}",
        "{\"@context\":\"x\",\"@graph\":[%s,%s]}"};
    for (size_t i = 0; i < sizeof documents / sizeof *documents; i++) {
        char file[1024];
        snprintf(file, sizeof file, documents[i], HEAD "\"target\":\"http://a\"}",
                 "{\"@type\":\"oa:Annotation\",\"target\":\"http://b\"}");
        expect_notes(&format_web_annotations, file, "1 link=<http://a>\n2 link=<http://b>\n");
    }
}

TEST(test_web_annotation__name_pages_that_are_elsewhere)
{
#define PAGE "\"type\":\"AnnotationPage\",\"items\":[" HEAD "\"target\":\"http://a\"}]"
    static const char *const cases[][2] = {
        {"{\"type\":\"AnnotationCollection\",\"first\":\"http://p/1\"}", "more: http://p/1\n"},
        {"{\"type\":\"AnnotationCollection\",\"first\":{\"id\":\"http://p/1\"}}",
         "more: http://p/1\n"},
        {"{\"type\":\"AnnotationPage\",\"items\":[\"http://p/a1\",\"http://p/a2\"]}",
         "more: http://p/a1\n"},
        {"{\"next\":\"http://p/2\"," PAGE "}", "1 link=<http://a>\nmore: http://p/2\n"},
        // A page that is in the file is not reported as missing.
        {"[{\"type\":\"AnnotationCollection\",\"first\":\"http://p/1\"},"
         "{\"id\":\"http://p/1\"," PAGE "}]",
         "1 link=<http://a>\n"}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        expect_notes(&format_web_annotations, cases[i][0], cases[i][1]);
}
