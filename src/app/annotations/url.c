#include "app/annotations/url.h"

#include "base/check.h"
#include "base/text.h"

#include <arpa/inet.h>
#include <idn2.h>
#include <stdio.h>

enum { PORT_MAX = 65535 };

// The schemes of which the host and the port are known.
static const struct known_scheme {
    const char *name;
    uint32_t port;
    bool web;
} known_schemes[] = {{"http", 80, true}, {"https", 443, true}, {"ftp", 21, false}};

static const struct known_scheme *scheme_find(struct slice scheme)
{
    for (size_t i = 0; i < sizeof known_schemes / sizeof known_schemes[0]; i++)
        if (scheme.length == strlen(known_schemes[i].name) &&
            text_begins(scheme, known_schemes[i].name))
            return &known_schemes[i];
    return NULL;
}

bool url_is_http(const struct url *url)
{
    const struct known_scheme *known = scheme_find(url->scheme);
    return known != NULL && known->web;
}

// Section 2.2.
static bool is_sub_delimiter(uint8_t byte)
{
    return byte != '\0' && strchr("!$&'()*+,;=", byte) != NULL;
}

static bool fits_name(uint8_t byte)
{
    return text_is_unreserved(byte) || is_sub_delimiter(byte);
}

static bool fits_userinfo(uint8_t byte)
{
    return fits_name(byte) || byte == ':';
}

// Names in other scripts too.
static bool fits_host(uint8_t byte)
{
    return fits_name(byte) || byte >= 0x80;
}

// What the RFC has behind the host as it is; all else is escaped.
static bool fits_behind(uint8_t byte)
{
    return fits_userinfo(byte) || byte == '@' || byte == '/' || byte == '?';
}

static bool is_slash(uint8_t byte)
{
    return byte == '/' || byte == '\\';
}

static bool is_control(uint8_t byte)
{
    return byte < ' ' || byte == 0x7f;
}

// The first place from `at` on, before `end`, where `byte` stands, or `end`.
static size_t find(struct slice text, size_t at, size_t end, uint8_t byte)
{
    while (at < end && text.bytes[at] != byte)
        at++;
    return at;
}

static struct slice part(struct slice text, size_t at, size_t end)
{
    return slice_of(text.bytes + at, end - at);
}

static size_t find_any(struct slice text, size_t at, size_t end, const char *bytes)
{
    while (at < end && (text.bytes[at] == '\0' || strchr(bytes, text.bytes[at]) == NULL))
        at++;
    return at;
}

static bool is_digits(struct slice text)
{
    for (size_t i = 0; i < text.length; i++)
        if (!text_is_digit(text.bytes[i]))
            return false;
    return text.length > 0;
}

// Does `name` look like the host of a page: "example.org", "192.168.1.1", "localhost"?
static bool is_page_host(struct slice name)
{
    size_t dot = name.length;
    uint8_t address[4];
    char text[INET_ADDRSTRLEN];
    for (size_t i = 0; i < name.length; i++) {
        if (!fits_host(name.bytes[i]))
            return false;
        if (name.bytes[i] == '.' && i + 1 < name.length)
            dot = i;
    }
    if (slice_equal(name, slice_of_text("localhost")))
        return true;
    if (dot == 0 || dot == name.length)
        return false;
    if (!text_is_digit(name.bytes[dot + 1]))
        return true;
    snprintf(text, sizeof text, "%.*s", (int)name.length, (const char *)name.bytes);
    return name.length < sizeof text && inet_pton(AF_INET, text, address) == 1;
}

// As people write addresses of pages: "example.org/page", "localhost:8080", "//example.org".
static bool is_page_without_scheme(struct slice text)
{
    size_t end = find_any(text, 0, text.length, "/?#");
    size_t colon = find(text, 0, end, ':');
    if (text_begins(text, "//"))
        return true;
    return is_page_host(part(text, 0, colon)) &&
           (colon == end || is_digits(part(text, colon + 1, end)));
}

static enum err parse_scheme(struct slice text, struct url *out, struct link_fault *fault)
{
    static const char expected[] =
        "a link must begin with a scheme, such as https:, or with a host, such as "
        "example.org";
    size_t at = 0;
    while (at < text.length) {
        uint8_t byte = text.bytes[at];
        bool later = at > 0 && (text_is_digit(byte) || byte == '+' || byte == '-' || byte == '.');
        if (!text_is_letter(byte) && !later)
            break;
        at++;
    }
    if (at < text.length && (text.bytes[at] <= ' ' || text.bytes[at] >= 0x7f))
        return link_fault_byte(fault, at, text.bytes[at]);
    if (at == 0 || at == text.length || text.bytes[at] != ':')
        return link_fault_set(fault, at, expected);
    out->scheme = part(text, 0, at);
    return ERR_OK;
}

static bool fits_address(uint8_t byte)
{
    return text_hex_value(byte) >= 0 || byte == ':' || byte == '.';
}

// The IPv6 address between brackets, or false.
static bool read_ipv6(struct slice host, struct in6_addr *out)
{
    char text[INET6_ADDRSTRLEN];
    if (host.length < 2 || host.length - 2 >= sizeof text)
        return false;
    for (size_t i = 1; i < host.length - 1; i++)
        if (!fits_address(host.bytes[i]))
            return false;
    memcpy(text, host.bytes + 1, host.length - 2);
    text[host.length - 2] = '\0';
    return inet_pton(AF_INET6, text, out) == 1;
}

// An address of a version to come, between brackets: "v", its number, a dot and anything (section
// 3.2.2).
static bool is_future_address(struct slice host)
{
    size_t at = 2;
    size_t end = host.length - 1;
    if (text_lower(host.bytes[1]) != 'v')
        return false;
    while (at < end && text_hex_value(host.bytes[at]) >= 0)
        at++;
    if (at == 2 || at + 1 >= end || host.bytes[at] != '.')
        return false;
    for (at++; at < end; at++)
        if (!fits_userinfo(host.bytes[at]))
            return false;
    return true;
}

// Takes the host that begins at `at`, up to `end` or the colon before the port, to where it ends.
static enum err parse_host(struct slice text, size_t at, size_t end, size_t *host_end,
                           struct link_fault *fault)
{
    struct in6_addr address;
    if (at == end || text.bytes[at] != '[') {
        *host_end = find(text, at, end, ':');
        return link_fault_find(text, at, *host_end, fits_host, fault);
    }
    size_t close = find(text, at, end, ']');
    if (close == end)
        return link_fault_set(fault, at, "a bracket that is not closed");
    struct slice host = part(text, at, close + 1);
    if (!read_ipv6(host, &address) && !is_future_address(host))
        return link_fault_set(fault, at + 1, "not an IPv6 address");
    *host_end = close + 1;
    if (*host_end < end && text.bytes[*host_end] != ':')
        return link_fault_set(fault, *host_end,
                              "expected a port or a path after the bracketed IPv6 address");
    return ERR_OK;
}

// The value of a port's digits, or something over PORT_MAX when it is.
static uint32_t port_value(struct slice port)
{
    uint32_t value = 0;
    for (size_t i = 0; i < port.length && value <= PORT_MAX; i++)
        value = value * 10 + port.bytes[i] - '0';
    return value;
}

static enum err check_port(struct slice text, size_t at, size_t end, struct link_fault *fault)
{
    for (size_t i = at; i < end; i++)
        if (!text_is_digit(text.bytes[i]))
            return link_fault_set(fault, i, "the port must be a number");
    if (port_value(part(text, at, end)) > PORT_MAX)
        return link_fault_set(fault, at, "the port must be at most 65535");
    return ERR_OK;
}

static enum err parse_authority(struct slice text, size_t at, size_t end, struct url *out,
                                struct link_fault *fault)
{
    size_t sign = find(text, at, end, '@');
    size_t host_end = end;
    if (sign < end) {
        if (link_fault_find(text, at, sign, fits_userinfo, fault) != ERR_OK)
            return ERR_INVALID;
        out->userinfo = part(text, at, sign);
        at = sign + 1;
    }
    if (parse_host(text, at, end, &host_end, fault) != ERR_OK)
        return ERR_INVALID;
    out->host = part(text, at, host_end);
    if (host_end == at && scheme_find(out->scheme) != NULL)
        return link_fault_set(fault, at, "the host is missing");
    if (host_end == end)
        return ERR_OK;
    out->port = part(text, host_end + 1, end);
    return check_port(text, host_end + 1, end, fault);
}

// Behind the host anything may stand but control characters, and, where it is no slash, a
// backslash. A blank after the scheme's colon is that of a sentence.
static enum err check_rest(struct slice text, size_t at, bool page, struct link_fault *fault)
{
    for (size_t i = at; i < text.length; i++)
        if (is_control(text.bytes[i]) || (text.bytes[i] == '\\' && !page) ||
            (i == at && text.bytes[i] == ' '))
            return link_fault_byte(fault, i, text.bytes[i]);
    return ERR_OK;
}

enum err url_parse(struct slice text, struct url *out, struct link_fault *fault)
{
    size_t at = 0;
    *out = (struct url){.port = {NULL, 0}};
    if (is_page_without_scheme(text))
        out->scheme = slice_of_text("https");
    else if (parse_scheme(text, out, fault) != ERR_OK)
        return ERR_INVALID;
    else
        at = out->scheme.length + 1;
    bool page = url_is_http(out);
    if (at == text.length)
        return link_fault_set(fault, at, "nothing follows the scheme");
    if (page || text_begins(part(text, at, text.length), "//")) {
        // Browsers take any number of slashes, in both directions, before the host of a page.
        size_t begin = page ? at : at + 2;
        while (page && begin < text.length && is_slash(text.bytes[begin]))
            begin++;
        at = find_any(text, begin, text.length, page ? "/\\?#" : "/?#");
        if (parse_authority(text, begin, at, out, fault) != ERR_OK)
            return ERR_INVALID;
    } else if (scheme_find(out->scheme) != NULL) {
        return link_fault_set(fault, at, "expected two slashes and a host after this scheme");
    }
    size_t fragment = find(text, at, text.length, '#');
    size_t query = find(text, at, fragment, '?');
    out->path = part(text, at, query);
    if (query < fragment)
        out->query = part(text, query + 1, fragment);
    if (fragment < text.length)
        out->fragment = part(text, fragment + 1, text.length);
    return check_rest(text, at, page, fault);
}

enum err url_check_address(struct slice text, size_t at, size_t end, struct link_fault *fault)
{
    size_t host_end = end;
    if (parse_host(text, at, end, &host_end, fault) != ERR_OK)
        return ERR_INVALID;
    if (host_end == at)
        return link_fault_set(fault, at, "the host is missing");
    if (host_end == end || host_end + 1 == end)
        return link_fault_set(fault, end, "expected a colon and a port after the host");
    if (check_port(text, host_end + 1, end, fault) != ERR_OK)
        return ERR_INVALID;
    if (port_value(part(text, host_end + 1, end)) == 0)
        return link_fault_set(fault, host_end + 1, "the port must be at least 1");
    return ERR_OK;
}

static void append_lower(struct buf *out, struct slice text)
{
    for (size_t i = 0; i < text.length; i++)
        buf_append_u8(out, text_lower(text.bytes[i]));
}

void url_append_escaped(struct buf *out, struct slice text, const char *plain)
{
    for (size_t at = 0; at < text.length; at++) {
        int value = text_escape_value(text, at);
        uint8_t byte = value < 0 ? text.bytes[at] : (uint8_t)value;
        bool stays = value < 0 && fits_behind(byte);
        if (stays || text_is_unreserved(byte) || (byte != 0 && strchr(plain, byte) != NULL))
            buf_append_u8(out, byte);
        else
            buf_append_format(out, "%%%02X", (unsigned)byte);
        at += value < 0 ? 0 : 2;
    }
}

// RFC 5952, section 4: the longest run of two groups of zeros or more, the first of equals, is left
// out. Written here, since systems differ in how they write addresses that embed those of IPv4.
static void append_ipv6(struct buf *out, const struct in6_addr *address)
{
    uint32_t groups[8];
    size_t run = 8;
    size_t run_length = 1;
    for (size_t i = 0; i < 8; i++)
        groups[i] = (uint32_t)address->s6_addr[2 * i] << 8 | address->s6_addr[2 * i + 1];
    for (size_t i = 0; i < 8; i++) {
        size_t end = i;
        while (end < 8 && groups[end] == 0)
            end++;
        if (end - i > run_length) {
            run = i;
            run_length = end - i;
        }
    }
    buf_append_u8(out, '[');
    for (size_t i = 0; i < 8; i++) {
        if (i == run) {
            buf_append(out, "::", 2);
            i += run_length - 1;
        } else {
            buf_append_format(out, i > 0 && i != run + run_length ? ":%x" : "%x", groups[i]);
        }
    }
    buf_append_u8(out, ']');
}

// Unicode 15.1 made another small letter of the capital sharp s: here it is that one, whatever
// version the library has.
static void mend_sharp_s(struct buf *text)
{
    static const char capital[] = "\xe1\xba\x9e";
    for (uint8_t *at; (at = memmem(text->bytes, text->length, capital, 3)) != NULL;) {
        memcpy(at, "\xc3\x9f", 2);
        memmove(at + 2, at + 3, (size_t)(text->bytes + text->length - at) - 3);
        text->length--;
    }
}

// Appends the name in ASCII that the DNS has of a name in another script; false when there is none.
static bool append_international(struct buf *out, struct slice host)
{
    uint8_t *name = NULL;
    struct buf text;
    buf_init(&text, host.length + 1);
    for (size_t at = 0; at < host.length; at++) {
        int value = text_escape_value(host, at);
        buf_append_u8(&text, value < 0 ? host.bytes[at] : (uint8_t)value);
        at += value < 0 ? 0 : 2;
    }
    buf_append_u8(&text, 0);
    mend_sharp_s(&text);
    bool found =
        !text.overflown && strlen((const char *)text.bytes) + 1 == text.length &&
        idn2_lookup_u8(text.bytes, &name, IDN2_NFC_INPUT | IDN2_NONTRANSITIONAL) == IDN2_OK;
    struct slice ascii = slice_of_text(found ? (const char *)name : "");
    for (size_t i = 0; i < ascii.length; i++)
        found = found && text_is_unreserved(ascii.bytes[i]);
    found = found && ascii.length > 0;
    if (found)
        buf_append_slice(out, ascii);
    idn2_free(name);
    buf_release(&text);
    return found;
}

// Lower case everywhere but in the escapes that remain. Brackets stand around an address only.
static void append_lower_escaped(struct buf *out, struct slice host)
{
    size_t from = out->length;
    bool is_address = host.length > 1 && host.bytes[0] == '[';
    if (is_address) {
        buf_append_u8(out, '[');
        host = slice_of(host.bytes + 1, host.length - 2);
    }
    url_append_escaped(out, host, "");
    if (is_address)
        buf_append_u8(out, ']');
    for (size_t at = from; at < out->length; at++) {
        if (out->bytes[at] == '%')
            at += 2;
        else
            out->bytes[at] = text_lower(out->bytes[at]);
    }
}

void url_append_host(const struct url *url, struct buf *out)
{
    struct in6_addr address;
    size_t from = out->length;
    if (read_ipv6(url->host, &address)) {
        append_ipv6(out, &address);
        return;
    }
    append_lower_escaped(out, url->host);
    if (!url_is_http(url) || out->overflown ||
        memchr(out->bytes + from, '%', out->length - from) == NULL)
        return;
    size_t end = out->length;
    if (append_international(out, url->host)) {
        memmove(out->bytes + from, out->bytes + end, out->length - end);
        out->length -= end - from;
    }
}

// Section 5.2.4, for a path that begins with a slash: each segment is taken with the slash before
// it.
static void append_without_dots(struct buf *out, struct slice path)
{
    size_t from = out->length;
    for (size_t at = 0; at < path.length;) {
        size_t end = find(path, at + 1, path.length, '/');
        struct slice segment = part(path, at + 1, end);
        bool up = slice_equal(segment, slice_of_text(".."));
        bool dots = up || slice_equal(segment, slice_of_text("."));
        while (up && out->length > from && out->bytes[--out->length] != '/')
            continue;
        if (!dots)
            buf_append_slice(out, part(path, at, end));
        else if (end == path.length)
            buf_append_u8(out, '/');
        at = end;
    }
}

void url_append_path(const struct url *url, const char *plain, struct buf *out)
{
    struct buf escaped;
    struct buf path;
    buf_init(&escaped, URL_ESCAPED_BYTES(url->path.length));
    buf_init(&path, URL_ESCAPED_BYTES(url->path.length));
    url_append_escaped(&escaped, url->path, plain);
    if (url->path.length > 0 && url->path.bytes[0] == '/')
        append_without_dots(&path, buf_slice(&escaped));
    else
        buf_append_slice(&path, buf_slice(&escaped));
    CHECK(!escaped.overflown && !path.overflown);
    // Without a host, two slashes at the beginning would make one of what follows.
    if (url->host.bytes == NULL && path.length >= 2 && path.bytes[0] == '/' && path.bytes[1] == '/')
        buf_append(out, "/.", 2);
    buf_append_slice(out, buf_slice(&path));
    buf_release(&escaped);
    buf_release(&path);
}

void url_append_port(const struct url *url, struct buf *out)
{
    const struct known_scheme *known = scheme_find(url->scheme);
    uint32_t port = port_value(url->port);
    bool standard = known != NULL && (known->web ? port == 80 || port == 443 : port == known->port);
    if (url->port.length > 0 && !standard)
        buf_append_format(out, ":%u", port);
}

void url_append_userinfo(const struct url *url, struct buf *out)
{
    if (url->userinfo.bytes == NULL)
        return;
    url_append_escaped(out, url->userinfo, "");
    buf_append_u8(out, '@');
}

void url_normalize(const struct url *url, struct buf *out)
{
    append_lower(out, url->scheme);
    buf_append_u8(out, ':');
    if (url->host.bytes != NULL)
        buf_append(out, "//", 2);
    url_append_userinfo(url, out);
    url_append_host(url, out);
    url_append_port(url, out);
    url_append_path(url, "", out);
    if (url->query.bytes != NULL) {
        buf_append_u8(out, '?');
        url_append_escaped(out, url->query, "");
    }
    if (url->fragment.bytes != NULL) {
        buf_append_u8(out, '#');
        url_append_escaped(out, url->fragment, "");
    }
}
