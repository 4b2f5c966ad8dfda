#include "prog/brusiod/join_options.h"

#include "base/address.h"
#include "front/entry/ip_address.h"
#include "settings/setting_table.h"

#include <stdio.h>

static bool suits_any_machine(struct slice host)
{
    static const uint8_t zeros[sizeof(struct in6_addr)];
    union ip_address address;
    if (!ip_address_parse(host, &address))
        return host.length == 0 || slice_equal(host, slice_of_text("localhost"));
    return ip_address_is_loopback(&address) ||
           slice_begins(slice_of(zeros, sizeof zeros), ip_address_bytes(&address));
}

static void append_moved_addresses(const char *list, const char *listen, int64_t shift,
                                   struct buf *out)
{
    const char *separator = "";
    bool has_host = false; // several addresses of this machine become one of the other
    for (const char *at = list; *(at += strspn(at, ", \t")) != '\0'; at += strcspn(at, ", \t")) {
        char address[ADDRESS_BYTES_MAX + 1];
        snprintf(address, sizeof address, "%.*s", (int)strcspn(at, ", \t"), at);
        bool is_kept = suits_any_machine(address_host(address));
        if (!is_kept && has_host)
            continue;
        has_host |= !is_kept;
        const char *source = is_kept ? address : listen;
        int64_t port = address_port(address);
        if (port != 0 && port + shift > 0 && port + shift <= UINT16_MAX)
            port += shift;
        buf_append_format(out, "%s%.*s:%d", separator, (int)(strrchr(source, ':') - source), source,
                          (int)port);
        separator = ",";
    }
}

void join_options_append(const struct daemon_options *options, const char *listen, struct buf *out)
{
    const struct setting *setting;
    if (options->roams)
        return;
    int64_t own_port = address_port(options->peer_advertised);
    int64_t shift = own_port != 0 ? address_port(listen) - own_port : 0;
    for (size_t at = 0; (setting = settings_next(&options->settings, &at)) != NULL;) {
        size_t id = setting->option;
        // With another peer port, the node may be on this machine, whose socket is taken.
        bool is_socket = id == SETTING_REDIS_SOCKET || id == SETTING_REDIS_SOCKET_MODE;
        if (!setting_specs[id].is_common || (is_socket && shift != 0))
            continue;
        buf_append_format(out, "--%s", setting_specs[id].name);
        buf_append_u8(out, '\0');
        if (setting->value == NULL)
            continue;
        if (id == SETTING_REDIS || id == SETTING_REDIS_CLUSTER || id == SETTING_SENTINEL)
            append_moved_addresses(setting->value, listen, shift, out);
        else
            buf_append_format(out, "%s", setting->value);
        buf_append_u8(out, '\0');
    }
}
