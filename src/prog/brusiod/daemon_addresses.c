#include "prog/brusiod/daemon_addresses.h"

#include "base/check.h"
#include "core/node/node.h"

#include <stdio.h>
#include <string.h>

bool option_refuse(const char *option, const char *why)
{
    fprintf(stderr, "brusiod: %s: %s; see brusiod --help\n", option, why);
    return false;
}

// Expands an abbreviated address, such as ":5000", into a full HOST:PORT. `use` determines which
// abbreviations are allowed.
static void complete(enum address_use use, const char *text, char out[NET_ADDRESS_TEXT_BYTES])
{
    const char *colon = strrchr(text, ':');
    int host_bytes = colon != NULL ? (int)(colon - text) : 0;
    bool is_bare_v6 = colon != NULL && text[0] != '[' && strchr(text, ':') != colon;
    if (use == ADDRESS_FOR_CLIENTS && colon == text)
        snprintf(out, NET_ADDRESS_TEXT_BYTES, "[::]%s", text);
    else if (use == ADDRESS_FOR_CLIENTS && is_bare_v6)
        snprintf(out, NET_ADDRESS_TEXT_BYTES, "[%.*s]%s", host_bytes, text, colon);
    else if (use == ADDRESS_CLIENTS_USE && (colon == NULL || text[strlen(text) - 1] == ']'))
        snprintf(out, NET_ADDRESS_TEXT_BYTES, "%s:80", text);
    else
        snprintf(out, NET_ADDRESS_TEXT_BYTES, "%s", text);
}

bool address_is_good(enum address_use use, const char *option, const char *text)
{
    char whole[NET_ADDRESS_TEXT_BYTES];
    struct net_address address;
    struct errmsg why;
    if (strlen(text) > ADDRESS_BYTES_MAX)
        return option_refuse(option, "the address is longer than 255 bytes");
    complete(use, text, whole);
    if (net_address_parse(whole, &address) != ERR_OK &&
        net_address_check(text, &address, &why) != ERR_OK)
        return option_refuse(option, why.text);
    return true;
}

void address_reach(const char *listen, const char *const *others, size_t count,
                   char out[NET_ADDRESS_TEXT_BYTES])
{
    char whole[NET_ADDRESS_TEXT_BYTES];
    char first[ADDRESS_BYTES_MAX + 1];
    struct net_address own;
    struct net_address other;
    snprintf(first, sizeof first, "%.*s", (int)strcspn(listen, ","), listen);
    complete(ADDRESS_FOR_CLIENTS, first, whole);
    CHECK(net_address_parse(whole, &own) == ERR_OK);
    for (size_t i = 0; i < count && net_address_is_wildcard(&own); i++) {
        if (others[i] == NULL)
            continue;
        complete(ADDRESS_CLIENTS_USE, others[i], whole);
        if (net_address_parse(whole, &other) == ERR_OK)
            memcpy(own.host, other.host, sizeof own.host);
    }
    net_address_write(&own, out);
}

static bool add_one(enum address_use use, const char *option, const char *text,
                    char list[NET_SEEDS_BYTES_MAX])
{
    size_t length = strlen(list);
    unsigned count = length > 0;
    if (!address_is_good(use, option, text))
        return false;
    if (use == ADDRESS_OF_NODE && strcmp(strrchr(text, ':'), ":0") == 0)
        return option_refuse(option, "cannot connect to port 0");
    for (const char *at = list; *at != '\0'; at++)
        count += *at == ',';
    if (count == JOIN_ADDRESSES_MAX)
        return option_refuse(option, "too many addresses (the limit is 15)");
    snprintf(list + length, NET_SEEDS_BYTES_MAX - length, "%s%s", length > 0 ? "," : "", text);
    return true;
}

bool addresses_add(enum address_use use, const char *option, const char *text,
                   char list[NET_SEEDS_BYTES_MAX])
{
    char one[ADDRESS_BYTES_MAX + 2]; // the extra byte detects an overlong address
    for (;; text++) {
        text += strspn(text, " \t");
        size_t length = strcspn(text, ", \t");
        snprintf(one, sizeof one, "%.*s", (int)length, text);
        if (!add_one(use, option, one, list))
            return false;
        text += length;
        text += strspn(text, " \t");
        if (*text == '\0')
            return true;
        if (*text != ',')
            return option_refuse(option, "addresses must be separated by commas");
    }
}
