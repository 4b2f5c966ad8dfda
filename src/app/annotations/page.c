#include "app/annotations/page.h"

#include "app/annotations/page_site.h"
#include "base/check.h"
#include "base/text.h"

#include <stdlib.h>

// Tracking parameters of analytics, advertising and mailing lists, in lower case. They do not
// affect the page. A trailing asterisk matches any suffix.
static const char *const tracking[] = {
    "utm_*", "mtm_*",   "hsa_*",     "wt.*",     "pk_campaign", "pk_kwd",     "pk_source",
    "gclid", "gclsrc",  "dclid",     "gbraid",   "wbraid",      "srsltid",    "_ga",
    "_gl",   "fbclid",  "igsh",      "igshid",   "msclkid",     "twclid",     "ttclid",
    "yclid", "ymclid",  "li_fat_id", "mc_cid",   "mc_eid",      "mkt_tok",    "_hsenc",
    "_hsmi", "vero_id", "_openstat", "wickedid", "oly_anon_id", "oly_enc_id", "rb_clickid",
    "s_cid", "xtor",    "guccounter"};

static struct slice parameter_name(struct slice parameter)
{
    const uint8_t *sign = memchr(parameter.bytes, '=', parameter.length);
    return sign == NULL ? parameter : slice_of(parameter.bytes, (size_t)(sign - parameter.bytes));
}

static bool is_tracking(struct slice parameter)
{
    struct slice name = parameter_name(parameter);
    for (size_t i = 0; i < sizeof tracking / sizeof tracking[0]; i++) {
        if (name.length == 0 || text_lower(name.bytes[0]) != (uint8_t)tracking[i][0])
            continue;
        size_t length = strlen(tracking[i]);
        bool open = tracking[i][length - 1] == '*';
        char word[16];
        CHECK(length < sizeof word);
        memcpy(word, tracking[i], length + 1);
        word[length - open] = '\0';
        if (text_begins(name, word) && (open || name.length == length))
            return true;
    }
    return false;
}

// Orders URL parameters by name. Parameters with the same name keep their order in the URL.
static int compare_parameters(const void *a, const void *b)
{
    const struct slice *left = a;
    const struct slice *right = b;
    int order = slice_compare(parameter_name(*left), parameter_name(*right));
    return order != 0 ? order : (left->bytes > right->bytes) - (left->bytes < right->bytes);
}

// Appends `sign` ('?' or '#') and the parameters in `text`, except empty and tracking parameters.
// Appends nothing if none remain. Query parameters (after '?') are sorted by name.
static void append_parameters(struct buf *out, struct slice text, const struct page_site *site,
                              char sign)
{
    struct slice *found = memory_zeroed(text.length + 1, sizeof *found);
    size_t count = 0;
    for (size_t at = 0; at < text.length;) {
        const uint8_t *end = memchr(text.bytes + at, '&', text.length - at);
        size_t length = end == NULL ? text.length - at : (size_t)(end - text.bytes) - at;
        struct slice parameter = slice_of(text.bytes + at, length);
        at += length + 1;
        // A URL that was copied from HTML source separates its parameters with "&amp;".
        while (text_begins(parameter, "amp;"))
            parameter = slice_of(parameter.bytes + 4, parameter.length - 4);
        if (parameter.length > 0 && !is_tracking(parameter) &&
            !page_site_adds(site, parameter_name(parameter)))
            found[count++] = parameter;
    }
    if (sign == '?')
        qsort(found, count, sizeof *found, compare_parameters);
    for (size_t i = 0; i < count; i++) {
        buf_append_u8(out, i == 0 ? (uint8_t)sign : '&');
        buf_append_slice(out, found[i]);
    }
    free(found);
}

static void append_host(struct buf *out, const struct url *url)
{
    static const char www[] = "www.";
    size_t from = out->length;
    url_append_host(url, out);
    CHECK(!out->overflown);
    while (out->length > from + 1 && out->bytes[out->length - 1] == '.')
        out->length--;
    // Remove leading "www." labels, except in a host such as "www.org", where "www" is the domain.
    while (text_begins(slice_of(out->bytes + from, out->length - from), www)) {
        size_t rest = out->length - from - strlen(www);
        if (rest == 0 || memchr(out->bytes + from + strlen(www), '.', rest) == NULL)
            break;
        memmove(out->bytes + from, out->bytes + from + strlen(www), rest);
        out->length = from + rest;
    }
}

static void append_path(struct buf *out, const struct url *url)
{
    struct buf slashes;
    struct url straight = *url;
    size_t from = out->length;
    buf_init(&slashes, url->path.length + 1);
    if (url->path.length == 0)
        buf_append_u8(&slashes, '/');
    for (size_t i = 0; i < url->path.length; i++)
        buf_append_u8(&slashes, url->path.bytes[i] == '\\' ? '/' : url->path.bytes[i]);
    straight.path = buf_slice(&slashes);
    url_append_path(&straight, "!$&'()*+,;=:@", out);
    buf_release(&slashes);
    CHECK(!out->overflown);
    while (out->length > from + 1 && out->bytes[out->length - 1] == '/')
        out->length--;
}

static void append_query(struct buf *out, struct slice query, const struct page_site *site)
{
    struct buf blanks;
    struct buf text;
    buf_init(&blanks, query.length);
    buf_init(&text, URL_ESCAPED_BYTES(query.length));
    for (size_t at = 0; at < query.length; at++) {
        bool escaped = text_escape_value(query, at) == ' ';
        buf_append_u8(&blanks, escaped || query.bytes[at] == ' ' ? '+' : query.bytes[at]);
        at += escaped ? 2 : 0;
    }
    url_append_escaped(&text, buf_slice(&blanks), "!$'()*,/:?@");
    append_parameters(out, buf_slice(&text), site, '?');
    buf_release(&text);
    buf_release(&blanks);
}

// Returns the position of `word` in the text, or the length of the text if it is absent.
static size_t find_word(struct slice text, const char *word)
{
    const uint8_t *found =
        text.length == 0 ? NULL : memmem(text.bytes, text.length, word, strlen(word));
    return found == NULL ? text.length : (size_t)(found - text.bytes);
}

// Recognizes URL fragments that select content: "!...", "/...", and "F!..." for mega.nz folders.
static bool begins_route(struct slice fragment)
{
    return fragment.length > 0 && (fragment.bytes[0] == '!' || fragment.bytes[0] == '/' ||
                                   (fragment.length > 2 && fragment.bytes[1] == '!'));
}

static void append_fragment(struct buf *out, struct slice fragment)
{
    struct buf text;
    size_t from = out->length;
    buf_init(&text, URL_ESCAPED_BYTES(fragment.length));
    url_append_escaped(&text, fragment, "!/=:");
    // Drop a text fragment directive (":~:text=..."), which only selects a passage to highlight.
    struct slice route = slice_of(text.bytes, find_word(buf_slice(&text), ":~:"));
    if (begins_route(route)) {
        buf_append_u8(out, '#');
        buf_append_slice(out, route);
    } else {
        append_parameters(out, route, NULL, '#');
        struct slice left = slice_of(out->bytes + from, out->length - from);
        if (left.length > 0 && find_word(left, "/") == left.length &&
            find_word(left, "=") == left.length &&
            !begins_route(slice_of(left.bytes + 1, left.length - 1)))
            out->length = from;
    }
    buf_release(&text);
}

// Returns true if a URL's path is a slash and one word, as in a short URL.
static bool is_word(struct slice path)
{
    for (size_t i = 1; i < path.length; i++)
        if (!text_is_unreserved(path.bytes[i]) || path.bytes[i] == '.')
            return false;
    return path.length > 1;
}

// If the site is a URL shortener, rewrites `url` to the long form and builds its query string in
// `query`. Returns false if the path is not a short code but an ordinary page of the shortener.
static bool expand(const struct page_site *site, struct url *url, struct buf *query)
{
    if (site->parameter == NULL)
        return true;
    buf_append_slice(query, slice_of_text(site->parameter));
    size_t sign = query->length;
    append_path(query, url);
    if (!is_word(slice_of(query->bytes + sign, query->length - sign)))
        return false;
    query->bytes[sign] = '=';
    buf_append_u8(query, '&');
    buf_append_slice(query, url->query);
    url->query = buf_slice(query);
    url->path = slice_of_text(site->path);
    return true;
}

void page_identify(const struct url *url, struct buf *out)
{
    static const char scheme[] = "https://";
    struct url page = *url;
    struct buf query;
    buf_init(&query, URL_ESCAPED_BYTES(url->path.length) + url->query.length + URL_GROWTH_MAX);
    buf_append(out, scheme, strlen(scheme));
    url_append_userinfo(url, out);
    size_t host = out->length;
    append_host(out, url);
    const struct page_site *site = page_site_of(slice_of(out->bytes + host, out->length - host));
    if (site != NULL && expand(site, &page, &query))
        page_site_rename(site, out, host);
    url_append_port(&page, out);
    append_path(out, &page);
    append_query(out, page.query, site);
    append_fragment(out, page.fragment);
    buf_release(&query);
}
