#include "prog/brusiod/daemon_options.h"

#include "adapter/os/memory_limit.h"
#include "adapter/tls/certificate.h"
#include "base/address.h"
#include "base/check.h"
#include "base/manual.h"
#include "base/memory_account.h"
#include "prog/brusiod/daemon_addresses.h"
#include "prog/brusiod/redis_options.h"
#include "prog/brusiod/setting_values.h"
#include "settings/setting_limits.h"

#include <stdio.h>

// Larger memtables take longer to replay after a restart, which the operator should choose.
#define MEMORY_BYTES_DEFAULT_MAX (UINT64_C(4) << 30)

enum {
    MEMORY_DEFAULT_SHARE = 4, // the rest is for requests and the kernel's page cache
    MEMORY_CACHE_SHARE = 4,
    MEMORY_POOL_SHARE = 16, // of the cache
    MEMORY_POOL_BYTES_MAX = 16 << 20,
    MEMORY_KERNEL_SHARE = 8, // for sockets and the page cache
    MEMORY_PROGRAM_BYTES = 16 << 20
};

static const struct settings_table table = {.specs = setting_specs,
                                            .count = SETTING_COUNT,
                                            .shared_count = SETTING_CONFIG,
                                            .config = SETTING_CONFIG,
                                            .alone = SETTING_HELP,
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
    for (unsigned i = 0; i < SETTING_COUNT; i++)
        option_spec_print(&setting_specs[i]);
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
    for (unsigned i = 0; i < SETTING_COUNT; i++)
        manual_option(&setting_specs[i]);
    manual_heading("NOTES");
    manual_lines(notes);
    manual_heading("SEE ALSO");
    manual_text("brusio(1)");
}

static void answer(size_t option)
{
    if (option == SETTING_HELP)
        print_help();
    else if (option == SETTING_MANUAL)
        print_manual();
    else
        puts("brusiod " BRUSIO_VERSION);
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
    out->roams |= out->is_guest;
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
        if (setting->option >= SETTING_HELP) {
            answer(setting->option);
            return OPTIONS_DONE;
        }
        only_checks |= setting->option == SETTING_CHECK_CONFIG;
        if (setting->option < SETTING_CONFIG &&
            !setting_values_take(setting->option, setting->value, out)) {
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
    setting_values_init(out);
    return settings_read(&table, count, arguments, &out->settings) ? take_all(out) : OPTIONS_BAD;
}

bool daemon_options_read_again(const struct daemon_options *running, struct daemon_options *out)
{
    const struct settings *settings = &running->settings;
    return daemon_options_read(settings->argument_count, settings->arguments, out) == OPTIONS_RUN;
}

void daemon_options_tell_waiting(const struct daemon_options *running,
                                 const struct daemon_options *fresh)
{
    for (size_t i = 0; i < SETTING_CONFIG; i++) {
        if (!setting_specs[i].is_reloaded &&
            !settings_agree(&running->settings, &fresh->settings, i))
            log_line(LOG_WARNING, "the new value of %s takes effect after a restart",
                     setting_specs[i].name);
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
