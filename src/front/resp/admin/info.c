// INFO and MEMORY STATS, with the field names that Redis clients and monitoring tools expect.
#include "front/resp/admin/info.h"

#include "base/address.h"
#include "core/command/help.h"
#include "core/command/memory_usage.h"
#include "core/command/script_call.h"
#include "core/strong/storage/expiry.h"
#include "front/resp/admin/database_limit.h"
#include "front/resp/admin/saves.h"
#include "front/resp/keys/batch.h"
#include "front/resp/keys/key_count.h"
#include "front/resp/pubsub/topics.h"
#include "front/resp/pubsub/tracking.h"
#include "front/resp/stats/stats.h"
#include "front/resp/topology/roles.h"
#include "front/resp/topology/sentinel.h"
#include "redis_format/resp.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/resource.h>
#include <unistd.h>

enum { INFO_BYTES_MAX = 256 << 10, KEYS_SEEN_MAX = LIST_LIMIT_MAX, EXPIRIES_SEEN_MAX = 10000 };

// A sample of at least this many TTLs is too costly to take for every INFO.
enum { LARGE_SAMPLE_TTLS = 100, LARGE_SAMPLE_KEPT_MS = 5000 };

typedef void info_section(struct buf *out, const struct client *client);

static void info_server(struct buf *out, const struct client *client)
{
    const struct resp *resp = client->resp;
    uint64_t seconds = (resp_now_us(resp) - resp->began_us) / 1000000;
    buf_append_format(out,
                      "redis_version:%s\r\nredis_mode:%s\r\n"
                      "server_name:brusio\r\nos:Linux\r\narch_bits:64\r\nmultiplexing_api:epoll\r\n"
                      "process_id:%d\r\nrun_id:%016" PRIx64 "%024" PRIx64 "\r\ntcp_port:%u\r\n"
                      "uptime_in_seconds:%" PRIu64 "\r\nuptime_in_days:%" PRIu64 "\r\n",
                      RESP_REDIS_VERSION, roles_mode(client), (int)getpid(),
                      host_store_id(resp->host), host_status(resp->host).incarnation,
                      resp->ports[client->port].port, seconds, seconds / 86400);
}

static void info_clients(struct buf *out, const struct client *client)
{
    const struct resp *resp = client->resp;
    buf_append_format(out,
                      "connected_clients:%u\r\nmaxclients:%u\r\nblocked_clients:%u\r\n"
                      "tracking_clients:%u\r\n",
                      resp->client_count, resp->clients_max, resp->blocked_count,
                      resp->tracker->client_count);
}

uint64_t info_resident_bytes(void)
{
    unsigned long long pages = 0;
    FILE *file = fopen("/proc/self/statm", "re");
    if (file == NULL)
        return 0;
    if (fscanf(file, "%*u %llu", &pages) != 1)
        pages = 0;
    fclose(file);
    return pages * (uint64_t)sysconf(_SC_PAGESIZE);
}

// The kernel updates its own figure lazily, so that may be below the current use.
static uint64_t peak_bytes(uint64_t current)
{
    struct rusage usage = {0};
    getrusage(RUSAGE_SELF, &usage);
    uint64_t peak = (uint64_t)usage.ru_maxrss << 10;
    return peak > current ? peak : current;
}

static void append_size(struct buf *out, const char *name, uint64_t bytes)
{
    buf_append_format(out, "%s:%" PRIu64 "\r\n%s_human:%.2fM\r\n", name, bytes, name,
                      (double)bytes / (1 << 20));
}

static void append_account(struct buf *out, const struct memory_account *account)
{
    append_size(out, "request_memory", memory_account_used(account));
    append_size(out, "request_memory_limit", account->bytes);
    buf_append_format(out, "request_memory_waits:%" PRIu64 "\r\n", account->waits);
}

// Monitoring tools compare used_memory with maxmemory, so both describe the selected database if it
// has a limit.
static void info_memory(struct buf *out, const struct client *client)
{
    const struct strong *strong = host_strong(client->resp->host);
    const struct keyspace_options options = database_limit_get(client);
    uint64_t limit = options.size_limit_bytes;
    uint64_t resident = info_resident_bytes();
    uint64_t size = 0;
    if (strong != NULL && access_has_all_of(&client->access, client_keyspace_id(client)))
        (void)strong_keyspace_size(strong, client_keyspace_id(client), &size);
    uint64_t used = limit != 0 ? size : resident;
    append_size(out, "used_memory", used);
    append_size(out, "used_memory_rss", resident);
    uint64_t peak = peak_bytes(used);
    append_size(out, "used_memory_peak", peak);
    buf_append_format(out, "used_memory_peak_perc:%.2f%%\r\n",
                      peak > 0 ? 100.0 * (double)used / (double)peak : 0.0);
    append_size(out, "total_system_memory",
                (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE));
    append_size(out, "maxmemory", limit);
    buf_append_format(out,
                      "used_memory_dataset:%" PRIu64 "\r\nmaxmemory_policy:%s\r\n"
                      "mem_fragmentation_ratio:1.00\r\n",
                      size, eviction_policy_names[options.eviction]);
    append_account(out, host_measure_memory(client->resp->host));
}

static void info_persistence(struct buf *out, const struct client *client)
{
    buf_append_format(out, "loading:%d\r\nloading_eta_seconds:1\r\n",
                      host_map(client->resp->host) == NULL);
    saves_append_info(out, client->resp);
    buf_append_format(out, "aof_enabled:1\r\naof_rewrite_in_progress:0\r\n");
}

static void info_stats(struct buf *out, const struct client *client)
{
    const struct resp *resp = client->resp;
    buf_append_format(
        out,
        "total_connections_received:%" PRIu64 "\r\ntotal_commands_processed:%" PRIu64
        "\r\ninstantaneous_ops_per_sec:%" PRIu64 "\r\ntotal_net_input_bytes:%" PRIu64
        "\r\ntotal_net_output_bytes:%" PRIu64
        "\r\ninstantaneous_input_kbps:%.2f\r\ninstantaneous_output_kbps:%.2f\r\n"
        "rejected_connections:%" PRIu64 "\r\nevicted_keys:%" PRIu64 "\r\n",
        resp->connection_count, resp->command_count, resp->throughput.commands,
        resp->received_bytes, resp->sent_bytes, (double)resp->throughput.received_bytes / 1024,
        (double)resp->throughput.sent_bytes / 1024, resp->refused_count, stats_evicted_keys(resp));
    buf_append_format(
        out,
        "expired_keys:%" PRIu64 "\r\nkeyspace_hits:%" PRIu64 "\r\nkeyspace_misses:%" PRIu64
        "\r\npubsub_channels:%zu\r\npubsub_patterns:%zu\r\n",
        stats_expired_keys(resp), resp->stats->hits, resp->stats->misses,
        resp->topics->tables[TOPIC_CHANNEL].count, resp->topics->tables[TOPIC_PATTERN].count);
    buf_append_format(out,
                      "pubsubshard_channels:%zu\r\ntracking_total_keys:%zu\r\n"
                      "tracking_total_items:%zu\r\ntracking_total_prefixes:%zu\r\n",
                      resp->topics->tables[TOPIC_SHARD_CHANNEL].count,
                      resp->tracker->index.keys.count, resp->tracker->index.reads.count,
                      resp->tracker->prefix_count);
    buf_append_format(out, "total_error_replies:%" PRIu64 "\r\n", resp->stats->errors.total);
}

static void info_commandstats(struct buf *out, const struct client *client)
{
    for (size_t i = 0; i < STATS_SLOTS; i++) {
        const struct command_stats *stats = &client->resp->stats->commands[i];
        if (stats->calls + stats->rejected > 0)
            buf_append_format(
                out,
                "cmdstat_%s:calls=%" PRIu64 ",usec=%" PRIu64
                ",usec_per_call=%.2f,rejected_calls=%" PRIu64 ",failed_calls=%" PRIu64 "\r\n",
                stats->command->name, stats->calls, stats->total_us,
                stats->calls == 0 ? 0 : (double)stats->total_us / (double)stats->calls,
                stats->rejected, stats->failed);
    }
}

static void info_errorstats(struct buf *out, const struct client *client)
{
    const struct error_stats *errors = &client->resp->stats->errors;
    for (unsigned i = 0; i < errors->kind_count; i++)
        buf_append_format(out, "errorstat_%s:count=%" PRIu64 "\r\n", errors->kinds[i].code,
                          errors->kinds[i].count);
}

static void info_latencystats(struct buf *out, const struct client *client)
{
    for (size_t i = 0; i < STATS_SLOTS; i++) {
        const struct command_stats *stats = &client->resp->stats->commands[i];
        if (stats->latencies != NULL)
            buf_append_format(out, "latency_percentiles_usec_%s:p50=%.3f,p99=%.3f,p99.9=%.3f\r\n",
                              stats->command->name,
                              (double)latencies_percentile_us(stats->latencies, 500),
                              (double)latencies_percentile_us(stats->latencies, 990),
                              (double)latencies_percentile_us(stats->latencies, 999));
    }
}

static void append_master(struct buf *out, const struct client *client, node_id master,
                          int64_t offset)
{
    const char *address = roles_address(client->resp, client->port, master);
    struct slice host = address_host(address);
    buf_append_format(out,
                      "master_host:%.*s\r\nmaster_port:%u\r\nmaster_link_status:%s\r\n"
                      "master_sync_in_progress:0\r\nslave_read_only:0\r\nslave_priority:100\r\n"
                      "slave_repl_offset:%" PRId64 "\r\n",
                      (int)host.length, (const char *)host.bytes, address_port(address),
                      resp_is_cut_off(client->resp) ? "down" : "up", offset);
}

static void info_replication(struct buf *out, const struct client *client)
{
    struct role_view view = roles_view(client);
    int64_t offset = roles_offset(client->resp->host);
    buf_append_format(out, "role:%s\r\n", view.master == NODE_NONE ? "master" : "slave");
    if (view.master != NODE_NONE)
        append_master(out, client, view.master, offset);
    buf_append_format(out, "connected_slaves:%u\r\n", node_set_count(view.replicas));
    for (unsigned i = 0; i < node_set_count(view.replicas); i++) {
        const char *address =
            roles_address(client->resp, client->port, node_set_nth(view.replicas, i));
        struct slice host = address_host(address);
        buf_append_format(out, "slave%u:ip=%.*s,port=%u,state=online,offset=%" PRId64 ",lag=0\r\n",
                          i, (int)host.length, (const char *)host.bytes, address_port(address),
                          offset);
    }
    buf_append_format(out, "master_repl_offset:%" PRId64 "\r\n", offset);
}

static void info_sentinel(struct buf *out, const struct client *client)
{
    const struct resp *resp = client->resp;
    node_id master = roles_master(resp);
    buf_append_format(out, "sentinel_masters:%d\r\nsentinel_tilt:0\r\n", master != NODE_NONE);
    if (master != NODE_NONE)
        buf_append_format(out, "master0:name=%s,status=ok,address=%s,slaves=%u,sentinels=%u\r\n",
                          resp->sentinel->name, roles_address(resp, PORT_STANDALONE, master),
                          node_set_count(roles_replicas(resp)),
                          node_set_count(roles_nodes(resp, PORT_SENTINEL)));
}

static void info_cpu(struct buf *out, const struct client *client)
{
    struct rusage usage = {0};
    (void)client;
    getrusage(RUSAGE_SELF, &usage);
    buf_append_format(out, "used_cpu_sys:%ld.%06ld\r\nused_cpu_user:%ld.%06ld\r\n",
                      (long)usage.ru_stime.tv_sec, (long)usage.ru_stime.tv_usec,
                      (long)usage.ru_utime.tv_sec, (long)usage.ru_utime.tv_usec);
}

static void info_cluster(struct buf *out, const struct client *client)
{
    buf_append_format(out, "cluster_enabled:%d\r\n", client_finds_nodes(client));
}

// Statistics over a sample of one keyspace's expiring keys on this node.
struct lives {
    uint64_t now_ms;
    uint64_t most;
    uint64_t visits;
    uint64_t count;
    uint64_t left_ms; // sum of the remaining TTLs
};

static bool add_life(void *context, struct slice name, struct slice value)
{
    struct lives *lives = context;
    struct expiry expiry;
    (void)value;
    if (expiry_parse(name, &expiry) && expiry.kind == RECORD_KEY && expiry.at_ms > lives->now_ms) {
        lives->count++;
        lives->left_ms += expiry.at_ms - lives->now_ms;
    }
    return lives->count < lives->most && ++lives->visits < EXPIRIES_SEEN_MAX;
}

static bool is_sample_reusable(const struct database_size *size, uint64_t now_ms)
{
    return size->ttls.count >= LARGE_SAMPLE_TTLS && size->expiring >= LARGE_SAMPLE_TTLS &&
           now_ms - size->ttls.taken_ms < LARGE_SAMPLE_KEPT_MS;
}

// Updates the database's sample of TTLs and its count of them. Returns false if they are unknown.
static bool sample_ttls(const struct resp *resp, struct database_size *size, uint64_t *expiring)
{
    const struct strong *strong = host_strong(resp->host);
    struct lives lives = {.now_ms = resp_utc_ms(resp),
                          .most = size->keys < EXPIRIES_SEEN_MAX ? size->keys : EXPIRIES_SEEN_MAX};
    // Optimistic (eventually consistent) keyspaces have no expiry index.
    if (strong == NULL || cluster_map_keyspace(host_map(resp->host), size->keyspace) == NULL)
        return false;
    *expiring = size->expiring;
    if (is_sample_reusable(size, lives.now_ms))
        return true;
    enum err error = expiries_scan_from(strong_data(strong), size->keyspace, 0, slice_of(NULL, 0),
                                        add_life, &lives);
    size->ttls = (struct ttl_sample){lives.now_ms, lives.count,
                                     lives.count == 0 ? 0 : lives.left_ms / lives.count};
    if (lives.count > *expiring)
        *expiring = lives.count;
    return error == ERR_OK;
}

static void append_count(struct buf *out, const struct resp *resp, uint32_t number,
                         struct database_size *size)
{
    uint64_t expiring = 0;
    buf_append_format(out, "db%" PRIu32 ":keys=%" PRIu64, number, size->keys);
    if (sample_ttls(resp, size, &expiring))
        buf_append_format(out, ",expires=%" PRIu64, expiring);
    buf_append_format(out, ",avg_ttl=%" PRIu64 "\r\n", size->ttls.mean_ms); // 0 means unknown
}

static void list_databases(const struct resp *resp, struct database_list *out)
{
    out->count = 0;
    if (host_map(resp->host) != NULL)
        database_list(host_map(resp->host), out);
}

static struct database_size *size_of_database(struct resp *resp, uint32_t keyspace)
{
    return database_sizes_get(&resp->database_sizes, host_map(resp->host), keyspace);
}

static void info_keyspace(struct buf *out, const struct client *client)
{
    struct database_list list;
    list_databases(client->resp, &list);
    for (unsigned i = 0; i < list.count; i++) {
        const struct database_entry *database = &list.entries[i];
        struct database_size *size = size_of_database(client->resp, database->keyspace);
        if (size->keys > 0 && access_has_all_of(&client->access, database->keyspace))
            append_count(out, client->resp, database->number, size);
    }
}

// Tools search the reply of INFO for "db<number>:", so this is not a default section.
static void info_databases(struct buf *out, const struct client *client)
{
    struct database_list list;
    struct database database;
    list_databases(client->resp, &list);
    for (unsigned i = 0; i < list.count; i++)
        if (database_of_keyspace(client->resp->host, list.entries[i].keyspace, &database))
            buf_append_format(out, "keyspace_of_db%" PRIu32 ":%s\r\n", database.number,
                              database.name);
}

static const struct {
    const char *name;
    const char *title;
    info_section *append;
} sections[] = {
    {"server", "Server", info_server},
    {"clients", "Clients", info_clients},
    {"memory", "Memory", info_memory},
    {"persistence", "Persistence", info_persistence},
    {"stats", "Stats", info_stats},
    {"replication", "Replication", info_replication},
    {"cpu", "CPU", info_cpu},
    {"commandstats", "Commandstats", info_commandstats},
    {"errorstats", "Errorstats", info_errorstats},
    {"latencystats", "Latencystats", info_latencystats},
    {"cluster", "Cluster", info_cluster},
    {"databases", "Databases", info_databases},
    {"keyspace", "Keyspace", info_keyspace},
    {"sentinel", "Sentinel", info_sentinel},
};
enum { SECTIONS = sizeof sections / sizeof sections[0] };

// Returns the sections that one argument of INFO selects, with one bit for each.
static unsigned sections_named(struct slice word)
{
    unsigned chosen = 0;
    bool wants_default = argument_is(word, "default");
    if (argument_is(word, "all") || argument_is(word, "everything"))
        return (1u << SECTIONS) - 1;
    for (unsigned i = 0; i < SECTIONS; i++) {
        bool is_default = sections[i].append != info_commandstats &&
                          sections[i].append != info_latencystats &&
                          sections[i].append != info_databases;
        if (wants_default ? is_default : argument_is(word, sections[i].name))
            chosen |= 1u << i;
    }
    return chosen;
}

static unsigned sections_asked(const struct client *client)
{
    unsigned chosen = 0;
    for (size_t i = 1; i < client_argument_count(client); i++)
        chosen |= sections_named(client_argument(client, i));
    return client_argument_count(client) > 1 ? chosen : sections_named(slice_of_text("default"));
}

// The caller releases the result.
static struct buf format_sections(const struct client *client, unsigned chosen)
{
    struct buf text;
    buf_init(&text, INFO_BYTES_MAX);
    for (unsigned i = 0; i < SECTIONS; i++) {
        bool fits_port = sections[i].append == info_server ||
                         (sections[i].append == info_sentinel) == (client->port == PORT_SENTINEL);
        if ((chosen >> i & 1) == 0 || !fits_port)
            continue;
        buf_append_format(&text, "%s# %s\r\n", text.length > 0 ? "\r\n" : "", sections[i].title);
        sections[i].append(&text, client);
    }
    return text;
}

// If the replica stores only some of the hash slots, the counts are extrapolated to all slots.
static void take_counters(struct database_size *size, const struct counted *counted)
{
    unsigned slots = SLOTS - slot_set_count(&counted->rest);
    if (slots == 0)
        return;
    size->keys = counted->keys * SLOTS / slots;
    size->expiring = counted->expiring * SLOTS / slots;
}

// A database without key counters replies with the first page of a key listing. If that page is the
// only one, its count is exact and replaces the cached count. Otherwise its count is a lower bound,
// and can only raise the cached count.
static void respond_keys(struct client *client, unsigned place, const struct reply *reply)
{
    struct database_size *size =
        &client->resp->database_sizes.entries[client->task.counted + place];
    struct cursor in = cursor_of(reply->entries);
    struct list_entry entry;
    struct counted counted;
    uint64_t count = 0;
    if (key_count_decode(reply, &counted)) {
        take_counters(size, &counted);
        return;
    }
    while (reply->error == ERR_OK && list_entry_next(&in, &entry))
        count++;
    if (reply->error == ERR_OK && (reply->cursor.slot == SLOTS || count > size->keys))
        size->keys = count;
}

// Refreshes up to CLIENT_ASKED_MAX cached counts, from the index `client->task.counted` on.
static void ask_for_key_counts(struct client *client)
{
    const struct database_sizes *sizes = &client->resp->database_sizes;
    struct request request = {.kind = REQUEST_LIST, .list.limit = KEYS_SEEN_MAX};
    struct database database;
    struct slot_set all;
    slot_set_fill(&all);
    for (unsigned i = 0; i < CLIENT_ASKED_MAX && client->task.counted + i < sizes->count; i++) {
        request.keyspace = sizes->entries[client->task.counted + i].keyspace;
        if (!database_of_keyspace(client->resp->host, request.keyspace, &database) ||
            !access_has_all_of(&client->access, request.keyspace))
            continue;
        if (key_count_is_possible(client, request.keyspace))
            key_count_ask(client, i, request.keyspace, &all, respond_keys);
        else if (database.is_here)
            client_submit(client, i, &request, respond_keys);
    }
}

// Starts the first round of requests, if the reply needs the counts. `step` follows each round, and
// begins with continues_counting.
static void refresh_key_counts(struct client *client, unsigned chosen, client_step *step)
{
    struct database_list list;
    client_then(client, step);
    client->task.counted = DATABASES_MAX;
    if ((chosen & sections_named(slice_of_text("keyspace"))) == 0 ||
        client->port == PORT_SENTINEL || !host_is_serving(client->resp->host))
        return;
    list_databases(client->resp, &list);
    for (unsigned i = 0; i < list.count; i++)
        (void)size_of_database(client->resp, list.entries[i].keyspace); // adds a missing entry
    client->task.counted = 0;
    ask_for_key_counts(client);
}

// Starts the next round of requests, and returns false if none is left.
static bool continues_counting(struct client *client, client_step *step)
{
    client->task.counted += CLIENT_ASKED_MAX;
    if (client->task.counted >= client->resp->database_sizes.count)
        return false;
    client_then(client, step);
    ask_for_key_counts(client);
    return true;
}

static void answer(struct client *client)
{
    if (continues_counting(client, answer))
        return;
    struct buf text = format_sections(client, sections_asked(client));
    writer_report(&client->out, buf_slice(&text));
    buf_release(&text);
}

static void handle_info(struct client *client)
{
    refresh_key_counts(client, sections_asked(client), answer);
}

// --- INFO in scripts

static unsigned sections_missing(const struct batch *batch)
{
    struct cursor in = cursor_of(buf_slice(&batch->missing));
    (void)cursor_bytes(&in, strlen(SCRIPT_INFO_QUERY));
    unsigned chosen = cursor_left(&in) == 0 ? sections_named(slice_of_text("default")) : 0;
    while (cursor_left(&in) > 0 && !in.failed)
        chosen |= sections_named(cursor_counted(&in));
    return chosen;
}

static void attach(struct client *client)
{
    if (continues_counting(client, attach))
        return;
    struct buf text = format_sections(client, sections_missing(client->batch));
    batch_attach(client->batch, buf_slice(&text));
    buf_release(&text);
}

bool info_supply(struct client *client)
{
    if (!slice_begins(buf_slice(&client->batch->missing), slice_of_text(SCRIPT_INFO_QUERY)))
        return false;
    refresh_key_counts(client, sections_missing(client->batch), attach);
    return true;
}

// --- MEMORY STATS

// Reports only what the node measures. The keys are stored on disk, so they have no fields here.
static void memory_stats(struct client *client)
{
    const struct resp *resp = client->resp;
    uint64_t resident = info_resident_bytes();
    const struct {
        const char *name;
        uint64_t bytes;
    } fields[] = {
        {"peak.allocated", peak_bytes(resident)},
        {"total.allocated", resident},
        {"clients.normal",
         resp->held_bytes + resp->memory->used[USE_PUSHES] + resp->client_count * sizeof *client},
        {"clients.tracking", resp->tracker->index.bytes},
    };
    writer_map(&client->out, sizeof fields / sizeof fields[0]);
    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
        writer_text(&client->out, fields[i].name);
        writer_integer(&client->out, (int64_t)fields[i].bytes);
    }
}

static const struct command memory_subcommands[] = {
    HELP_SUBCOMMAND("memory"),
    {"memory|stats", NULL, 2, 0, .serve = memory_stats, .syntax = "",
     .summary = "Return this node's memory use in bytes"},
    MEMORY_USAGE_SUBCOMMAND,
    {0},
};

const struct command info_commands[] = {
    {"info", NULL, -1, DISCOVERY, .serve = handle_info, .syntax = "[section ...]",
     .summary = "Return this node's status and statistics"},
    {"memory",
     NULL,
     -2,
     READS | PORTABLE,
     {2, 2, 1},
     .syntax = "USAGE key|STATS",
     .summary = "Report the size of a key or this node's memory use",
     .subcommands = memory_subcommands},
    {0},
};
