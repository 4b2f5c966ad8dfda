#include "adapter/net/net_seeds.h"

#include <stdio.h>

void net_seeds_init(struct net_seeds *seeds, struct net_context *context)
{
    *seeds = (struct net_seeds){.context = context};
}

static bool has(const struct net_seeds *seeds, const struct net_address *address)
{
    for (unsigned i = 0; i < seeds->count; i++)
        if (net_address_equal(&seeds->seeds[i].address, address))
            return true;
    return false;
}

static void add(struct net_seeds *seeds, const char *text)
{
    struct net_seed *seed = &seeds->seeds[seeds->count];
    struct errmsg why;
    enum err error = net_address_check(text, &seed->address, &why);
    if (error == ERR_OK && seed->address.port == 0)
        error = errmsg_set(&why, ERR_INVALID, "'%s': cannot connect to port 0", text);
    if (error != ERR_OK) {
        net_context_log(seeds->context, LOG_WARNING, "ignoring a join address: %s", why.text);
        return;
    }
    if (has(seeds, &seed->address))
        return;
    seed->peer = 0;
    seed->is_self = false;
    seed->route = net_route_new(seeds->context, PEER_SEED, &seed->address);
    seeds->count++;
}

void net_seeds_set(struct net_seeds *seeds, const char *text)
{
    char one[NET_ADDRESS_TEXT_BYTES + 1]; // the extra byte detects an overlong address
    if (strcmp(seeds->text, text) == 0)
        return;
    snprintf(seeds->text, sizeof seeds->text, "%s", text);
    while (seeds->count > 0) {
        struct net_route *route = seeds->seeds[--seeds->count].route;
        list_remove(&route->in_unflushed);
        net_route_close(route);
    }
    while (*text != '\0' && seeds->count < NET_SEEDS_MAX) {
        size_t length = strcspn(text, ",");
        snprintf(one, sizeof one, "%.*s", (int)length, text);
        add(seeds, one);
        text += text[length] == ',' ? length + 1 : length;
    }
}

void net_seeds_answered(struct net_seeds *seeds, uint64_t peer, const struct net_address *address)
{
    for (unsigned i = 0; i < seeds->count; i++)
        if (net_address_equal(&seeds->seeds[i].address, address)) {
            seeds->seeds[i].peer = peer;
            seeds->seeds[i].is_self = peer == PEER_SEED;
        }
}
