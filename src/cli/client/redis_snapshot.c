#include "cli/client/redis_snapshot.h"

#include "cli/client/redis_info.h"
#include "cli/client/redis_scan.h"
#include "cli/client/redis_shards.h"
#include "model/slot.h"
#include "redis_format/resp.h"

#include <errno.h>
#include <unistd.h>

struct snapshot_download {
    FILE *file;
    struct progress *progress;
    struct redis_snapshot *out;
};

// A key that moves between two shards might be in neither of their snapshots.
static enum err refuse_resharding(const struct redis_link *link, struct slice nodes)
{
    for (struct redis_shard shard; redis_shards_next(&nodes, &shard);)
        if (shard.is_moving)
            return redis_link_fail(
                link, ERR_INVALID,
                "it is moving hash slots; import again when resharding has finished");
    return ERR_OK;
}

// Opens the link. If the server belongs to a Redis Cluster, `nodes` gets the list of its nodes,
// which is valid until the next read.
static enum err begin_download(struct redis_link *link, struct slice *nodes)
{
    struct slice reply = {0};
    enum err error = redis_link_open(link);
    if (error == ERR_OK)
        error = redis_link_ask_info(link);
    if (error == ERR_FORBIDDEN && redis_link_replied(link, "-NOAUTH"))
        error = ERR_INVALID;
    if (error == ERR_OK || error == ERR_FORBIDDEN)
        error = redis_link_ask(link, (const char *const[]){"CLUSTER", "NODES"}, 2, &reply);
    *nodes = error == ERR_OK ? resp_next(&reply).text : slice_of(NULL, 0);
    return error == ERR_OK || error == ERR_FORBIDDEN ? refuse_resharding(link, *nodes) : error;
}

// Requests a snapshot with SYNC, after three REPLCONF options that the server may refuse. With the
// first two, the server needs neither a file nor a replication buffer. Without the third, Valkey
// uses an older format, and fails if a hash field has a TTL.
static enum err request_snapshot(struct redis_link *link)
{
    enum err error = redis_link_call(link, (const char *const[]){"REPLCONF", "capa", "eof"}, 3);
    if (error == ERR_OK)
        error = redis_link_call(link, (const char *const[]){"REPLCONF", "rdb-only", "1"}, 3);
    if (error == ERR_OK)
        error = redis_link_call(link, (const char *const[]){"REPLCONF", "version", "9.0.0"}, 3);
    if (error == ERR_OK)
        error = redis_link_call(link, (const char *const[]){"SYNC"}, 1);
    // The ACL user of a replica usually may run PSYNC but not SYNC.
    if (error == ERR_OK &&
        (redis_link_replied(link, "-NOPERM") || redis_link_replied(link, "-ERR")))
        error = redis_link_call(link, (const char *const[]){"PSYNC", "?", "-1"}, 3);
    if (error == ERR_OK && redis_link_replied(link, "+FULLRESYNC"))
        error = redis_link_read_line(link);
    if (error != ERR_OK || redis_link_replied(link, "$"))
        return error;
    (void)redis_link_fail_refused(link, NULL);
    // Other errors, such as that of a replica without a primary, mean that the data may be stale.
    bool is_forbidden = redis_link_replied(link, "-NOPERM") || redis_link_replied(link, "-ERR");
    return is_forbidden ? ERR_FORBIDDEN : ERR_INVALID;
}

// Returns ERR_FORBIDDEN if the server refuses this way of reading it.
static enum err read_server(const struct snapshot_download *download, struct redis_link *link,
                            bool scans)
{
    if (scans)
        return redis_scan(link, download->file, download->progress, download->out);
    enum err error = request_snapshot(link);
    return error == ERR_OK ? redis_link_copy_snapshot(link, download->file, download->progress)
                           : error;
}

static enum err fail_file(struct errmsg *detail)
{
    return errmsg_set(detail, ERR_IO, "cannot write a temporary file in $TMPDIR: %s",
                      strerror(errno));
}

static enum err take_snapshot(const struct snapshot_download *download, struct redis_link *link)
{
    FILE *file = download->file;
    off_t start = ftello(file);
    struct slice nodes;
    buf_append_slice(&download->out->info, buf_slice(&link->info));
    enum err error = read_server(download, link, download->out->prefers_scan);
    if (error != ERR_FORBIDDEN)
        return error;
    if (fseeko(file, start, SEEK_SET) != 0 || ftruncate(fileno(file), start) != 0)
        return fail_file(link->detail);
    redis_link_close(link); // the replies to a pipeline may still be arriving
    error = begin_download(link, &nodes);
    if (error == ERR_OK)
        error = read_server(download, link, !download->out->prefers_scan);
    if (error != ERR_FORBIDDEN)
        return error;
    const struct errmsg reason = *link->detail;
    return errmsg_set(
        link->detail, ERR_INVALID,
        "%.380s\nAllow either PSYNC, or INFO, SELECT and the read commands, or import "
        "one of the server's RDB files.",
        reason.text);
}

// --- Redis Cluster

static enum err take_other_shard(const struct snapshot_download *download,
                                 const struct redis_link *first, const struct redis_shard *shard)
{
    struct errmsg reason = {""};
    struct redis_link link = {.url = first->url, .detail = &reason};
    struct slice nodes;
    // A certificate usually names the host, so TLS prefers an announced host name.
    bool uses_name = link.url->has_tls && shard->hostname.length > 0;
    redis_link_set_address(&link, uses_name ? shard->hostname : shard->address, shard->port);
    enum err error = begin_download(&link, &nodes);
    if (error == ERR_OK)
        error = take_snapshot(download, &link);
    redis_link_close(&link);
    if (error == ERR_OK)
        return ERR_OK;
    return errmsg_set(first->detail, error,
                      "%.340s\nThat server is another primary of the Redis Cluster. To import one "
                      "shard only, pipe 'redis-cli --rdb -' into 'brusio import -'.",
                      reason.text);
}

// The first server goes first, because it may close a connection that stays idle.
static enum err take_shards(const struct snapshot_download *download, struct redis_link *first,
                            struct slice reply)
{
    struct redis_snapshot *out = download->out;
    struct redis_shard shard;
    struct buf list;
    enum err error = ERR_OK;
    uint64_t slot_count = 0;
    buf_init(&list, SIZE_MAX);
    buf_append_slice(&list, reply);
    for (struct slice nodes = buf_slice(&list);
         error == ERR_OK && redis_shards_next(&nodes, &shard);) {
        slot_count += shard.slot_count;
        out->count++;
        if (shard.is_self)
            error = take_snapshot(download, first);
    }
    for (struct slice nodes = buf_slice(&list);
         error == ERR_OK && redis_shards_next(&nodes, &shard);)
        if (!shard.is_self)
            error = take_other_shard(download, first, &shard);
    buf_release(&list);
    out->missing_slots = slot_count < SLOTS ? (unsigned)(SLOTS - slot_count) : 0;
    if (out->count == 0)
        return redis_link_fail(first, ERR_INVALID,
                               "no node of its Redis Cluster serves a hash slot");
    return error;
}

static bool denies_cluster(const struct redis_link *link)
{
    return redis_info_is(buf_slice(&link->info), "cluster_enabled", "0") ||
           (link->line.length > 0 &&
            strstr((const char *)link->line.bytes, "cluster support disabled") != NULL);
}

static enum err download_all(const struct snapshot_download *download, const struct redis_url *url,
                             struct errmsg *detail)
{
    struct redis_link link = {.url = url, .detail = detail};
    struct slice nodes;
    enum err error = begin_download(&link, &nodes);
    bool is_cluster = nodes.length > 0;
    download->out->count = is_cluster ? 0 : 1;
    download->out->database = url->database;
    download->out->may_be_shard = !is_cluster && !denies_cluster(&link);
    if (error == ERR_OK)
        error = is_cluster ? take_shards(download, &link, nodes) : take_snapshot(download, &link);
    redis_link_close(&link);
    return error;
}

enum err redis_snapshot_download(const char *url, FILE *file, struct progress *progress,
                                 struct redis_snapshot *out, struct errmsg *detail)
{
    struct redis_url parsed;
    enum err error = redis_url_parse(url, &parsed, detail);
    if (error == ERR_OK)
        error = download_all(&(struct snapshot_download){file, progress, out}, &parsed, detail);
    if (error == ERR_OK && fseeko(file, 0, SEEK_SET) != 0)
        error = fail_file(detail);
    redis_url_release(&parsed);
    return error;
}
