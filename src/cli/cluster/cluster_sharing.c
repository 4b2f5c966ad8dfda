#include "cli/cluster/cluster_sharing.h"

#include "base/address.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { NAME_BYTES_MAX = 240 };

static bool is_name(const char *host)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-";
    size_t length = strlen(host);
    return length > 0 && length <= NAME_BYTES_MAX && strspn(host, allowed) == length &&
           host[0] != '-' && host[0] != '.' && strcmp(host, "0.0.0.0") != 0;
}

enum err cluster_sharing_choose(struct cluster_file *file, const struct options *options,
                                struct errmsg *detail)
{
    const char *host = options->text[OPTION_HOST];
    struct in6_addr ip;
    if (!options_have(options, OPTION_HOST))
        return ERR_OK;
    bool is_ipv6 = inet_pton(AF_INET6, host, &ip) == 1 && !IN6_IS_ADDR_UNSPECIFIED(&ip);
    if (!is_ipv6 && !is_name(host))
        return errmsg_set(detail, ERR_INVALID,
                          "--host must be the host name or IP address at which others reach this "
                          "machine, without a scheme or port, such as 192.168.1.20");
    bool is_loopback = is_ipv6 ? IN6_IS_ADDR_LOOPBACK(&ip)
                               : strcmp(host, "localhost") == 0 || strcmp(host, "127.0.0.1") == 0;
    snprintf(file->host, sizeof file->host, is_ipv6 ? "[%s]" : "%s", host);
    if (is_loopback)
        file->host[0] = '\0';
    file->guest_listen[0] = '\0';
    return ERR_OK;
}

void cluster_sharing_addresses(struct cluster_file *file, size_t at, struct cluster_addresses *out)
{
    const struct cluster_file_node *node = &file->nodes[at];
    const char *variable = getenv("BRUSIOD_GUEST_LISTEN");
    // The nodes listen on all interfaces, because `host` can be the address of a router that
    // forwards the ports, and because `brusio` itself connects to the loopback address.
    const char *any = file->host[0] == '[' ? "[::]" : "0.0.0.0";
    bool is_shared = file->host[0] != '\0';
    *out = (struct cluster_addresses){.http = ""};
    if (variable != NULL && variable[0] != '\0')
        snprintf(file->guest_listen, sizeof file->guest_listen, "%s", variable);
    const char *shared_http = file->host[0] == '[' ? "" : any; // [::] would exclude IPv4
    snprintf(out->http, sizeof out->http, "%s:%u", is_shared ? shared_http : "127.0.0.1",
             node->http_port);
    if (is_shared) {
        snprintf(out->advertised_http, sizeof out->advertised_http, "%s:%u", file->host,
                 node->http_port);
        snprintf(out->guest_listen, sizeof out->guest_listen, "%s:%u", any,
                 address_guest_port(node->http_port));
    }
    if (file->guest_listen[0] != '\0')
        memcpy(out->guest_listen, file->guest_listen, sizeof out->guest_listen);
}

void cluster_sharing_print(const struct cluster_file *file)
{
    const struct cluster_file_node *node = file->nodes;
    if (file->host[0] != '\0')
        printf("Friends reach node %u at http://%s:%u/, without encryption. Their guest peers use "
               "port %u.\n\n",
               node->number, file->host, node->http_port, address_guest_port(node->http_port));
}
