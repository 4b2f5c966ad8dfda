#include "front/entry/trusted_proxies.h"

#include "base/text.h"

enum { IPV4_BITS = 32, IPV6_BITS = 128, PREFIX_DIGITS_MAX = 3, QUOTED_BYTES_MAX = 100 };

static bool parse_bits(struct slice text, unsigned *out)
{
    if (text.length == 0 || text.length > PREFIX_DIGITS_MAX)
        return false;
    *out = 0;
    for (size_t i = 0; i < text.length; i++) {
        if (!text_is_digit(text.bytes[i]))
            return false;
        *out = *out * 10 + (unsigned)(text.bytes[i] - '0');
    }
    return true;
}

static bool parse_range(struct slice text, struct ip_range *out)
{
    const uint8_t *slash = memchr(text.bytes, '/', text.length);
    size_t length = slash != NULL ? (size_t)(slash - text.bytes) : text.length;
    if (!ip_address_parse(slice_of(text.bytes, length), &out->address))
        return false;
    unsigned written_bits = memchr(text.bytes, ':', length) != NULL ? IPV6_BITS : IPV4_BITS;
    unsigned bits = written_bits;
    if (slash != NULL && !parse_bits(slice_of(slash + 1, text.length - length - 1), &bits))
        return false;
    // An IPv4-mapped range such as ::ffff:10.0.0.0/104 is stored as IPv4, so subtract the 96
    // leading bits from its prefix length.
    unsigned mapping_bits = written_bits - 8 * (unsigned)ip_address_bytes(&out->address).length;
    if (bits < mapping_bits || bits > written_bits)
        return false;
    out->prefix_bits = bits - mapping_bits;
    return true;
}

static enum err add_range(struct trusted_proxies *proxies, struct slice text, struct errmsg *detail)
{
    int quoted = text.length < QUOTED_BYTES_MAX ? (int)text.length : QUOTED_BYTES_MAX;
    struct ip_range range;
    if (!parse_range(text, &range))
        return errmsg_set(detail, ERR_INVALID,
                          "'%.*s' is not an IP address or CIDR range such as 10.0.0.7, "
                          "10.0.0.0/8 or fd00::/8 (host names and ports are not accepted)",
                          quoted, (const char *)text.bytes);
    if (proxies->count == TRUSTED_PROXIES_MAX)
        return errmsg_set(detail, ERR_TOO_LARGE,
                          "cannot add '%.*s': the limit is %u entries; use CIDR ranges", quoted,
                          (const char *)text.bytes, TRUSTED_PROXIES_MAX);
    proxies->ranges[proxies->count++] = range;
    return ERR_OK;
}

enum err trusted_proxies_add(struct trusted_proxies *proxies, const char *list,
                             struct errmsg *detail)
{
    static const char separators[] = ", \t\r\n";
    enum err error;
    list += strspn(list, separators);
    do {
        size_t length = strcspn(list, separators);
        error = add_range(proxies, slice_of(list, length), detail);
        list += length + strspn(list + length, separators);
    } while (error == ERR_OK && *list != '\0');
    return error;
}

static bool range_contains(const struct ip_range *range, const union ip_address *address)
{
    struct slice network = ip_address_bytes(&range->address);
    struct slice host = ip_address_bytes(address);
    size_t whole_bytes = range->prefix_bits / 8;
    unsigned rest_bits = range->prefix_bits % 8;
    if (!slice_begins(host, slice_of(network.bytes, whole_bytes)) || host.length != network.length)
        return false;
    return rest_bits == 0 ||
           (network.bytes[whole_bytes] ^ host.bytes[whole_bytes]) >> (8 - rest_bits) == 0;
}

bool trusted_proxies_contain(const struct trusted_proxies *proxies, const union ip_address *address)
{
    for (unsigned i = 0; i < proxies->count; i++) {
        if (range_contains(&proxies->ranges[i], address))
            return true;
    }
    return false;
}
