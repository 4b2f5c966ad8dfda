#include "app/annotations/link.h"

#include "app/annotations/page.h"
#include "base/check.h"
#include "base/sha256.h"
#include "base/text.h"

// What does not show, and comes along when a link is copied: in ASCII, and as UTF-8 (no-break
// space, zero-width ones, marks of direction, byte-order mark).
static const char *const unseen[] = {" ",
                                     "\t",
                                     "\r",
                                     "\n",
                                     "\xc2\xa0",
                                     "\xe2\x80\x8b",
                                     "\xe2\x80\x8e",
                                     "\xe2\x80\x8f",
                                     "\xe2\x80\xa8",
                                     "\xef\xbb\xbf"};

// How many bytes at the beginning, or at the end, do not show.
static size_t unseen_length(struct slice text, bool at_end)
{
    for (size_t i = 0; i < sizeof unseen / sizeof unseen[0]; i++) {
        size_t length = strlen(unseen[i]);
        if (text.length >= length &&
            memcmp(text.bytes + (at_end ? text.length - length : 0), unseen[i], length) == 0)
            return length;
    }
    return 0;
}

static struct slice strip(struct slice text)
{
    for (size_t length; (length = unseen_length(text, false)) > 0;)
        text = slice_of(text.bytes + length, text.length - length);
    for (size_t length; (length = unseen_length(text, true)) > 0;)
        text.length -= length;
    return text;
}

static bool is_between(struct slice text, uint8_t first, uint8_t last)
{
    return text.length > 2 && text.bytes[0] == first && text.bytes[text.length - 1] == last;
}

static enum err parse(struct slice text, struct link *out, struct link_fault *fault)
{
    size_t at;
    const char *reason;
    if (text.length == 0)
        return link_fault_set(fault, 0, "the link is empty");
    if (text.length > LINK_BYTES_MAX) {
        (void)link_fault_set(fault, LINK_BYTES_MAX,
                             "the link is too long: the limit is 4096 bytes");
        return ERR_TOO_LARGE;
    }
    if (!text_is_clean(text, "", &at, &reason))
        return text.bytes[at] < ' ' || text.bytes[at] == 0x7f
                   ? link_fault_byte(fault, at, text.bytes[at])
                   : link_fault_set(fault, at, reason);
    if (text_begins(text, "ed2k:")) {
        out->kind = LINK_ED2K;
        return ed2k_parse(text, &out->ed2k, fault);
    }
    if (text_begins(text, "magnet:")) {
        out->kind = LINK_MAGNET;
        return magnet_parse(text, &out->magnet, fault);
    }
    return url_parse(text, &out->url, fault);
}

enum err link_parse(struct slice text, struct link *out, struct link_fault *fault)
{
    struct slice link = strip(text);
    if (is_between(link, '<', '>') || is_between(link, '"', '"'))
        link = strip(slice_of(link.bytes + 1, link.length - 2));
    *out = (struct link){.kind = LINK_URL, .text = link};
    enum err error = parse(link, out, fault);
    if (error != ERR_OK && link.length > 0)
        fault->at += (size_t)(link.bytes - text.bytes);
    return error;
}

void link_identity(const struct link *link, struct buf *out)
{
    if (link->kind == LINK_ED2K)
        ed2k_identify(&link->ed2k, out);
    else if (link->kind == LINK_MAGNET)
        magnet_identify(&link->magnet, out);
    else if (url_is_http(&link->url))
        page_identify(&link->url, out);
    else
        url_normalize(&link->url, out);
}

static void add_key(void *context, struct slice name)
{
    struct link_keys *keys = context;
    struct sha256 sum = sha256_of(name);
    struct link_key key;
    memcpy(key.bytes, sum.bytes, sizeof key.bytes);
    for (size_t i = 0; i < keys->count; i++)
        if (memcmp(&keys->items[i], &key, sizeof key) == 0)
            return;
    CHECK(keys->count < LINK_KEYS_MAX);
    keys->items[keys->count++] = key;
}

void link_keys(const struct link *link, struct link_keys *out)
{
    struct buf identity;
    out->count = 0;
    if (link->kind == LINK_MAGNET) {
        magnet_visit_keys(&link->magnet, add_key, out);
        return;
    }
    buf_init(&identity, LINK_IDENTITY_BYTES_MAX);
    link_identity(link, &identity);
    CHECK(!identity.overflown);
    add_key(out, buf_slice(&identity));
    buf_release(&identity);
}

size_t link_keys_find(const struct link_keys *keys, const struct link_keys *others)
{
    for (size_t i = 0; i < keys->count; i++)
        for (size_t j = 0; j < others->count; j++)
            if (memcmp(&keys->items[i], &others->items[j], sizeof keys->items[i]) == 0)
                return i;
    return keys->count;
}

uint64_t link_key_head(const struct link_key *key)
{
    struct cursor in = cursor_of(slice_of(key->bytes, sizeof key->bytes));
    return cursor_u64_be(&in);
}

// Whether a URL has a scheme, and two slashes before its host: browsers need neither.
static bool begins_as_uri(const struct link *link)
{
    const struct url *url = &link->url;
    struct slice rest = slice_of(link->text.bytes + url->scheme.length + 1,
                                 link->text.length - url->scheme.length - 1);
    return url->scheme.bytes == link->text.bytes &&
           (url->host.length == 0 || (text_begins(rest, "//") && !text_begins(rest, "///")));
}

static bool is_uri(const struct link *link)
{
    static const char others[] = ":/?#@!$&'()*+,;=";
    struct slice rest = link->text;
    if (link->kind == LINK_URL) {
        if (!begins_as_uri(link))
            return false;
        // What stands before the path was checked when it was parsed.
        rest.bytes = link->url.path.bytes;
        rest.length -= (size_t)(rest.bytes - link->text.bytes);
    }
    for (size_t i = 0; i < rest.length; i++) {
        uint8_t byte = rest.bytes[i];
        if (byte < 0x80 && !text_is_unreserved(byte) && strchr(others, byte) == NULL &&
            text_escape_value(rest, i) < 0)
            return false;
    }
    return true;
}

static bool names_the_same(struct slice uri, const struct link *link)
{
    struct link other;
    struct link_fault fault;
    struct link_keys keys;
    struct link_keys others;
    if (link_parse(uri, &other, &fault) != ERR_OK)
        return false;
    link_keys(link, &keys);
    link_keys(&other, &others);
    return link_keys_find(&keys, &others) < keys.count;
}

void link_append_uri(const struct link *link, struct buf *out)
{
    struct buf uri;
    if (is_uri(link)) {
        buf_append_slice(out, link->text);
        return;
    }
    buf_init(&uri, LINK_IDENTITY_BYTES_MAX);
    if (link->kind == LINK_URL)
        url_normalize(&link->url, &uri);
    else
        url_append_escaped(&uri, link->text, "");
    // Escapes can change what something means: a backslash in a page, brackets in a source.
    if (names_the_same(buf_slice(&uri), link))
        buf_append_slice(out, buf_slice(&uri));
    else
        link_identity(link, out);
    buf_release(&uri);
}

bool link_display_name(const struct link *link, struct buf *out)
{
    return link->kind == LINK_ED2K && ed2k_append_name(&link->ed2k, out);
}
