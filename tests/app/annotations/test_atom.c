#include "app/annotations/atom.h"
#include "testing.h"

#include <string.h>

static void expect(const char *annotations, const char *expected)
{
    json_t *array = json_loads(annotations, 0, NULL);
    struct buf out;
    assert_non_null(array);
    buf_init(&out, 1 << 20);
    struct atom_feed feed = {.id = slice_of_text("urn:x"),
                             .title = slice_of_text("a < b & \"c\" \xEF\xBF\xBF\x01\xFF"),
                             .self = slice_of_text("/atom?a=b&key=c"),
                             .annotations = array};
    atom_append(&out, &feed);
    buf_append_u8(&out, 0);
    assert_string_equal((const char *)out.bytes, expected);
    buf_release(&out);
    json_decref(array);
}

#define HEAD                                                                                       \
    "<?xml version=\"1.0\" encoding=\"utf-8\"?>\n"                                                 \
    "<feed xmlns=\"http://www.w3.org/2005/Atom\">\n<id>urn:x</id>\n"                               \
    "<title>a &lt; b &amp; &quot;c&quot; \xEF\xBF\xBD\xEF\xBF\xBD\xEF\xBF\xBD</title>\n"
#define SELF "<link rel=\"self\" href=\"/atom?a=b&amp;key=c\"/>\n"

TEST(test_atom__is_a_feed_without_entries_too)
{
    expect("[]", HEAD "<updated>1970-01-01T00:00:00Z</updated>\n" SELF "</feed>\n");
}

TEST(test_atom__shows_what_was_said)
{
    expect(
        "[{\"id\":\"ab-1\",\"text\":\"first <b>\\nsecond\",\"rating\":4,\"tags\":[\"a&b\"],"
        "\"author\":\"0123456789abcdef0123456789abcdef\",\"author_name\":\"A\",\"created\":\"c\","
        "\"modified\":\"m\",\"link\":{\"original\":\"http://a/b?c&d\"}},"
        "{\"id\":\"ab-2\",\"text\":\"\",\"rating\":5,\"tags\":[],"
        "\"author\":\"0123456789abcdef0123456789abcdef\",\"author_name\":null,"
        "\"created\":\"c\",\"modified\":\"m\",\"link\":{\"original\":\"http://a\"}}]",
        HEAD "<updated>m</updated>\n" SELF
             "<entry>\n<id>urn:brusio:annotation:ab-1</id>\n<title>first &lt;b&gt;</title>\n"
             "<published>c</published>\n<updated>m</updated>\n<author><name>A</name>\n"
             "</author>\n<link rel=\"alternate\" href=\"http://a/b?c&amp;d\"/>\n"
             "<category term=\"a&amp;b\"/>\n"
             "<content type=\"text\">first &lt;b&gt;\nsecond\n\n4 of 5</content>\n</entry>\n"
             "<entry>\n<id>urn:brusio:annotation:ab-2</id>\n<title>5 of 5</title>\n"
             "<published>c</published>\n<updated>m</updated>\n<author><name>01234567</name>\n"
             "</author>\n<link rel=\"alternate\" href=\"http://a\"/>\n"
             "<content type=\"text\">5 of 5</content>\n</entry>\n</feed>\n");
}

TEST(test_atom__keeps_text_as_text)
{
    expect("[{\"id\":\"ab-1\",\"text\":\"\\u202egpj.exe\",\"tags\":[],\"author_name\":\"A\","
           "\"created\":\"c\",\"modified\":\"m\",\"link\":{\"original\":\"javascript:void(0)\"}}]",
           HEAD
           "<updated>m</updated>\n" SELF
           "<entry>\n<id>urn:brusio:annotation:ab-1</id>\n<title>[U+202E]gpj.exe</title>\n"
           "<published>c</published>\n<updated>m</updated>\n<author><name>A</name>\n"
           "</author>\n<content type=\"text\">[U+202E]gpj.exe\n\njavascript:void(0)</content>\n"
           "</entry>\n</feed>\n");
}
