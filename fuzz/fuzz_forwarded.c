// The first line of the input is a --trusted-proxy list, and the rest is the value of an
// X-Forwarded-* header. Nothing that a client sends can override the entry that its proxy appends,
// and no prefix can add an attribute to a cookie.
#include "base/buf.h"
#include "base/check.h"
#include "front/http/server/forwarded.h"

#include <stdlib.h>

static void read_proxies(struct slice line, struct trusted_proxies *out)
{
    struct errmsg detail;
    char *list = memory_zeroed(line.length + 1, 1);
    memcpy(list, line.bytes, line.length);
    enum err error = trusted_proxies_add(out, list, &detail);
    CHECK(error != ERR_OK || out->count > 0);
    for (unsigned i = 0; i < out->count; i++)
        CHECK(trusted_proxies_contain(out, &out->ranges[i].address));
    free(list);
}

static void check_appended_client(const struct trusted_proxies *proxies, struct slice forged)
{
    union ip_address client;
    CHECK(ip_address_parse(slice_of_text("192.0.2.1"), &client));
    struct forwarded_for state = {.proxies = proxies};
    struct buf value;
    buf_init(&value, forged.length + 32);
    buf_append_slice(&value, forged);
    buf_append_slice(&value, slice_of_text(", 192.0.2.1"));
    forwarded_for_read(&state, buf_slice(&value));
    CHECK(state.has_client);
    CHECK(trusted_proxies_contain(proxies, &client) ||
          slice_equal(ip_address_bytes(&state.client), ip_address_bytes(&client)));
    buf_release(&value);
}

static void check_prefix(struct slice value)
{
    struct slice path = forwarded_prefix(value);
    CHECK(path.length >= 1 && path.length <= FORWARDED_PREFIX_BYTES_MAX && path.bytes[0] == '/');
    for (size_t i = 0; i < path.length; i++)
        CHECK(path.bytes[i] > ' ' && path.bytes[i] < 0x7f && path.bytes[i] != ';');
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    const uint8_t *newline = length > 0 ? memchr(bytes, '\n', length) : NULL;
    if (newline == NULL)
        return 0;
    struct slice line = slice_of(bytes, (size_t)(newline - bytes));
    struct slice value = slice_of(newline + 1, length - line.length - 1);
    struct trusted_proxies proxies = {0};
    read_proxies(line, &proxies);
    struct forwarded_for state = {.proxies = &proxies};
    forwarded_for_read(&state, value);
    CHECK(!state.has_client || ip_address_bytes(&state.client).length > 0);
    check_appended_client(&proxies, value);
    check_prefix(value);
    CHECK(!forwarded_is_https(value) || value.length >= strlen("https"));
    return 0;
}
