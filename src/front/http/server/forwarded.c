#include "front/http/server/forwarded.h"

#include "base/text.h"

static bool forwarded_is_blank(uint8_t byte)
{
    return byte == ' ' || byte == '\t';
}

static struct slice trim(struct slice text)
{
    while (text.length > 0 && forwarded_is_blank(text.bytes[0]))
        text = slice_of(text.bytes + 1, text.length - 1);
    while (text.length > 0 && forwarded_is_blank(text.bytes[text.length - 1]))
        text.length--;
    return text;
}

// Removes the first entry from a comma-separated list and returns it.
static struct slice take_entry(struct slice *list)
{
    if (list->length == 0)
        return *list;
    const uint8_t *comma = memchr(list->bytes, ',', list->length);
    struct slice entry =
        slice_of(list->bytes, comma != NULL ? (size_t)(comma - list->bytes) : list->length);
    size_t taken = entry.length + (comma != NULL);
    *list = slice_of(list->bytes + taken, list->length - taken);
    return trim(entry);
}

// Removes the port from "192.0.2.1:80" and "[2001:db8::1]:80".
static struct slice without_port(struct slice entry)
{
    size_t digits_at = entry.length;
    while (digits_at > 0 && text_is_digit(entry.bytes[digits_at - 1]))
        digits_at--;
    if (digits_at < 2 || digits_at == entry.length || entry.bytes[digits_at - 1] != ':')
        return entry;
    struct slice host = slice_of(entry.bytes, digits_at - 1);
    bool is_bare_ipv6 = host.bytes[0] != '[' && memchr(host.bytes, ':', host.length) != NULL;
    return is_bare_ipv6 ? entry : host;
}

void forwarded_for_read(struct forwarded_for *state, struct slice value)
{
    while (value.length > 0) {
        struct slice entry = take_entry(&value);
        union ip_address address;
        if (entry.length == 0)
            continue;
        if (!ip_address_parse(without_port(entry), &address)) {
            state->has_client = false;
        } else if (!state->has_client || !trusted_proxies_contain(state->proxies, &address)) {
            state->has_client = true;
            state->client = address;
        }
    }
}

bool forwarded_is_https(struct slice value)
{
    struct slice scheme = take_entry(&value);
    return scheme.length == strlen("https") && text_begins(scheme, "https");
}

static bool is_safe_path(struct slice path)
{
    if (path.length == 0 || path.length > FORWARDED_PREFIX_BYTES_MAX || path.bytes[0] != '/')
        return false;
    for (size_t i = 0; i < path.length; i++) {
        if (!text_is_unreserved(path.bytes[i]) && path.bytes[i] != '/' && path.bytes[i] != '%')
            return false;
    }
    return true;
}

struct slice forwarded_prefix(struct slice value)
{
    struct slice path = trim(value);
    while (path.length > 0 && path.bytes[path.length - 1] == '/')
        path.length--;
    return is_safe_path(path) ? path : slice_of_text("/");
}
