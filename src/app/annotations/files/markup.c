#include "app/annotations/files/markup.h"

#include "app/annotations/files/importer.h"
#include "base/check.h"
#include "base/text.h"
#include "base/transcode.h"
#include "base/utf8.h"

#include <gumbo.h>

enum {
    TAG_BYTES_MAX = 4 << 20, // large, because browsers embed a page's icon in the <A> tag
    ATTRIBUTES_MAX = 64,
    ELEMENTS_MAX = 100, // tags per fragment that Gumbo gets; this bounds the nesting depth
    REFERENCE_BYTES_MAX = 40,
    ESCAPE_GROWTH_MAX = 5, // "&" becomes "&amp;"
    CHARSET_SEARCH_BYTES = 4096,
};

static const char block_elements[] =
    " p div li ul ol dl dt dd blockquote pre h1 h2 h3 h4 h5 h6 br hr ";
static const char inline_elements[] =
    " a b i u s em strong span font code tt kbd small big sub sup "
    "strike del ins mark abbr cite q img ";
// These tags are removed before Gumbo parses the HTML. They either switch Gumbo's parsing mode or
// do not affect the plain text.
static const char omitted_elements[] = " html head body meta table thead tbody tr td th center "
                                       "section article header footer figure figcaption ";

// --- locating tags

static uint8_t byte_at(struct slice html, size_t at)
{
    return at < html.length ? html.bytes[at] : 0;
}

static struct slice between(struct slice html, size_t begin, size_t end)
{
    return slice_of(html.bytes + begin, end - begin);
}

static size_t skip_spaces(struct slice html, size_t at)
{
    while (at < html.length && html.bytes[at] <= ' ')
        at++;
    return at;
}

static size_t skip_until(struct slice html, size_t at, const char *stops)
{
    while (at < html.length && html.bytes[at] > ' ' && strchr(stops, html.bytes[at]) == NULL)
        at++;
    return at;
}

// Returns the end of the attribute value that starts at `at`, or 0 if its quotes are unbalanced.
static size_t skip_value(struct slice html, size_t at)
{
    uint8_t quote = byte_at(html, at);
    if (quote != '"' && quote != '\'')
        return skip_until(html, at, "<>");
    const uint8_t *close = memchr(html.bytes + at + 1, quote, html.length - at - 1);
    if (close == NULL)
        return 0;
    size_t end = (size_t)(close - html.bytes) + 1;
    return skip_until(html, end, "/>") == end ? end : 0;
}

// Returns the end of the HTML tag whose name ends at `at`, or 0 if the tag is not closed properly.
static size_t skip_attributes(struct slice html, size_t at, bool *has_value)
{
    if (html.length - at > TAG_BYTES_MAX)
        html.length = at + TAG_BYTES_MAX;
    for (unsigned count = 0; count <= ATTRIBUTES_MAX && at > 0; count++) {
        at = skip_spaces(html, at);
        at += byte_at(html, at) == '/';
        if (byte_at(html, at) == '>')
            return at + 1;
        size_t name_end = skip_until(html, at, "<>=\"'/");
        if (name_end == at)
            return 0;
        at = skip_spaces(html, name_end);
        if (byte_at(html, at) == '=') {
            *has_value = true;
            at = skip_value(html, skip_spaces(html, at + 1));
        }
    }
    return 0;
}

// Returns the end of the HTML comment or doctype at `at`, or 0 if there is none. Only a comment at
// the start of a line may contain tags. Without this rule, a literal "<!--" in a user's note would
// comment out the bookmarks after it.
static size_t skip_comment(struct slice html, size_t at)
{
    bool is_comment = text_begins(between(html, at, html.length), "<!--");
    if (!is_comment && !text_begins(between(html, at, html.length), "<!doctype"))
        return 0;
    size_t before = at;
    while (before > 0 && (html.bytes[before - 1] == ' ' || html.bytes[before - 1] == '\t'))
        before--;
    bool allows_tags = is_comment && (before == 0 || html.bytes[before - 1] < ' ');
    for (size_t i = at + 4; i < html.length; i++) {
        if (html.bytes[i] == '>' && (!is_comment || memcmp(html.bytes + i - 2, "--", 2) == 0))
            return i + 1;
        if (html.bytes[i] == '<' && (!allows_tags || byte_at(html, i + 1) == '!'))
            return 0;
    }
    return 0;
}

static bool is_listed(const char *name, const char *names)
{
    size_t length = strlen(name);
    for (const char *at = names; length > 0 && (at = strstr(at + 1, name)) != NULL;)
        if (at[-1] == ' ' && at[length] == ' ')
            return true;
    return false;
}

bool markup_tag_is(const struct markup_tag *tag, const char *names)
{
    return is_listed(tag->name, names);
}

static const char *element_of(const struct markup_tag *tag)
{
    return tag->name + (tag->name[0] == '/');
}

// Parses the HTML tag at offset `at`. Returns false if the `<` there is ordinary text, as in
// "Vec<T>" or "a<b and c>d".
static bool read_markup_tag(struct slice html, size_t at, struct markup_tag *out)
{
    *out = (struct markup_tag){.begin = at, .end = skip_comment(html, at), .name = "!"};
    if (out->end > 0)
        return true;
    size_t name_end = skip_until(html, at + 1 + (byte_at(html, at + 1) == '/'), "<>/");
    if (name_end - at > sizeof out->name)
        return false;
    memset(out->name, 0, sizeof out->name);
    for (size_t i = at + 1; i < name_end; i++)
        out->name[i - at - 1] = (char)text_lower(html.bytes[i]);
    const char *element = element_of(out);
    if (!is_listed(element, block_elements) && !is_listed(element, inline_elements) &&
        !is_listed(element, omitted_elements))
        return false;
    out->end = skip_attributes(html, name_end, &out->has_attributes);
    size_t first = skip_spaces(html, name_end);
    if (out->end == 0) {
        out->end = name_end;
        out->is_damaged = true;
        return markup_tag_is(out, " a h3 ") && byte_at(html, skip_until(html, first, "<>=")) == '=';
    }
    if (out->has_attributes || markup_tag_is(out, " h3 dl "))
        return true;
    return !markup_tag_is(out, " a ") && skip_until(html, first, "/>") == first;
}

bool markup_next_tag(struct slice html, size_t from, struct markup_tag *out)
{
    for (size_t at = from; at < html.length; at++)
        if (html.bytes[at] == '<' && read_markup_tag(html, at, out))
            return true;
    return false;
}

// --- preparing a fragment for Gumbo

// Returns the length of the HTML character reference that starts `text`, or 0. The semicolon is
// required, because URLs contain text such as "&copy_id=1". `*point` is 0 for a named reference.
static size_t read_reference(struct slice text, uint32_t *point)
{
    bool is_number = byte_at(text, 1) == '#';
    uint32_t base = is_number && text_lower(byte_at(text, 2)) == 'x' ? 16 : 10;
    size_t first = 1 + (size_t)is_number + (base == 16);
    size_t at = first;
    for (*point = 0; at < REFERENCE_BYTES_MAX && *point <= 0x10ffff; at++) {
        uint8_t byte = byte_at(text, at);
        int digit = text_hex_value(byte);
        if (is_number && digit >= 0 && (uint32_t)digit < base)
            *point = *point * base + (uint32_t)digit;
        else if (is_number || !(text_is_letter(byte) || text_is_digit(byte)))
            return byte == ';' && at > first && byte_at(text, 0) == '&' ? at + 1 : 0;
    }
    return 0;
}

// `text` starts with `&`. Appends the character reference that starts there, or "&amp;" if there is
// none. Returns the number of bytes consumed.
static size_t append_reference(struct buf *out, struct slice text)
{
    uint32_t high;
    uint32_t low;
    size_t length = read_reference(text, &high);
    if (length == 0) {
        buf_append_slice(out, slice_of_text("&amp;"));
        return 1;
    }
    // Java and JavaScript programs write an emoji as two HTML character references to UTF-16
    // surrogates.
    size_t more = read_reference(between(text, length, text.length), &low);
    if (more > 0 && high >> 10 == 0xd800 >> 10 && low >> 10 == 0xdc00 >> 10) {
        utf8_append(out, 0x10000 + ((high & 0x3ff) << 10) + (low & 0x3ff));
        return length + more;
    }
    buf_append(out, text.bytes, length);
    return length;
}

static void append_repaired(struct buf *out, struct slice text, bool is_tag)
{
    for (size_t at = 0; at < text.length;) {
        uint8_t byte = text.bytes[at];
        if (byte == '&') {
            at += append_reference(out, between(text, at, text.length));
            continue;
        }
        if (byte == '<' && !is_tag)
            buf_append_slice(out, slice_of_text("&lt;"));
        else if (byte >= ' ' || byte == '\t' || byte == '\n' || byte == '\r')
            buf_append_u8(out, byte);
        else if (is_tag)
            buf_append_u8(out, ' ');
        at++;
    }
}

static void append_fragment(struct buf *out, struct slice html)
{
    struct markup_tag tag;
    size_t at = 0;
    for (unsigned count = 0; markup_next_tag(html, at, &tag); at = tag.end) {
        struct slice source = between(html, tag.begin, tag.end);
        const char *element = element_of(&tag);
        append_repaired(out, between(html, at, tag.begin), false);
        if (tag.is_damaged)
            append_repaired(out, source, false);
        else if (tag.name[0] != '!' && !is_listed(element, omitted_elements) &&
                 count++ < ELEMENTS_MAX)
            append_repaired(out, source, true);
        else if (markup_tag_is(&tag, block_elements) || markup_tag_is(&tag, " tr "))
            buf_append_u8(out, '\n');
        else if (markup_tag_is(&tag, " /td /th "))
            buf_append_u8(out, ' ');
    }
    append_repaired(out, between(html, at, html.length), false);
}

// --- parsing

struct fragment {
    struct buf source; // the HTML passed to Gumbo; the parse tree points into it
    GumboOptions options;
    GumboOutput *output;
};

// Initializes `fragment->source` with the prefix `start`. Leaves room for the caller to escape and
// append `html_bytes` bytes of input.
static void fragment_init(struct fragment *fragment, const char *start, size_t html_bytes)
{
    buf_init(&fragment->source, strlen(start) + ESCAPE_GROWTH_MAX * html_bytes);
    buf_append_slice(&fragment->source, slice_of_text(start));
}

// Returns the children of <body>, which stay valid until fragment_release.
static const GumboVector *fragment_parse(struct fragment *fragment)
{
    fragment->options = kGumboDefaultOptions;
    fragment->options.max_errors = 0;
    fragment->output = gumbo_parse_with_options(
        &fragment->options, (const char *)fragment->source.bytes, fragment->source.length);
    const GumboVector *head_and_body = &fragment->output->root->v.element.children;
    CHECK(head_and_body->length == 2);
    return &((const GumboNode *)head_and_body->data[1])->v.element.children;
}

static void fragment_release(struct fragment *fragment)
{
    gumbo_destroy_output(&fragment->options, fragment->output);
    buf_release(&fragment->source);
}

void markup_visit_attributes(struct slice html, const struct markup_tag *tag, markup_visit *visit,
                             void *context)
{
    struct fragment fragment;
    struct slice attributes = between(html, tag->begin + 1 + strlen(tag->name), tag->end);
    // Parse the attributes as those of a <span>, because the Gumbo parser moves or drops some other
    // elements, such as <meta>, when it builds the tree.
    fragment_init(&fragment, "<body><span", attributes.length);
    append_repaired(&fragment.source, attributes, true);
    const GumboVector *nodes = fragment_parse(&fragment);
    const GumboNode *node = nodes->length > 0 ? nodes->data[0] : NULL;
    if (node != NULL && node->type == GUMBO_NODE_ELEMENT)
        for (unsigned i = 0; i < node->v.element.attributes.length; i++) {
            const GumboAttribute *attribute = node->v.element.attributes.data[i];
            visit(context, slice_of_text(attribute->name), slice_of_text(attribute->value));
        }
    fragment_release(&fragment);
}

static void append_nodes(struct buf *out, const GumboVector *nodes);

// Appends the URL of a link or an image in parentheses, unless the element's text is that URL. The
// element's text starts at offset `text_begin` of `out`.
static void append_url(struct buf *out, const GumboElement *element, size_t text_begin)
{
    const GumboAttribute *url =
        gumbo_get_attribute(&element->attributes, element->tag == GUMBO_TAG_IMG ? "src" : "href");
    struct slice value = slice_of_text(url != NULL ? url->value : "");
    bool has_text = out->length > text_begin;
    if (value.length == 0 || text_begins(value, "data:") ||
        (has_text && slice_equal(value, between(buf_slice(out), text_begin, out->length))))
        return;
    importer_append(out, slice_of_text(has_text ? " (" : "("));
    importer_append(out, value);
    importer_append(out, slice_of_text(")"));
}

static void append_element(struct buf *out, const GumboElement *element)
{
    const char *name = gumbo_normalized_tagname(element->tag);
    bool is_block = is_listed(name, block_elements);
    if (is_block)
        importer_append(out, slice_of_text("\n"));
    size_t text_begin = out->length;
    append_nodes(out, &element->children);
    append_url(out, element, text_begin);
    if (is_block && !is_listed(name, " br hr li "))
        importer_append(out, slice_of_text("\n"));
}

static void append_nodes(struct buf *out, const GumboVector *nodes)
{
    for (unsigned i = 0; i < nodes->length; i++) {
        const GumboNode *node = nodes->data[i];
        if (node->type == GUMBO_NODE_ELEMENT)
            append_element(out, &node->v.element);
        else if (node->type == GUMBO_NODE_TEXT || node->type == GUMBO_NODE_WHITESPACE)
            importer_append(out, slice_of_text(node->v.text.text));
    }
}

void markup_append_text(struct buf *out, struct slice html)
{
    struct fragment fragment;
    html.length = utf8_prefix(html, TAG_BYTES_MAX);
    bool is_plain = true;
    for (size_t i = 0; i < html.length && is_plain; i++)
        is_plain = html.bytes[i] != '<' && html.bytes[i] != '&' && html.bytes[i] != '\r';
    if (is_plain) {
        importer_append(out, html);
        return;
    }
    fragment_init(&fragment, "<body>", html.length);
    append_fragment(&fragment.source, html);
    append_nodes(out, fragment_parse(&fragment));
    fragment_release(&fragment);
}

void markup_append_escaped(struct buf *out, struct slice text)
{
    for (size_t i = 0; i < text.length; i++) {
        uint8_t byte = text.bytes[i];
        if (byte == '&' || byte == '<' || byte == '>' || byte == '"')
            buf_append_format(out, "&#%u;", (unsigned)byte);
        else
            buf_append_u8(out, byte);
    }
}

// --- charsets

// Takes the charset from <meta charset="..."> or <meta content="text/html; charset=...">.
static void take_charset(void *context, struct slice name, struct slice value)
{
    size_t at = 0;
    if (slice_equal(name, slice_of_text("content"))) {
        while (at < value.length && !text_begins(between(value, at, value.length), "charset="))
            at++;
        at += strlen("charset=");
    } else if (!slice_equal(name, slice_of_text("charset"))) {
        return;
    }
    char *charset = context;
    size_t end = skip_until(value, at, ";/");
    if (at >= value.length || end - at >= MARKUP_CHARSET_BYTES)
        return;
    for (size_t i = at; i < end; i++)
        charset[i - at] = (char)text_lower(value.bytes[i]);
    charset[end - at] = '\0';
}

static void find_charset(struct slice bytes, char charset[MARKUP_CHARSET_BYTES])
{
    struct markup_tag tag;
    struct slice head = text_trim(bytes);
    charset[0] = '\0';
    if (byte_at(head, 0) != '<')
        return;
    if (head.length > CHARSET_SEARCH_BYTES)
        head.length = CHARSET_SEARCH_BYTES;
    for (size_t at = 0; charset[0] == '\0' && markup_next_tag(head, at, &tag); at = tag.end)
        if (markup_tag_is(&tag, " meta "))
            markup_visit_attributes(head, &tag, take_charset, charset);
}

// Returns the name to pass to iconv. Like browsers, maps some legacy charsets to their supersets,
// such as ISO-8859-1 to CP1252 (WHATWG Encoding Standard).
static const char *iconv_name(const char *charset)
{
    static const char *const supersets[][2] = {
        // The declaration was readable as ASCII, so the file is not UTF-16.
        {" utf-8 utf8 utf-16 utf-16le utf-16be unicode ", TRANSCODE_UTF8},
        {" iso-8859-1 latin1 us-ascii ascii ", "CP1252"},
        {" iso-8859-9 ", "CP1254"},
        {" shift_jis shift-jis x-sjis windows-31j ", "CP932"},
        {" gb2312 gbk ", "GB18030"},
        {" euc-kr ks_c_5601-1987 ", "CP949"}};
    for (size_t i = 0; i < sizeof supersets / sizeof *supersets; i++)
        if (is_listed(charset, supersets[i][0]))
            return supersets[i][1];
    return charset;
}

const char *markup_declared_charset(struct slice bytes, char room[MARKUP_CHARSET_BYTES])
{
    find_charset(bytes, room);
    return room[0] != '\0' ? iconv_name(room) : TRANSCODE_UTF8;
}
