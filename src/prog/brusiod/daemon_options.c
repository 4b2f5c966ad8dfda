#include "prog/brusiod/daemon_options.h"

#include "adapter/net/beacon.h"
#include "adapter/os/memory_limit.h"
#include "adapter/tls/certificate.h"
#include "base/address.h"
#include "base/check.h"
#include "base/manual.h"
#include "base/memory_account.h"
#include "base/option_spec.h"
#include "base/secret_file.h"
#include "base/text.h"
#include "front/entry/io_threads.h"
#include "front/resp/connection/client_limit.h"
#include "front/resp/stats/slowlog.h"
#include "front/resp/topology/sentinel.h"
#include "prog/brusiod/daemon_addresses.h"
#include "prog/brusiod/redis_options.h"
#include "model/cluster_map.h"
#include "model/database.h"

#include <errno.h>
#include <stdio.h>

#define MEMORY_BYTES_MIN (UINT64_C(16) << 20)
// Larger memtables take longer to replay after a restart, which the operator should choose.
#define MEMORY_BYTES_DEFAULT_MAX (UINT64_C(4) << 30)

enum {
    REPAIR_DELAY_S_DEFAULT = 60,
    MEMORY_DEFAULT_SHARE = 4, // the rest is for requests and the kernel's page cache
    MEMORY_CACHE_SHARE = 4,
    MEMORY_POOL_SHARE = 16, // of the cache
    MEMORY_POOL_BYTES_MAX = 16 << 20,
    MEMORY_KERNEL_SHARE = 8, // for sockets and the page cache
    MEMORY_PROGRAM_BYTES = 16 << 20,
    REPAIR_DELAY_S_MAX = 86400,
    SYNC_MIB_PER_S_DEFAULT = 64,
    SYNC_MIB_PER_S_MAX = 65536,
    GOSSIP_KIB_PER_S_MAX = 65536 * 1024
};

enum {
    OPTION_DATA,
    OPTION_HTTP,
    OPTION_REDIS,
    OPTION_REDIS_SOCKET,
    OPTION_REDIS_SOCKET_MODE,
    OPTION_REDIS_CLUSTER,
    OPTION_SENTINEL,
    OPTION_SENTINEL_PUBLIC,
    OPTION_REPORT_REPLICA,
    OPTION_SENTINEL_NAME,
    OPTION_LISTEN,
    OPTION_TOKEN_FILE,
    OPTION_KEY_FILE,
    OPTION_HTTPS_CERTIFICATE,
    OPTION_HTTPS_KEY,
    OPTION_REDIS_TLS,
    OPTION_REDIS_MAX_CLIENTS,
    OPTION_REDIS_PASSWORD_FILE,
    OPTION_REDIS_NO_PASSWORD,
    OPTION_REDIS_PROTECTED_MODE,
    OPTION_REDIS_DISABLED_COMMANDS,
    OPTION_REDIS_IDLE_TIMEOUT,
    OPTION_REDIS_SLOWLOG_THRESHOLD,
    OPTION_REDIS_SLOWLOG_LENGTH,
    OPTION_REDIS_DATABASES,
    OPTION_REDIS_SNAPSHOT_FILE,
    OPTION_REDIS_SAVE,
    OPTION_REDIS_MAXMEMORY,
    OPTION_REDIS_MAXMEMORY_POLICY,
    OPTION_REDIS_KEYSPACE_EVENTS,
    OPTION_REDIS_OUTAGE,
    OPTION_POPS,
    OPTION_IO_THREADS,
    OPTION_TRUSTED_PROXY,
    OPTION_INIT,
    OPTION_JOIN,
    OPTION_ZONE,
    OPTION_TRUST_STORE,
    OPTION_REBUILD,
    OPTION_FORCE,
    OPTION_PEER,
    OPTION_KEYSPACE,
    OPTION_BEACON,
    OPTION_BEACON_ADDRESS,
    OPTION_GOSSIP_RATE,
    OPTION_GUEST,
    OPTION_GUEST_LISTEN,
    OPTION_ADVERTISE_GUEST,
    OPTION_ADVERTISE_HTTP,
    OPTION_ADVERTISE_PEER,
    OPTION_ADVERTISE_REDIS,
    OPTION_ADVERTISE_SENTINEL,
    OPTION_PLAIN_PEERS,
    OPTION_STRATEGY,
    OPTION_FACTOR,
    OPTION_MIN_IN_SYNC,
    OPTION_DURABILITY,
    OPTION_SYNC_RATE,
    OPTION_REPAIR_DELAY,
    OPTION_PERMANENT_EXIT_STATUS,
    OPTION_LEASE,
    OPTION_STORE_BYTES,
    OPTION_MEMORY,
    OPTION_REQUEST_MEMORY,
    OPTION_LOG_LEVEL,
    OPTION_LOG_FORMAT,
    // The others stand on the command line only.
    OPTION_CONFIG,
    OPTION_CHECK_CONFIG,
    OPTION_HELP,
    OPTION_MANUAL,
    OPTION_VERSION,
    OPTION_COUNT
};

// The choices are in the order of their enums.
static const struct option_spec specs[OPTION_COUNT] = {
    [OPTION_DATA] = SPEC_TEXT("data", "DIR", "directory for the node's data and consensus state"),
    [OPTION_HTTP] = SPEC_TEXT("http", "HOST:PORT",
                              "listen address for HTTP clients; :PORT listens on all\n"
                              "interfaces"),
    [OPTION_REDIS] = SPEC_TEXT("redis", "HOST:PORT[,...]",
                               "listen addresses for Redis clients, which use a token\n"
                               "as their password (default: disabled)"),
    [OPTION_REDIS_SOCKET] = SPEC_TEXT("redis-socket", "PATH",
                                      "Unix domain socket for Redis clients, with or without\n"
                                      "--redis (default: disabled)"),
    [OPTION_REDIS_SOCKET_MODE] = SPEC_TEXT("redis-socket-mode", "OCTAL",
                                           "permissions of that socket, such as 770 (default:\n"
                                           "those that the umask leaves)"),
    [OPTION_REDIS_CLUSTER] = SPEC_TEXT("redis-cluster", "HOST:PORT",
                                       "listen address for Redis Cluster clients, which route\n"
                                       "each key to its node (default: disabled)"),
    [OPTION_SENTINEL] = SPEC_TEXT("sentinel", "HOST:PORT",
                                  "listen address of a Redis Sentinel that leads clients\n"
                                  "to --redis (default: disabled)"),
    [OPTION_SENTINEL_PUBLIC] =
        SPEC_FLAG("sentinel-public", "let clients use --sentinel without a password"),
    [OPTION_REPORT_REPLICA] =
        SPEC_FLAG("report-replica", "appear as a Redis replica on --redis while another\n"
                                    "node is Sentinel's master"),
    [OPTION_SENTINEL_NAME] = SPEC_TEXT("sentinel-name", "NAME",
                                       "master name for Sentinel clients of --redis; use the\n"
                                       "same on all nodes (default: " SENTINEL_NAME_DEFAULT ")"),
    [OPTION_LISTEN] =
        SPEC_TEXT("listen", "HOST:PORT", "listen address for connections from other nodes"),
    [OPTION_TOKEN_FILE] =
        SPEC_TEXT("token-file", "FILE", "file whose first line is the root token for clients"),
    [OPTION_KEY_FILE] = SPEC_TEXT("key-file", "FILE",
                                  "file whose first line is the cluster key, which\n"
                                  "authenticates nodes (at least 16 bytes)"),
    [OPTION_HTTPS_CERTIFICATE] = SPEC_TEXT("https-certificate", "FILE",
                                           "serve HTTPS on --http with this PEM certificate chain"),
    [OPTION_HTTPS_KEY] = SPEC_TEXT("https-key", "FILE", "PEM private key for --https-certificate"),
    [OPTION_REDIS_TLS] = SPEC_FLAG("redis-tls", "require TLS on all Redis ports, using the\n"
                                                "HTTPS certificate"),
    [OPTION_REDIS_MAX_CLIENTS] = SPEC_NUMBER("redis-max-clients", "N", 1, RESP_CLIENTS_MAX,
                                             "limit on Redis connections (default 10000)"),
    [OPTION_REDIS_PASSWORD_FILE] = SPEC_TEXT("redis-password-file", "FILE",
                                             "file with a further password for the Redis ports.\n"
                                             "It has the root token's rights, but not over HTTP"),
    [OPTION_REDIS_NO_PASSWORD] =
        SPEC_FLAG("redis-no-password", "let Redis clients run data commands and scripts\n"
                                       "without a password; use only on a trusted network"),
    [OPTION_REDIS_PROTECTED_MODE] =
        SPEC_FLAG("redis-protected-mode", "limit --redis-no-password to clients on a loopback\n"
                                          "address or on --redis-socket"),
    [OPTION_REDIS_DISABLED_COMMANDS] =
        SPEC_TEXT("redis-disabled-commands", "NAMES",
                  "make these Redis commands unknown, also to scripts,\n"
                  "such as FLUSHALL,KEYS; use the same on all nodes"),
    [OPTION_REDIS_IDLE_TIMEOUT] =
        SPEC_SECONDS("redis-idle-timeout-s", 0, INT32_MAX,
                     "disconnect a Redis client that is idle for this long,\n"
                     "unless it is blocked or subscribed (default 0: never)"),
    [OPTION_REDIS_SLOWLOG_THRESHOLD] =
        SPEC_TEXT("redis-slowlog-log-slower-than", "N",
                  "the slow log's threshold in microseconds, or -1 to\n"
                  "disable it (default 10000)"),
    [OPTION_REDIS_SLOWLOG_LENGTH] = SPEC_NUMBER("redis-slowlog-max-len", "N", 0, SLOWLOG_LENGTH_MAX,
                                                "entries that the slow log keeps (default 128)"),
    [OPTION_REDIS_DATABASES] = SPEC_NUMBER("redis-databases", "N", 1, DATABASES_BUILT_IN,
                                           "let Redis clients select only databases 0 to N - 1"),
    [OPTION_REDIS_SNAPSHOT_FILE] =
        SPEC_TEXT("redis-snapshot-file", "PATH",
                  "on a single node: the RDB file, such as dump.rdb, that\n"
                  "SAVE, BGSAVE and a clean shutdown write"),
    [OPTION_REDIS_SAVE] = SPEC_TEXT("redis-save", "POINTS",
                                    "also write it at these pairs of seconds and changes,\n"
                                    "such as \"3600 1 300 100\". With `off` or no pair, a\n"
                                    "shutdown does not write it either"),
    [OPTION_REDIS_MAXMEMORY] = SPEC_BYTES("redis-maxmemory", 0, SIZE_LIMIT_BYTES_MAX,
                                          "the default size limit of each of the Redis databases\n"
                                          "0 to 15; 0 for none"),
    [OPTION_REDIS_MAXMEMORY_POLICY] =
        SPEC_CHOICE("redis-maxmemory-policy",
                    "noeviction|allkeys-lru|volatile-lru|allkeys-lfu|volatile-lfu|"
                    "allkeys-random|volatile-random|volatile-ttl",
                    "their default eviction policy"),
    [OPTION_REDIS_KEYSPACE_EVENTS] = SPEC_TEXT("redis-keyspace-events", "LETTERS",
                                               "the initial value of notify-keyspace-events"),
    [OPTION_REDIS_OUTAGE] = SPEC_CHOICE("redis-outage", "error|close",
                                        "what a Redis command gets in a lasting outage: an error\n"
                                        "such as CLUSTERDOWN (default), or a closed connection,\n"
                                        "which job queue workers survive"),
    [OPTION_POPS] = SPEC_CHOICE("pops", "once|redeliver",
                                "redeliver puts back a popped element whose reply is\n"
                                "lost. This is the default of new keyspaces and of the\n"
                                "Redis databases 0 to 15"),
    [OPTION_IO_THREADS] = SPEC_NUMBER("io-threads", "N", 0, IO_THREADS_MAX,
                                      "extra threads for the sockets and TLS of Redis\n"
                                      "clients; each needs a spare core (default 0)"),
    [OPTION_TRUSTED_PROXY] = SPEC_TEXT("trusted-proxy", "IP[/BITS]",
                                       "address or CIDR range of a reverse proxy whose\n"
                                       "X-Forwarded-For, -Host, -Proto and -Prefix headers\n"
                                       "are accepted; may be repeated (default: none)"),
    [OPTION_INIT] = SPEC_FLAG("init", "bootstrap a new cluster in an empty data directory.\n"
                                      "With --join, bootstrap only if no listed node is in a\n"
                                      "cluster; that combination is safe to leave set on\n"
                                      "every node"),
    [OPTION_JOIN] = SPEC_TEXT("join", "HOST:PORT[,...]",
                              "addresses of other nodes, used to join their cluster\n"
                              "and to find them after a restart. Up to 15, which may\n"
                              "include this node's own; may be repeated"),
    [OPTION_ZONE] = SPEC_TEXT("zone", "NAME",
                              "the rack or availability zone of this node. The\n"
                              "replicas of each key and the voters are spread across\n"
                              "zones (default: none)"),
    [OPTION_TRUST_STORE] =
        SPEC_FLAG("trust-store", "after a power loss, or on an older copy of the data\n"
                                 "directory, use this node's data even though it may be\n"
                                 "missing acknowledged writes. Use only if every\n"
                                 "replica that might have them is permanently lost"),
    [OPTION_REBUILD] = SPEC_FLAG("rebuild", "with --join: move the node's damaged stores aside,\n"
                                            "rejoin as a new node and copy the data from other\n"
                                            "replicas. Requires a quorum of the other voters. The\n"
                                            "old node id is removed"),
    [OPTION_FORCE] = SPEC_FLAG("force", "rebuild a damaged store even if the last in-sync\n"
                                        "copy of some keys may be outdated or, with\n"
                                        "--rebuild, is left behind"),
    [OPTION_PEER] = SPEC_FLAG("peer", "run as a non-member (roaming) peer, which stores only\n"
                                      "optimistic keyspaces and works offline. --join may\n"
                                      "list members or other peers. It needs no inbound\n"
                                      "connections"),
    [OPTION_KEYSPACE] = SPEC_TEXT("keyspace", "NAME",
                                  "with --peer: replicate only this keyspace or channel\n"
                                  "(family/channel); may be repeated (default: all\n"
                                  "keyspaces and subscribed channels)"),
    [OPTION_BEACON] = SPEC_NUMBER("beacon", "[PORT]", 1, UINT16_MAX,
                                  "discover peers on the local network by UDP broadcasts\n"
                                  "on this port (default 5099) every 5 seconds, so that\n"
                                  "--join is not needed. Captured broadcasts allow\n"
                                  "offline guessing of the cluster key: use a random key"),
    [OPTION_BEACON_ADDRESS] = SPEC_TEXT("beacon-address", "IP",
                                        "broadcast address for beacons (default: every network\n"
                                        "that the machine is on)"),
    [OPTION_GOSSIP_RATE] = SPEC_NUMBER("gossip-rate", "N", 1, GOSSIP_KIB_PER_S_MAX,
                                       "limit for sending optimistic keyspace data, in KiB\n"
                                       "per second (default: unlimited)"),
    [OPTION_GUEST] = SPEC_FLAG("guest", "run as a guest peer, in a data directory that\n"
                                        "`brusio join` has set up. A guest needs neither\n"
                                        "--listen nor --key-file"),
    [OPTION_GUEST_LISTEN] = SPEC_TEXT("guest-listen", "HOST:PORT",
                                      "listen address for guest peers, or `off`. Port 0 picks\n"
                                      "a free port (default: the host of --listen, and the HTTP\n"
                                      "port plus 200). Both are kept across restarts. A member\n"
                                      "opens it once the cluster has a person or an invitation"),
    [OPTION_ADVERTISE_GUEST] = SPEC_TEXT("advertise-guest", "HOST:PORT",
                                         "address that guests use to reach this member (default:\n"
                                         "--guest-listen, with the advertised HTTP or peer host\n"
                                         "if it listens on all interfaces)"),
    [OPTION_ADVERTISE_HTTP] = SPEC_TEXT("advertise-http", "HOST[:PORT]",
                                        "address that clients use to reach this node (default:\n"
                                        "--http, or the host of --advertise-peer if --http\n"
                                        "listens on all interfaces)"),
    [OPTION_ADVERTISE_PEER] = SPEC_TEXT("advertise-peer", "HOST:PORT",
                                        "address that other nodes use to reach this node\n"
                                        "(default: --listen). Required for a member that\n"
                                        "listens on 0.0.0.0 or [::]"),
    [OPTION_ADVERTISE_REDIS] = SPEC_TEXT("advertise-redis", "HOST:PORT",
                                         "address that clients use to reach --redis-cluster\n"
                                         "(default: its listen address, or the advertised HTTP\n"
                                         "or peer host if it listens on all interfaces)"),
    [OPTION_ADVERTISE_SENTINEL] = SPEC_TEXT("advertise-sentinel", "HOST:PORT",
                                            "address that Sentinel clients use to reach --redis\n"
                                            "(default: its listen address, or an advertised host\n"
                                            "if it listens on all interfaces)"),
    [OPTION_PLAIN_PEERS] =
        SPEC_FLAG("plain-peers", "do not encrypt traffic between this node and its\n"
                                 "peers. Saves CPU; use only on a trusted network"),
    [OPTION_STRATEGY] = SPEC_CHOICE("strategy", "full|consistent",
                                    "with --init: replication strategy of the keyspace\n"
                                    "`default` (default: full)"),
    [OPTION_FACTOR] = SPEC_NUMBER("replication-factor", "R", 1, NODES_MAX,
                                  "with --init: replicas per key if --strategy is\n"
                                  "`consistent`, capped by the cluster size (default 3)"),
    [OPTION_MIN_IN_SYNC] = SPEC_NUMBER("min-in-sync", "N|auto", 1, NODES_MAX,
                                       "copies that a write needs, in the strong keyspaces\n"
                                       "that this node creates. With --init, these include\n"
                                       "`default` (default auto: 2 with full replication on\n"
                                       "three nodes or more, else 1)"),
    [OPTION_DURABILITY] = SPEC_CHOICE("durability", "commit|interval|quorum",
                                      "commit (default): fsync before acknowledging a write;\n"
                                      "interval: fsync once per second;\n"
                                      "quorum: like commit, but wait only for the fsyncs of\n"
                                      "a majority of the replicas"),
    [OPTION_SYNC_RATE] = SPEC_NUMBER("sync-rate", "N", 1, SYNC_MIB_PER_S_MAX,
                                     "limit for copying data while catching up, in MiB per\n"
                                     "second (default 64)"),
    [OPTION_REPAIR_DELAY] = SPEC_SECONDS("repair-delay", 1, REPAIR_DELAY_S_MAX,
                                         "how long a node must be down before its data is\n"
                                         "re-replicated, such as 90s or 5m (default 60s).\n"
                                         "A number without a unit means seconds"),
    [OPTION_PERMANENT_EXIT_STATUS] =
        SPEC_NUMBER("permanent-exit-status", "N", 1, 125,
                    "the exit status after a fault that a restart cannot\n"
                    "fix, such as a damaged store (default 1)"),
    [OPTION_LEASE] = SPEC_MILLISECONDS("lease-ms", LEASE_MS_LEAST, LEASE_MS_MOST,
                                       "with --init: failure-detection timeout, 200ms to\n"
                                       "60s (default 1s). A number without a unit means\n"
                                       "milliseconds. Must exceed twice the longest round\n"
                                       "trip between nodes"),
    [OPTION_STORE_BYTES] = SPEC_NUMBER("store-bytes-max", "N", UINT64_C(1) << 20, UINT64_C(1) << 46,
                                       "size limit of the store (default 64 GiB; the file\n"
                                       "grows as needed)"),
    [OPTION_MEMORY] = SPEC_BYTES("memory", MEMORY_BYTES_MIN, UINT64_C(1) << 40,
                                 "memory for caches and memtables (default: a quarter\n"
                                 "of the RAM or of the cgroup's limit, at most 4GiB)"),
    [OPTION_REQUEST_MEMORY] =
        SPEC_BYTES("request-memory", MEMORY_BYTES_MIN, MEMORY_ACCOUNT_BYTES_MAX,
                   "memory for requests, replies and replication\n"
                   "(default: most of what --memory leaves of the RAM\n"
                   "or of the cgroup's limit, at most 4GiB)"),
    [OPTION_LOG_LEVEL] = SPEC_CHOICE("log-level", "debug|info|warning|error",
                                     "minimum severity to log (default: info)"),
    [OPTION_LOG_FORMAT] =
        SPEC_CHOICE("log-format", "text|logfmt|json", "format of log lines (default: text)"),
    [OPTION_CONFIG] = SPEC_TEXT("config", "FILE",
                                "read settings from FILE, which has lines such as\n"
                                "`http = :5000` named after these options"),
    [OPTION_CHECK_CONFIG] =
        SPEC_FLAG("check-config", "check the settings and the token, key and certificate\n"
                                  "files, print each effective setting and its source in\n"
                                  "the format of --config, and exit"),
    [OPTION_HELP] = SPEC_FLAG("help", "show this help"),
    [OPTION_MANUAL] = SPEC_FLAG("manual", "print this help as a manual page, for `man -l -`"),
    [OPTION_VERSION] = SPEC_FLAG("version", "show the version"),
};

static const struct settings_table table = {
    .specs = specs,
    .count = OPTION_COUNT,
    .shared_count = OPTION_CONFIG,
    .config = OPTION_CONFIG,
    .alone = OPTION_HELP,
    .lists = UINT64_C(1) << OPTION_JOIN | UINT64_C(1) << OPTION_REDIS_DISABLED_COMMANDS |
             UINT64_C(1) << OPTION_TRUSTED_PROXY | UINT64_C(1) << OPTION_KEYSPACE,
    .program = "brusiod",
    .prefix = "BRUSIOD_"};

static const char usage[] =
    "brusiod --data DIR --http HOST:PORT --listen HOST:PORT\n"
    "               --token-file FILE --key-file FILE\n"
    "               [--init] [--join ADDRESSES [--rebuild]] [--peer] [--beacon] [options]\n"
    "       brusiod --guest --data DIR --http HOST:PORT --token-file FILE [options]\n";

static const char purpose[] =
    "Runs one node of a brusio cluster. Write IPv6 addresses in brackets: [::1]:5100.\n";

static const char notes[] =
    "Every setting can also be an environment variable, such as BRUSIOD_HTTP=:5000. Flags\n"
    "override environment variables, which override the file.\n"
    "\n"
    "SIGTERM or SIGINT stops the node after a handover. A second signal stops it immediately.\n"
    "SIGHUP reloads the settings. The token, TLS certificate, trusted proxies, rate limits,\n"
    "repair delay, log level and log format apply immediately. Other settings apply after a\n"
    "restart.\n"
    "Exit status: 0 clean stop; 1 startup failure or fatal error; 2 usage error.\n";

static void print_help(void)
{
    printf("Usage: %s\n%s\n", usage, purpose);
    for (unsigned i = 0; i < OPTION_COUNT; i++)
        option_spec_print(&specs[i]);
    printf("\n%s", notes);
}

static void print_manual(void)
{
    manual_begin("brusiod(8)", BRUSIO_VERSION, "one node of a brusio cluster");
    manual_heading("SYNOPSIS");
    manual_lines(usage);
    manual_heading("DESCRIPTION");
    manual_text(purpose);
    manual_heading("OPTIONS");
    for (unsigned i = 0; i < OPTION_COUNT; i++)
        manual_option(&specs[i]);
    manual_heading("NOTES");
    manual_lines(notes);
    manual_heading("SEE ALSO");
    manual_text("brusio(1)");
}

static void answer(size_t option)
{
    if (option == OPTION_HELP)
        print_help();
    else if (option == OPTION_MANUAL)
        print_manual();
    else
        puts("brusiod " BRUSIO_VERSION);
}

static bool take_word(const char *path, struct slice bytes, char out[SECRET_BYTES_MAX + 1])
{
    struct buf room;
    struct slice word;
    struct errmsg why;
    buf_init(&room, SECRET_BYTES_MAX);
    enum err error = secret_file_parse(bytes, &room, &word, &why);
    if (error == ERR_OK) {
        memcpy(out, word.bytes, word.length);
        out[word.length] = '\0';
    } else {
        fprintf(stderr, "brusiod: %s cannot be used: %s\n", path, why.text);
    }
    buf_release(&room);
    return error == ERR_OK;
}

bool daemon_options_read_secret(const char *path, char out[SECRET_BYTES_MAX + 1])
{
    char bytes[SECRET_BYTES_MAX];
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        fprintf(stderr, "brusiod: cannot read %s: %s\n", path, strerror(errno));
        return false;
    }
    size_t length = fread(bytes, 1, sizeof bytes, file);
    bool failed = ferror(file) != 0;
    if (failed)
        fprintf(stderr, "brusiod: cannot read %s: %s\n", path, strerror(errno));
    fclose(file);
    return !failed && take_word(path, slice_of(bytes, length), out);
}

static bool take_keyspace(const char *name, struct daemon_options *out)
{
    if (!keyspace_name_is_valid(slice_of_text(name)))
        return option_refuse("invalid keyspace name", name);
    if (out->keyspace_count == DAEMON_KEYSPACES_MAX)
        return option_refuse("too many keyspaces (the limit is 256)", name);
    out->keyspaces[out->keyspace_count++] = name;
    return true;
}

static bool take_zone(const char *name, struct daemon_options *out)
{
    return zone_copy(out->zone, slice_of_text(name)) ||
           option_refuse("--zone takes up to 63 letters, digits, '.', '_' and '-'", name);
}

static bool take_proxies(const char *list, struct daemon_options *out)
{
    struct errmsg detail;
    if (trusted_proxies_add(&out->proxies, list, &detail) == ERR_OK)
        return true;
    fprintf(stderr, "brusiod: --trusted-proxy: %s\n", detail.text);
    return false;
}

static bool take_address(enum address_use use, const char *option, const char *text,
                         const char **out)
{
    *out = text;
    return address_is_good(use, option, text);
}

// Sentinel's events separate the name from the addresses with spaces.
static bool take_sentinel_name(const char *text, struct daemon_options *out)
{
    size_t length = 0;
    while (text_is_unreserved((uint8_t)text[length]))
        length++;
    out->sentinel_name = text;
    if (length == 0 || length > SENTINEL_NAME_BYTES_MAX || text[length] != '\0')
        return option_refuse("--sentinel-name must have 1 to 64 letters, digits or any of -._~",
                             text);
    return true;
}

static bool take_addresses(size_t option, const char *text, struct daemon_options *out)
{
    switch (option) {
    case OPTION_HTTP:
        return take_address(ADDRESS_FOR_CLIENTS, "--http", text, &out->http_listen);
    case OPTION_REDIS:
        out->redis_listen = out->redis_addresses;
        out->redis_addresses[0] = '\0';
        return addresses_add(ADDRESS_FOR_CLIENTS, "--redis", text, out->redis_addresses);
    case OPTION_REDIS_CLUSTER:
        return take_address(ADDRESS_FOR_CLIENTS, "--redis-cluster", text,
                            &out->redis_cluster_listen);
    case OPTION_LISTEN:
        return take_address(ADDRESS_OF_NODE, "--listen", text, &out->peer_listen);
    case OPTION_GUEST_LISTEN:
        out->guest_listen = text;
        return strcmp(text, "off") == 0 || address_is_good(ADDRESS_OF_NODE, "--guest-listen", text);
    case OPTION_ADVERTISE_GUEST:
        return take_address(ADDRESS_OF_NODE, "--advertise-guest", text, &out->guest_advertised);
    case OPTION_JOIN:
        return addresses_add(ADDRESS_OF_NODE, "--join", text, out->join);
    case OPTION_BEACON_ADDRESS:
        out->beacon_address = text;
        return true;
    case OPTION_ADVERTISE_HTTP:
        return take_address(ADDRESS_CLIENTS_USE, "--advertise-http", text, &out->http_advertised);
    case OPTION_SENTINEL:
        return take_address(ADDRESS_FOR_CLIENTS, "--sentinel", text, &out->sentinel_listen);
    case OPTION_SENTINEL_NAME:
        return take_sentinel_name(text, out);
    case OPTION_ADVERTISE_SENTINEL:
        return take_address(ADDRESS_OF_NODE, "--advertise-sentinel", text,
                            &out->sentinel_advertised);
    case OPTION_ADVERTISE_REDIS:
        return take_address(ADDRESS_OF_NODE, "--advertise-redis", text, &out->redis_advertised);
    default:
        return take_address(ADDRESS_OF_NODE, "--advertise-peer", text, &out->peer_advertised);
    }
}

// Returns false if `option` is not a number of the Redis server.
static bool take_redis_number(size_t option, uint64_t number, struct daemon_options *out)
{
    switch (option) {
    case OPTION_REDIS_MAX_CLIENTS:
        out->redis_clients_max = (unsigned)number;
        return true;
    case OPTION_REDIS_IDLE_TIMEOUT:
        out->redis.idle_timeout_s = (int64_t)number;
        return true;
    case OPTION_REDIS_DATABASES:
        out->redis.databases = (uint32_t)number;
        return true;
    case OPTION_REDIS_SLOWLOG_LENGTH:
        out->redis.has_slowlog_length = true;
        out->redis.slowlog_length = (int64_t)number;
        return true;
    case OPTION_REDIS_MAXMEMORY:
        out->redis.limits.size_limit_bytes = number;
        out->redis.given_limits |= SETS_SIZE_LIMIT;
        return true;
    case OPTION_REDIS_MAXMEMORY_POLICY:
        out->redis.limits.eviction = (enum eviction_policy)number;
        out->redis.given_limits |= SETS_EVICTION;
        return true;
    case OPTION_REDIS_OUTAGE:
        out->redis.closes_in_outage = number != 0;
        return true;
    case OPTION_POPS:
        out->redis.limits.pops = (enum pop_mode)number;
        out->redis.given_limits |= SETS_POPS;
        return true;
    default:
        return false;
    }
}

static void take_number(size_t option, uint64_t number, struct daemon_options *out)
{
    switch (option) {
    case OPTION_STRATEGY:
        out->strategy = (enum strategy)number;
        break;
    case OPTION_IO_THREADS:
        out->io_threads = (unsigned)number;
        break;
    case OPTION_FACTOR:
        out->replication_factor = (uint8_t)number;
        break;
    case OPTION_MIN_IN_SYNC:
        out->min_in_sync = (uint8_t)number;
        break;
    case OPTION_DURABILITY:
        out->durability = number == DURABILITY_INTERVAL ? DURABILITY_INTERVAL : DURABILITY_COMMIT;
        out->uses_quorum = number > DURABILITY_INTERVAL;
        break;
    case OPTION_SYNC_RATE:
        out->sync_bytes_per_s = number << 20;
        break;
    case OPTION_REPAIR_DELAY:
        out->repair_delay_ms = number * 1000;
        break;
    case OPTION_PERMANENT_EXIT_STATUS:
        out->permanent_exit_status = (int)number;
        break;
    case OPTION_LEASE:
        out->lease_ms = (uint32_t)number;
        break;
    case OPTION_GOSSIP_RATE:
        out->gossip_bytes_per_s = number << 10;
        break;
    case OPTION_BEACON:
        out->beacon_port = (uint16_t)number;
        break;
    case OPTION_STORE_BYTES:
        out->store_bytes_max = number;
        break;
    case OPTION_REQUEST_MEMORY:
        out->account_bytes = number;
        break;
    case OPTION_MEMORY:
        out->memory_bytes = number;
        break;
    case OPTION_LOG_FORMAT:
        out->log_format = (enum log_format)number;
        break;
    default:
        out->log_level = (enum log_level)number;
    }
}

static bool take_text(size_t option, const char *text, struct daemon_options *out)
{
    switch (option) {
    case OPTION_DATA:
        out->data_directory = text;
        return true;
    case OPTION_TOKEN_FILE:
        out->token_file = text;
        return daemon_options_read_secret(text, out->token);
    case OPTION_REDIS_PASSWORD_FILE:
        out->redis.password = out->redis_password;
        return daemon_options_read_secret(text, out->redis_password);
    case OPTION_REDIS_KEYSPACE_EVENTS:
        return redis_options_take_events(&out->redis, text);
    case OPTION_REDIS_SNAPSHOT_FILE:
        return redis_options_take_snapshot_file(&out->redis, text, out->redis_snapshot_file);
    case OPTION_REDIS_SAVE:
        return redis_options_take_save(&out->redis, text);
    case OPTION_REDIS_SOCKET:
        return redis_options_take_socket(&out->redis, text);
    case OPTION_REDIS_SOCKET_MODE:
        return redis_options_take_socket_mode(&out->redis, text);
    case OPTION_REDIS_DISABLED_COMMANDS:
        return redis_options_take_disabled(&out->redis, text);
    case OPTION_REDIS_SLOWLOG_THRESHOLD:
        return redis_options_take_slowlog_threshold(&out->redis, text);
    case OPTION_KEY_FILE:
        return daemon_options_read_secret(text, out->key);
    case OPTION_HTTPS_CERTIFICATE:
        out->https_certificate = text;
        return true;
    case OPTION_HTTPS_KEY:
        out->https_key = text;
        return true;
    case OPTION_TRUSTED_PROXY:
        return take_proxies(text, out);
    case OPTION_ZONE:
        return take_zone(text, out);
    case OPTION_KEYSPACE:
        return take_keyspace(text, out);
    default:
        return take_addresses(option, text, out);
    }
}

static bool take(size_t option, const char *value, struct daemon_options *out)
{
    struct errmsg detail;
    uint64_t number = BEACON_PORT_DEFAULT; // the only one that may be left out
    out->init |= option == OPTION_INIT;
    out->rebuild |= option == OPTION_REBUILD;
    out->force |= option == OPTION_FORCE;
    out->trust_store |= option == OPTION_TRUST_STORE;
    out->roams |= option == OPTION_PEER || option == OPTION_GUEST;
    out->is_guest |= option == OPTION_GUEST;
    out->plain_peers |= option == OPTION_PLAIN_PEERS;
    out->sentinel_public |= option == OPTION_SENTINEL_PUBLIC;
    out->reports_replica |= option == OPTION_REPORT_REPLICA;
    out->redis.needs_no_password |= option == OPTION_REDIS_NO_PASSWORD;
    out->redis.is_protected |= option == OPTION_REDIS_PROTECTED_MODE;
    out->redis_tls |= option == OPTION_REDIS_TLS;
    if (specs[option].kind == OPTION_KIND_FLAG)
        return true;
    if (specs[option].kind == OPTION_KIND_TEXT)
        return take_text(option, value, out);
    if (option == OPTION_MIN_IN_SYNC && value != NULL && strcmp(value, "auto") == 0) {
        out->min_in_sync = 0;
        return true;
    }
    if (value != NULL && option_spec_take(&specs[option], value, &number, &detail) != ERR_OK) {
        fprintf(stderr, "brusiod: %s; see brusiod --help\n", detail.text);
        return false;
    }
    if (!take_redis_number(option, number, out))
        take_number(option, number, out);
    return true;
}

static bool is_wildcard(const char *text)
{
    struct net_address address;
    return text != NULL && net_address_parse(text, &address) == ERR_OK &&
           net_address_is_wildcard(&address);
}

// Whether the address that a member says of itself, and that stands in the map, can be one. A
// roaming peer needs none: it connects to others.
static bool is_found(const struct daemon_options *options)
{
    if (options->roams || !is_wildcard(options->peer_advertised))
        return true;
    fprintf(stderr,
            "brusiod: other nodes cannot connect to the wildcard address %s: add --advertise-peer "
            "HOST:PORT, with an address of this machine; see brusiod --help\n",
            options->peer_advertised);
    return false;
}

static bool has_required(const struct daemon_options *options)
{
    bool has_common = options->data_directory != NULL && options->http_listen != NULL &&
                      options->token[0] != '\0';
    if (!options->is_guest)
        return (has_common && options->peer_listen != NULL && options->key[0] != '\0') ||
               option_refuse("missing option",
                             "--data, --http, --listen, --token-file and --key-file are required");
    if (!has_common)
        return option_refuse("missing option", "--guest requires --data, --http and --token-file");
    if (options->peer_advertised != NULL || options->key[0] != '\0' || options->join[0] != '\0' ||
        options->keyspace_count > 0 || options->guest_advertised != NULL)
        return option_refuse("conflicting options",
                             "--guest cannot be used with --listen, --key-file, --join, --keyspace "
                             "or --advertise-guest");
    return true;
}

static bool is_whole(const struct daemon_options *options)
{
    if (!has_required(options))
        return false;
    if ((options->https_certificate != NULL) != (options->https_key != NULL))
        return option_refuse("missing option",
                             "--https-certificate and --https-key must be used together");
    bool has_redis = options->redis_listen != NULL || options->redis_cluster_listen != NULL;
    if (options->redis_tls && (options->https_certificate == NULL || !has_redis))
        return option_refuse("missing option",
                             "--redis-tls requires --redis and --https-certificate");
    if (!redis_options_agree(&options->redis, !options->roams && options->join[0] == '\0'))
        return false;
    if (options->init && options->rebuild)
        return option_refuse("conflicting options",
                             "--init and --rebuild; remove --init, or the line `init` of the "
                             "configuration file");
    if (options->roams && (options->init || options->rebuild || options->trust_store))
        return option_refuse("conflicting options",
                             "--peer cannot be used with --init, --rebuild or --trust-store");
    if (options->redis_advertised != NULL && strlen(options->redis_advertised) > ADDRESS_BYTES_MAX)
        return option_refuse("--advertise-redis is longer than 255 bytes",
                             options->redis_advertised);
    if (options->redis_advertised != NULL && options->redis_cluster_listen == NULL)
        return option_refuse("missing option", "--advertise-redis requires --redis-cluster");
    if (options->sentinel_advertised != NULL &&
        strlen(options->sentinel_advertised) > ADDRESS_BYTES_MAX)
        return option_refuse("--advertise-sentinel is longer than 255 bytes",
                             options->sentinel_advertised);
    if (options->sentinel_advertised != NULL && options->redis_listen == NULL)
        return option_refuse("missing option", "--advertise-sentinel requires --redis");
    if ((options->sentinel_listen != NULL || options->reports_replica) &&
        options->redis_listen == NULL)
        return option_refuse("missing option", "--sentinel and --report-replica require --redis");
    if (options->sentinel_public && options->sentinel_listen == NULL)
        return option_refuse("missing option", "--sentinel-public requires --sentinel");
    if (options->roams && daemon_options_serve_redis(options))
        return option_refuse("conflicting options", "--peer cannot be used with --redis, because a "
                                                    "non-member peer stores no strong keyspaces");
    if (options->roams && options->zone[0] != '\0')
        return option_refuse("conflicting options", "--peer cannot be used with --zone, because a "
                                                    "non-member peer holds no replicas");
    if (!options->roams && options->keyspace_count > 0)
        return option_refuse("missing option",
                             "--keyspace requires --peer, because a member stores every keyspace");
    if (options->beacon_address != NULL && options->beacon_port == 0)
        return option_refuse("missing option", "--beacon-address requires --beacon");
    if (options->rebuild && options->join[0] == '\0')
        return option_refuse(
            "missing option",
            "--rebuild requires --join with the address of a node in the same cluster");
    if (!options->is_guest && strlen(options->key) < 16)
        return option_refuse("the cluster key is too short", "the minimum is 16 bytes");
    return is_found(options);
}

static void fill_in_guest_port(struct daemon_options *out)
{
    struct net_address address = {.host = "::"};
    if (out->guest_listen != NULL) {
        if (strcmp(out->guest_listen, "off") == 0)
            out->guest_listen = NULL;
        return;
    }
    if (out->peer_listen != NULL && net_address_parse(out->peer_listen, &address) != ERR_OK)
        return;
    address.port = 0;
    net_address_write(&address, out->guest_listen_default);
    out->guest_listen = out->guest_listen_default;
}

// A member's default guest port follows from its HTTP port, so that a node that is rebuilt for a
// restore has the address that its devices know. Returns 0 if there is no such port.
static uint16_t usual_guest_port(const struct daemon_options *options)
{
    struct net_address http;
    if (options->is_guest || options->guest_listen != options->guest_listen_default ||
        options->http_listen == NULL || net_address_parse(options->http_listen, &http) != ERR_OK ||
        http.port == 0)
        return 0;
    return (uint16_t)address_guest_port(http.port);
}

static void derive_guest_options(struct daemon_options *out)
{
    const char *const others[] = {out->http_advertised, out->peer_advertised};
    char reached[NET_ADDRESS_TEXT_BYTES];
    out->guest = (struct guest_options){.data_directory = out->data_directory,
                                        .roams = out->roams,
                                        .is_guest = out->is_guest,
                                        .guest_listen = out->guest_listen,
                                        .usual_port = usual_guest_port(out),
                                        .guest_advertised = out->guest_advertised,
                                        .beacon_port = out->beacon_port,
                                        .beacon_address = out->beacon_address,
                                        .durability = out->durability,
                                        .store_bytes_max = out->store_bytes_max};
    if (out->guest_listen == NULL)
        return;
    address_reach(out->guest_listen, others, 2, reached);
    CHECK(net_address_parse(reached, &out->guest.reached) == ERR_OK);
}

static uint64_t default_account_bytes(uint64_t limit, uint64_t memory_bytes)
{
    uint64_t taken = memory_bytes + limit / MEMORY_KERNEL_SHARE + MEMORY_PROGRAM_BYTES;
    uint64_t left = limit > taken + MEMORY_BYTES_MIN ? limit - taken : MEMORY_BYTES_MIN;
    return left < MEMORY_ACCOUNT_BYTES_MAX ? left : MEMORY_ACCOUNT_BYTES_MAX;
}

static void divide_memory(struct daemon_options *out)
{
    if (out->memory_bytes == 0) {
        uint64_t share = memory_limit() / MEMORY_DEFAULT_SHARE;
        share = share < MEMORY_BYTES_DEFAULT_MAX ? share : MEMORY_BYTES_DEFAULT_MAX;
        out->memory_bytes = share > MEMORY_BYTES_MIN ? share : MEMORY_BYTES_MIN;
    }
    if (out->account_bytes == 0)
        out->account_bytes = default_account_bytes(memory_limit(), out->memory_bytes);
    out->cache_bytes = out->memory_bytes / MEMORY_CACHE_SHARE;
    size_t pool_bytes = out->cache_bytes / MEMORY_POOL_SHARE;
    out->pool_bytes = pool_bytes < MEMORY_POOL_BYTES_MAX ? pool_bytes : MEMORY_POOL_BYTES_MAX;
}

// What follows from other options where it was not given.
static void fill_in(struct daemon_options *out)
{
    fill_in_guest_port(out);
    divide_memory(out);
    if (out->peer_advertised == NULL)
        out->peer_advertised = out->peer_listen;
    if (out->http_advertised == NULL && out->http_listen != NULL) {
        address_reach(out->http_listen, &out->peer_advertised, 1, out->http_reached);
        out->http_advertised = out->http_reached;
    }
    if (out->redis_advertised == NULL && out->redis_cluster_listen != NULL) {
        const char *const others[] = {out->http_advertised, out->peer_advertised};
        address_reach(out->redis_cluster_listen, others, 2, out->redis_reached);
        out->redis_advertised = out->redis_reached;
    }
    if (out->sentinel_advertised == NULL && out->redis_listen != NULL) {
        const char *const others[] = {out->redis_advertised, out->http_advertised,
                                      out->peer_advertised};
        address_reach(out->redis_listen, others, 3, out->sentinel_reached);
        out->sentinel_advertised = out->sentinel_reached;
    }
    if (out->sentinel_listen != NULL)
        address_reach(out->sentinel_listen, &out->sentinel_advertised, 1,
                      out->sentinel_port_reached);
    out->peer_named = out->roams && is_wildcard(out->peer_advertised) ? "" : out->peer_advertised;
    derive_guest_options(out);
}

// Loads the certificate and its key as a start would, and then discards them.
static bool check_certificate(const struct daemon_options *options)
{
    struct errmsg detail;
    if (options->https_certificate == NULL)
        return true;
    enum err error = certificate_load(options->https_certificate, options->https_key, &detail);
    certificate_release();
    if (error != ERR_OK)
        fprintf(stderr, "brusiod: %s\n", detail.text);
    return error == ERR_OK;
}

static enum options_outcome take_all(struct daemon_options *out)
{
    const struct setting *setting;
    bool only_checks = false;
    for (size_t at = 0; (setting = settings_next(&out->settings, &at)) != NULL;) {
        if (setting->option >= OPTION_HELP) {
            answer(setting->option);
            return OPTIONS_DONE;
        }
        only_checks |= setting->option == OPTION_CHECK_CONFIG;
        if (setting->option < OPTION_CONFIG && !take(setting->option, setting->value, out)) {
            settings_print_source(&out->settings, setting);
            return OPTIONS_BAD;
        }
    }
    fill_in(out);
    if (!is_whole(out) || (only_checks && !check_certificate(out)))
        return OPTIONS_BAD;
    if (only_checks)
        settings_print(&out->settings);
    return only_checks ? OPTIONS_DONE : OPTIONS_RUN;
}

enum options_outcome daemon_options_read(int count, char **arguments, struct daemon_options *out)
{
    *out = (struct daemon_options){.replication_factor = REPLICATION_FACTOR_DEFAULT,
                                   .sync_bytes_per_s = SYNC_MIB_PER_S_DEFAULT << 20,
                                   .repair_delay_ms = REPAIR_DELAY_S_DEFAULT * 1000,
                                   .permanent_exit_status = 1,
                                   .log_level = LOG_INFO};
    return settings_read(&table, count, arguments, &out->settings) ? take_all(out) : OPTIONS_BAD;
}

bool daemon_options_read_again(const struct daemon_options *running, struct daemon_options *out)
{
    const struct settings *settings = &running->settings;
    return daemon_options_read(settings->argument_count, settings->arguments, out) == OPTIONS_RUN;
}

static bool counts_at_once(size_t option)
{
    return option == OPTION_TOKEN_FILE || option == OPTION_HTTPS_CERTIFICATE ||
           option == OPTION_HTTPS_KEY || option == OPTION_TRUSTED_PROXY ||
           option == OPTION_LOG_LEVEL || option == OPTION_LOG_FORMAT ||
           option == OPTION_SYNC_RATE || option == OPTION_GOSSIP_RATE ||
           option == OPTION_REPAIR_DELAY;
}

void daemon_options_tell_waiting(const struct daemon_options *running,
                                 const struct daemon_options *fresh)
{
    for (size_t i = 0; i < OPTION_CONFIG; i++) {
        if (!counts_at_once(i) && !settings_agree(&running->settings, &fresh->settings, i))
            log_line(LOG_WARNING, "the new value of %s takes effect after a restart",
                     specs[i].name);
    }
    if (strcmp(running->redis_password, fresh->redis_password) != 0)
        log_line(LOG_WARNING, "the new Redis password takes effect after a restart");
    if (strcmp(running->key, fresh->key) != 0)
        log_line(LOG_WARNING, "the new cluster key takes effect after a restart");
}

void daemon_options_release(struct daemon_options *options)
{
    settings_release(&options->settings);
}
