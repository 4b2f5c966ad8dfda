#include "prog/brusiod/redis_options.h"

#include "prog/brusiod/daemon_addresses.h"

bool redis_options_agree(const struct resp_settings *settings, bool is_alone)
{
    if (settings->save_points.count > 0 && settings->snapshot_file == NULL)
        return option_refuse("missing option", "--redis-save requires --redis-snapshot-file");
    if (settings->snapshot_file != NULL && !is_alone)
        return option_refuse("conflicting options",
                             "--redis-snapshot-file is for a single node; copy a cluster with "
                             "`brusio backup` or `brusio export`");
    if (settings->needs_no_password && settings->password != NULL)
        return option_refuse("conflicting options",
                             "--redis-no-password would make the Redis password useless; remove "
                             "one of them");
    return true;
}

struct resp_server_config redis_options_configure(const struct daemon_options *options)
{
    return (struct resp_server_config){
        .listen_address = options->redis_listen,
        .cluster_address = options->redis_cluster_listen,
        .advertised_address = options->sentinel_advertised,
        .sentinel_address = options->sentinel_listen,
        .sentinel_advertised_address =
            options->sentinel_listen != NULL ? options->sentinel_port_reached : NULL,
        .is_sentinel_public = options->sentinel_public,
        .reports_replica = options->reports_replica,
        .sentinel_name = options->sentinel_name,
        .clients_max = options->redis_clients_max,
        .settings = options->redis,
        .token = options->token};
}
