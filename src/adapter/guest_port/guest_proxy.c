#include "adapter/guest_port/guest_proxy.h"

#include "base/base64.h"
#include "base/number.h"
#include "base/percent.h"
#include "base/text.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

enum { STATUS_AT = sizeof "HTTP/1.1 " - 1, STATUS_BYTES = 3, AUTHENTICATION_REQUIRED = 407 };

static bool parse_host(const char *host, size_t length, struct net_address *out)
{
    char text[NET_ADDRESS_TEXT_BYTES];
    if (length == 0 || length > NET_HOST_BYTES_MAX)
        return false;
    bool has_port = memchr(host, ':', length) != NULL && host[length - 1] != ']';
    // The default port is that of curl.
    snprintf(text, sizeof text, "%.*s%s", (int)length, host, has_port ? "" : ":1080");
    return net_address_parse(text, out) == ERR_OK && out->port != 0;
}

// The messages omit the URL, which may contain a password.
enum err guest_proxy_parse(const char *url, struct guest_proxy *out, struct errmsg *detail)
{
    static const char scheme[] = "http://";
    struct guest_proxy proxy = {.login_bytes = 0};
    *out = proxy;
    if (strncasecmp(url, scheme, strlen(scheme)) == 0)
        url += strlen(scheme);
    else if (strstr(url, "://") != NULL)
        return errmsg_set(detail, ERR_INVALID, "its URL does not start with http://");
    const char *at = strrchr(url, '@');
    const char *host = at != NULL ? at + 1 : url;
    if (at != NULL && percent_decode(slice_of(url, (size_t)(at - url)), proxy.login,
                                     sizeof proxy.login - 1, &proxy.login_bytes) != ERR_OK)
        return errmsg_set(detail, ERR_INVALID,
                          "its user name or password is too long or not percent-encoded");
    // Basic authentication needs the colon even without a password (RFC 7617).
    if (proxy.login_bytes > 0 && memchr(url, ':', (size_t)(at - url)) == NULL)
        proxy.login[proxy.login_bytes++] = ':';
    if (!parse_host(host, strcspn(host, "/"), &proxy.address))
        return errmsg_set(detail, ERR_INVALID, "its URL is not of the form http://HOST:PORT");
    *out = proxy;
    return ERR_OK;
}

static const char *variable(const char *lower, const char *upper)
{
    const char *value = getenv(lower);
    if (value == NULL || value[0] == '\0')
        value = getenv(upper);
    return value != NULL && value[0] != '\0' ? value : NULL;
}

enum err guest_proxy_from_environment(struct guest_proxy *out, struct errmsg *detail)
{
    const char *url = variable("https_proxy", "HTTPS_PROXY");
    if (url == NULL)
        url = variable("all_proxy", "ALL_PROXY");
    *out = (struct guest_proxy){.login_bytes = 0};
    enum err error = url != NULL ? guest_proxy_parse(url, out, detail) : ERR_OK;
    out->exceptions = variable("no_proxy", "NO_PROXY");
    return error;
}

// Returns whether `host` is an IP address in a range such as "10.0.0.0/8" or "fd00::/8".
static bool is_in_range(const char *host, const char *range, size_t length)
{
    const char *slash = memchr(range, '/', length);
    size_t network_length = (size_t)(slash - range);
    char text[INET6_ADDRSTRLEN], digits[sizeof "128"];
    uint8_t network[sizeof(struct in6_addr)], address[sizeof network];
    uint64_t bits;
    if (network_length >= sizeof text || length - network_length > sizeof digits)
        return false;
    snprintf(digits, sizeof digits, "%.*s", (int)(length - network_length - 1), slash + 1);
    snprintf(text, sizeof text, "%.*s", (int)network_length, range);
    int family = strchr(text, ':') != NULL ? AF_INET6 : AF_INET;
    if (!number_parse(digits, 0, family == AF_INET6 ? 128 : 32, &bits) ||
        inet_pton(family, text, network) != 1 || inet_pton(family, host, address) != 1)
        return false;
    for (unsigned i = 0; i < bits; i++)
        if (((network[i / 8] ^ address[i / 8]) & (0x80u >> i % 8)) != 0)
            return false;
    return true;
}

// An entry is a host, a CIDR range, a domain with or without a leading "." or "*.", or "*".
static bool matches(const char *host, const char *entry, size_t length)
{
    size_t host_length = strlen(host);
    if (length == 1 && entry[0] == '*')
        return true;
    if (memchr(entry, '/', length) != NULL)
        return is_in_range(host, entry, length);
    for (; length > 0 && (entry[0] == '*' || entry[0] == '.'); length--)
        entry++;
    return length > 0 && length <= host_length &&
           strncasecmp(host + host_length - length, entry, length) == 0 &&
           (length == host_length || host[host_length - length - 1] == '.');
}

bool guest_proxy_serves(const struct guest_proxy *proxy, const struct net_address *target)
{
    static const char separators[] = ", ";
    struct sockaddr_storage literal;
    const char *host = target->host;
    if (proxy->address.port == 0 || strcasecmp(host, "localhost") == 0 ||
        strcmp(host, "::1") == 0 ||
        (strncmp(host, "127.", 4) == 0 && net_address_is_literal(target, &literal)))
        return false;
    for (const char *entry = proxy->exceptions; entry != NULL && *entry != '\0';) {
        size_t length = strcspn(entry, separators);
        if (matches(host, entry, length))
            return false;
        entry += length + strspn(entry + length, separators);
    }
    // Such a character would end the request line.
    for (; *host != '\0'; host++)
        if ((unsigned char)*host <= ' ')
            return false;
    return true;
}

void guest_proxy_append_request(struct buf *out, const struct guest_proxy *proxy,
                                const struct net_address *target)
{
    char address[NET_ADDRESS_TEXT_BYTES];
    net_address_write(target, address);
    buf_append_format(out, "CONNECT %s HTTP/1.1\r\nHost: %s\r\n", address, address);
    if (proxy->login_bytes > 0) {
        buf_append_format(out, "Proxy-Authorization: Basic ");
        base64_append(out, slice_of(proxy->login, proxy->login_bytes));
        buf_append_format(out, "\r\n");
    }
    buf_append_format(out, "\r\n");
}

static bool ends_with(struct slice text, const char *end)
{
    size_t length = strlen(end);
    return text.length >= length && memcmp(text.bytes + text.length - length, end, length) == 0;
}

// The client speaks first in TLS, so nothing follows the header of a successful response.
enum err guest_proxy_read_response(struct slice response, struct errmsg *detail)
{
    unsigned status = 0;
    if (response.length < STATUS_AT + STATUS_BYTES)
        return ERR_RETRY;
    bool is_http = slice_begins(response, slice_of_text("HTTP/1."));
    for (unsigned i = STATUS_AT; i < STATUS_AT + STATUS_BYTES; i++) {
        is_http &= text_is_digit(response.bytes[i]);
        status = status * 10 + (response.bytes[i] & 0xfu);
    }
    if (!is_http || response.length >= GUEST_PROXY_RESPONSE_BYTES_MAX)
        return errmsg_set(detail, ERR_INVALID, "it is not an HTTP proxy");
    if (status == AUTHENTICATION_REQUIRED)
        return errmsg_set(detail, ERR_DENIED,
                          "it needs a valid user name and password in its URL (status 407)");
    if (status / 100 != 2)
        return errmsg_set(detail, ERR_NETWORK,
                          "it answered with status %u; it must allow CONNECT to the guest port",
                          status);
    return ends_with(response, "\r\n\r\n") || ends_with(response, "\n\n") ? ERR_OK : ERR_RETRY;
}
