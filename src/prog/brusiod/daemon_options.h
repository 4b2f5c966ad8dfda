// What brusiod was told: by its command line, its environment and its file of settings.
#ifndef BRUSIO_PROG_BRUSIOD_DAEMON_OPTIONS_H
#define BRUSIO_PROG_BRUSIOD_DAEMON_OPTIONS_H

#include "adapter/net/net_address.h"
#include "base/log.h"
#include "base/settings.h"
#include "front/entry/trusted_proxies.h"
#include "front/resp/server.h"
#include "guest_service/guest_options.h"
#include "model/keyspace.h"
#include "model/zone.h"
#include "port/net.h"
#include "port/store.h"

#include <limits.h>

#define SECRET_BYTES_MAX 1024
#define DAEMON_KEYSPACES_MAX 256

struct daemon_options {
    const char *data_directory;
    const char *http_listen;
    const char *https_certificate; // NULL: HTTP
    const char *https_key;
    struct trusted_proxies proxies;
    const char *redis_listen;                  // NULL: no Redis clients
    char redis_addresses[NET_SEEDS_BYTES_MAX]; // the text of redis_listen, separated by commas
    const char *redis_cluster_listen; // the same of those that find each key's node themselves
    bool redis_tls;
    unsigned redis_clients_max; // 0 for the default
    struct resp_settings redis;
    char redis_password[SECRET_BYTES_MAX + 1];
    char redis_snapshot_file[PATH_MAX]; // the text of redis.snapshot_file
    const char *redis_snapshot_format;  // see rdb_target_parse; NULL for the default
    unsigned io_threads;
    const char *peer_listen;
    bool roams;    // a roaming peer, no member
    bool is_guest; // a roaming peer that has an invitation's credentials instead of the cluster key
    const char *guest_listen; // NULL: no guest port
    char guest_listen_default[NET_ADDRESS_TEXT_BYTES];
    const char *guest_advertised; // NULL: derived from the address that the port gets
    const char *keyspaces[DAEMON_KEYSPACES_MAX]; // that it keeps; none: all
    unsigned keyspace_count;
    uint64_t gossip_bytes_per_s; // 0: no bound
    uint16_t beacon_port;        // of UDP; 0: no beacons
    const char *beacon_address;  // to broadcast to; NULL: the usual one
    const char *http_advertised;
    char http_reached[NET_ADDRESS_TEXT_BYTES]; // the same if it was not given
    const char *peer_advertised;
    const char *redis_advertised;                       // of the clients of redis_cluster_listen
    char redis_reached[NET_ADDRESS_TEXT_BYTES];         // the same if it was not given
    const char *sentinel_advertised;                    // of redis_listen, for Sentinel clients
    char sentinel_reached[NET_ADDRESS_TEXT_BYTES];      // the default of sentinel_advertised
    const char *sentinel_listen;                        // NULL: no Sentinel port
    char sentinel_port_reached[NET_ADDRESS_TEXT_BYTES]; // where clients reach that port
    bool sentinel_public;
    bool reports_replica;
    const char *sentinel_name; // NULL: the default
    // peer_advertised, but empty for a roaming peer that listens on every address: what that is
    // elsewhere others see from its beacons, if it sends any.
    const char *peer_named;
    const char *token_file;
    char token[SECRET_BYTES_MAX + 1];
    char key[SECRET_BYTES_MAX + 1]; // the cluster key
    bool plain_peers;               // encrypt nothing that goes between nodes
    bool init;
    char join[NET_SEEDS_BYTES_MAX]; // all addresses to join through, separated by commas
    bool rebuild;
    bool force;
    char zone[ZONE_BYTES_MAX + 1]; // empty without --zone
    enum strategy strategy;
    uint8_t replication_factor;
    uint8_t min_in_sync;        // 0 if not given
    enum durability durability; // of the store
    bool uses_quorum;
    bool trust_store;
    int permanent_exit_status;
    uint64_t repair_delay_ms;
    uint32_t lease_ms; // of a new cluster; 0: the usual length
    uint64_t sync_bytes_per_s;
    uint64_t store_bytes_max; // 0: the store's default
    uint64_t account_bytes;   // see base/memory_account.h
    size_t memory_bytes;
    size_t cache_bytes; // the part of `memory_bytes` for the cache of collections
    size_t pool_bytes;  // the part of `cache_bytes` that is set aside for freed blocks
    enum log_level log_level;
    enum log_format log_format;
    struct guest_options guest; // derived from the fields above
    struct settings settings;   // what all this was read from
};

static inline bool daemon_options_serve_redis(const struct daemon_options *options)
{
    return options->redis_listen != NULL || options->redis_cluster_listen != NULL ||
           options->redis.socket_path != NULL;
}

enum options_outcome { OPTIONS_RUN, OPTIONS_DONE, OPTIONS_BAD };

// Reads the settings (settings.h) and the files that they name; says what is wrong on standard
// error. Text borrows from `arguments`, and from `out`, which is to be released in any case.
enum options_outcome daemon_options_read(int count, char **arguments, struct daemon_options *out);
// The same sources once more, while `running` counts. False when something is wrong.
bool daemon_options_read_again(const struct daemon_options *running, struct daemon_options *out);
// Logs which settings differ that only count at a start.
void daemon_options_tell_waiting(const struct daemon_options *running,
                                 const struct daemon_options *fresh);
void daemon_options_release(struct daemon_options *options);

#endif
