#include "front/resp/connection/client_limit.h"

#include "base/log.h"
#include "front/entry/listener.h"
#include "front/resp/connection/resp.h"

#include <inttypes.h>

enum {
    // File descriptors that are reserved for the stores, connections to other nodes and HTTP
    // clients.
    OTHER_DESCRIPTORS = 1792,
    SENTINEL_RESERVE = 256,
    CLIENTS_LEAST = 32,
    CLIENTS_FEW = 1000,
    CONNECTION_BYTES_LEAST = 8 << 20, // connections may always use this much memory
    LOG_INTERVAL_US = 10 * 1000 * 1000
};

static unsigned reserved_descriptors(const struct resp *resp)
{
    return OTHER_DESCRIPTORS + (resp->ports[PORT_SENTINEL].is_open ? SENTINEL_RESERVE : 0u);
}

unsigned client_limit_ceiling(const struct resp *resp)
{
    if (resp->net.is_in_memory)
        return RESP_CLIENTS_MAX;
    return listener_clients_max(CLIENTS_LEAST, RESP_CLIENTS_MAX, reserved_descriptors(resp));
}

void client_limit_init(struct resp *resp, unsigned wanted)
{
    unsigned limit = wanted != 0 ? wanted : RESP_CLIENTS_DEFAULT;
    unsigned ceiling = client_limit_ceiling(resp);
    bool has_port = resp->ports[PORT_STANDALONE].is_open || resp->ports[PORT_CLUSTER].is_open;
    resp->clients_max = limit < ceiling ? limit : ceiling;
    if (has_port && ceiling < (wanted != 0 ? wanted : CLIENTS_FEW))
        log_line(LOG_WARNING,
                 "the limit on open files allows only %u Redis clients; raise it to %u "
                 "with LimitNOFILE, ulimit -n or the container's --ulimit nofile",
                 ceiling, limit + reserved_descriptors(resp));
}

// The last quarter of the account stays free for requests. A burst of requests alone refuses no
// connection, because it drains by itself.
static bool is_memory_short(const struct resp *resp)
{
    const struct memory_account *account = resp->memory;
    size_t used = account->used[USE_CONNECTIONS];
    return used > CONNECTION_BYTES_LEAST && used > account->bytes / 2 &&
           memory_account_used(host_measure_memory(resp->host)) > account->bytes / 4 * 3;
}

// Returns why the server is full, with the remedy, or NULL.
static const char *find_shortage(const struct resp *resp, bool lacks_descriptor)
{
    bool is_at_limit = resp->client_count >= resp->clients_max;
    if (lacks_descriptor || (is_at_limit && resp->clients_max >= client_limit_ceiling(resp) &&
                             resp->clients_max < RESP_CLIENTS_MAX))
        return "the limit on open files is reached; raise it with LimitNOFILE, ulimit -n or the "
               "container's --ulimit nofile";
    if (is_at_limit)
        return "the limit on clients is reached; raise it with --redis-max-clients or "
               "CONFIG SET maxclients";
    return is_memory_short(resp)
               ? "the connections fill --request-memory; give the node more memory"
               : NULL;
}

bool client_limit_admits(struct resp *resp, bool is_for_sentinel, bool lacks_descriptor)
{
    const char *shortage = find_shortage(resp, lacks_descriptor);
    if (shortage == NULL) {
        resp->full_at_count = resp->client_count + 1;
        return true;
    }
    if (is_for_sentinel && !lacks_descriptor &&
        resp->client_count < resp->full_at_count + SENTINEL_RESERVE)
        return true;
    resp->refused_count++;
    if (resp->run_us >= resp->refusal_log_us) {
        resp->refusal_log_us = resp->run_us + LOG_INTERVAL_US;
        log_line(LOG_WARNING, "refusing Redis connections with %u open (%" PRIu64 " so far): %s",
                 resp->client_count, resp->refused_count, shortage);
    }
    return false;
}
