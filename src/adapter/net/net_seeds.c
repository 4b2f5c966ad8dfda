#include "adapter/net/net_seeds.h"

#include "base/check.h"

#include <stdio.h>
#include <stdlib.h>

enum { RESOLVE_INTERVAL_MS = 500 };

// --- endpoints

static struct net_endpoint *endpoint_after(const struct net_seed *seed,
                                           const struct net_endpoint *previous)
{
    struct list *next = previous != NULL ? previous->in_seed.next : seed->endpoints.next;
    return next != &seed->endpoints ? LIST_ITEM(next, struct net_endpoint, in_seed) : NULL;
}

static struct net_endpoint *find_endpoint(const struct list *endpoints,
                                          const struct net_address *address)
{
    for (struct list *at = endpoints->next; at != endpoints; at = at->next) {
        struct net_endpoint *endpoint = LIST_ITEM(at, struct net_endpoint, in_seed);
        if (net_address_equal(&endpoint->address, address))
            return endpoint;
    }
    return NULL;
}

static void add_endpoint(struct net_seed *seed, const struct net_address *address)
{
    struct net_endpoint *endpoint = memory_zeroed(1, sizeof *endpoint);
    endpoint->address = *address;
    endpoint->route = net_route_new(seed->seeds->context, PEER_SEED, address);
    list_init(&endpoint->in_seed);
    list_append(&seed->endpoints, &endpoint->in_seed);
}

static void close_endpoints(struct list *endpoints)
{
    struct list *node;
    while ((node = list_take_first(endpoints)) != NULL) {
        struct net_endpoint *endpoint = LIST_ITEM(node, struct net_endpoint, in_seed);
        list_remove(&endpoint->route->in_unflushed);
        net_route_close(endpoint->route);
        free(endpoint);
    }
}

// Returns true if `endpoint` has no connection for `lane` (a priority class), but another endpoint
// that leads to the same node has one. A node accepts only one connection per peer and lane, so
// connections to both its IPv4 and its IPv6 address would keep replacing each other.
static bool is_redundant(const struct net_seeds *seeds, const struct net_endpoint *endpoint,
                         enum net_lane lane)
{
    if (endpoint->peer == 0 || net_route_is_ready(endpoint->route, lane))
        return false;
    for (unsigned i = 0; i < seeds->count; i++) {
        const struct net_endpoint *other = NULL;
        while ((other = endpoint_after(&seeds->seeds[i], other)) != NULL)
            if (other->peer == endpoint->peer && net_route_is_ready(other->route, lane))
                return true;
    }
    return false;
}

const struct net_endpoint *net_seed_next_recipient(const struct net_seed *seed,
                                                   const struct net_endpoint *previous,
                                                   enum net_lane lane)
{
    const struct net_endpoint *next = endpoint_after(seed, previous);
    while (next != NULL && (next->is_self || is_redundant(seed->seeds, next, lane)))
        next = endpoint_after(seed, next);
    return next;
}

// --- surveys: reports of which nodes answer at the addresses of a host name

// Counts how many of a host name's IP addresses in one family (IPv4 or IPv6) have answered or
// failed.
struct family {
    unsigned count;
    unsigned answered;
    unsigned failed; // endpoints that have never answered and have had a failed connection attempt
};

// Returns true if every node behind the host name has answered in `family` (IPv4 or IPv6). A name
// such as `localhost` often has both kinds of address for each node, but the nodes listen on only
// one kind. Answers from all addresses in `family` are therefore enough, on two conditions: `other`
// must not have more addresses, and each of its addresses must have answered or failed.
static bool covers_all_nodes(const struct family *family, const struct family *other)
{
    return family->answered == family->count && family->count >= other->count &&
           other->answered + other->failed == other->count;
}

static bool has_failed(const struct net_endpoint *endpoint)
{
    for (int lane = 0; lane < NET_LANE_COUNT; lane++)
        if (endpoint->route->links[lane]->failures > 0)
            return true;
    return false;
}

// Tells the `surveyed` callback which nodes have answered at the IP addresses of `seed`, a --join
// host name. The callback may replace the seeds, so `seed` must not be used afterwards.
static void report_survey(const struct net_seed *seed)
{
    char name[NET_ADDRESS_TEXT_BYTES];
    uint64_t peers[NET_SEED_ADDRESSES_MAX];
    struct net_survey survey = {.name = name, .peers = peers, .is_loopback = true};
    struct family ipv4 = {0};
    struct family ipv6 = {0};
    const struct net_endpoint *endpoint = NULL;
    while ((endpoint = endpoint_after(seed, endpoint)) != NULL) {
        struct family *family = strchr(endpoint->address.host, ':') != NULL ? &ipv6 : &ipv4;
        family->count++;
        survey.has_self |= endpoint->is_self;
        survey.is_loopback &= strncmp(endpoint->address.host, "127.", strlen("127.")) == 0 ||
                              strcmp(endpoint->address.host, "::1") == 0;
        if (endpoint->peer != 0)
            peers[survey.peer_count++] = endpoint->peer;
        if (endpoint->peer != 0 || endpoint->is_self)
            family->answered++;
        else if (has_failed(endpoint))
            family->failed++;
    }
    survey.is_complete =
        seed->is_resolved && (covers_all_nodes(&ipv4, &ipv6) || covers_all_nodes(&ipv6, &ipv4));
    net_address_write(&seed->address, name);
    seed->seeds->surveyed(seed->seeds->context->receive_context, &survey);
}

void net_seeds_answered(struct net_seeds *seeds, uint64_t peer, const struct net_address *address)
{
    for (unsigned i = 0; i < seeds->count; i++) {
        struct net_endpoint *endpoint = find_endpoint(&seeds->seeds[i].endpoints, address);
        if (endpoint == NULL)
            continue;
        endpoint->peer = peer;
        endpoint->is_self = peer == PEER_SEED;
        if (seeds->seeds[i].is_surveyed)
            report_survey(&seeds->seeds[i]);
    }
}

// --- resolving names

// Makes the endpoints of a seed (a --join address) match the resolved IP addresses in `found`. An
// address that is still listed keeps its endpoint, including the connection and the ID of the node
// that answered there. Returns false if some address got no endpoint.
static bool update_endpoints(struct net_seed *seed, const struct addrinfo *found)
{
    struct list previous;
    unsigned count = 0;
    list_init(&previous);
    list_move_all(&previous, &seed->endpoints);
    for (; found != NULL; found = found->ai_next) {
        struct net_address address = {.port = seed->address.port};
        if (getnameinfo(found->ai_addr, found->ai_addrlen, address.host, sizeof address.host, NULL,
                        0, NI_NUMERICHOST) != 0)
            break;
        if (find_endpoint(&seed->endpoints, &address) != NULL)
            continue;
        if (count++ == NET_SEED_ADDRESSES_MAX) {
            net_context_log(seed->seeds->context, LOG_WARNING,
                            "the join address %s has too many IP addresses: the limit is %d",
                            seed->address.host, NET_SEED_ADDRESSES_MAX);
            break;
        }
        struct net_endpoint *kept = find_endpoint(&previous, &address);
        if (kept != NULL) {
            list_remove(&kept->in_seed);
            list_append(&seed->endpoints, &kept->in_seed);
        } else {
            add_endpoint(seed, &address);
        }
    }
    close_endpoints(&previous);
    return found == NULL;
}

static void on_resolved(void *owner, int status, const struct addrinfo *found)
{
    struct net_seed *seed = owner;
    struct net_context *context = seed->seeds->context;
    seed->is_resolving = false;
    seed->resolve_at_ms = uv_now(context->loop) + RESOLVE_INTERVAL_MS;
    // After a failed lookup, messages still go to the previously resolved addresses.
    seed->is_resolved = status == 0 && update_endpoints(seed, found);
    if (status != 0)
        net_context_log(context, LOG_INFO, "cannot resolve the join address %s: %s",
                        seed->address.host, gai_strerror(status));
    report_survey(seed);
}

void net_seeds_refresh(struct net_seeds *seeds)
{
    struct net_context *context = seeds->context;
    for (unsigned i = 0; i < seeds->count; i++) {
        struct net_seed *seed = &seeds->seeds[i];
        if (seed->is_surveyed && !seed->is_resolving &&
            uv_now(context->loop) >= seed->resolve_at_ms)
            seed->is_resolving = net_names_find(&context->names, seed->address.host, &seed->lookup,
                                                on_resolved, seed) == ERR_OK;
    }
}

// --- the list of seed addresses

void net_seeds_init(struct net_seeds *seeds, struct net_context *context, net_surveyed *surveyed)
{
    *seeds = (struct net_seeds){.context = context, .surveyed = surveyed};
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
    struct net_address address;
    struct sockaddr_storage literal;
    struct errmsg why;
    enum err error = net_address_check(text, &address, &why);
    if (error == ERR_OK && address.port == 0)
        error = errmsg_set(&why, ERR_INVALID, "'%s': cannot connect to port 0", text);
    if (error != ERR_OK) {
        net_context_log(seeds->context, LOG_WARNING, "ignoring a join address: %s", why.text);
        return;
    }
    if (has(seeds, &address))
        return;
    struct net_seed *seed = &seeds->seeds[seeds->count++];
    *seed = (struct net_seed){.seeds = seeds, .address = address};
    seed->is_surveyed = seeds->surveyed != NULL && !net_address_is_literal(&address, &literal);
    list_init(&seed->endpoints);
    net_lookup_init(&seed->lookup);
    if (!seed->is_surveyed)
        add_endpoint(seed, &address);
}

void net_seeds_set(struct net_seeds *seeds, const char *text)
{
    char one[NET_ADDRESS_TEXT_BYTES + 1]; // the extra byte detects an overlong address
    if (strcmp(seeds->text, text) == 0)
        return;
    snprintf(seeds->text, sizeof seeds->text, "%s", text);
    while (seeds->count > 0) {
        struct net_seed *seed = &seeds->seeds[--seeds->count];
        net_lookup_cancel(&seed->lookup);
        close_endpoints(&seed->endpoints);
    }
    while (*text != '\0' && seeds->count < NET_SEEDS_MAX) {
        size_t length = strcspn(text, ",");
        snprintf(one, sizeof one, "%.*s", (int)length, text);
        add(seeds, one);
        text += text[length] == ',' ? length + 1 : length;
    }
}
