#include "cli/client/redis_snapshot.h"

#include "cli/client/redis_link.h"
#include "cli/client/redis_shards.h"
#include "model/slot.h"

#include <errno.h>

// A key that moves between two shards might be in neither of their snapshots.
static enum err refuse_resharding(const struct redis_link *link)
{
    struct slice nodes = buf_slice(&link->text);
    for (struct redis_shard shard; redis_shards_next(&nodes, &shard);)
        if (shard.is_moving)
            return redis_link_fail(
                link, ERR_INVALID,
                "it is moving hash slots; import again when resharding has finished");
    return ERR_OK;
}

// Opens the link. If the server belongs to a Redis Cluster, `text` gets the list of its nodes.
static enum err begin_download(struct redis_link *link)
{
    enum err error = redis_link_open(link);
    if (error == ERR_OK)
        error = redis_link_call(link, (const char *const[]){"CLUSTER", "NODES"}, 2);
    if (error == ERR_OK && redis_link_replied(link, "$"))
        error = redis_link_read_text(link);
    return error == ERR_OK ? refuse_resharding(link) : error;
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
    return redis_link_fail_refused(
        link, "if the server allows neither SYNC nor PSYNC, import one of its RDB files instead");
}

static enum err take_snapshot(struct redis_link *link, FILE *file, struct progress *progress)
{
    enum err error = request_snapshot(link);
    return error == ERR_OK ? redis_link_copy_snapshot(link, file, progress) : error;
}

// --- Redis Cluster

// A certificate usually names the host, so TLS prefers an announced host name.
static void set_shard_address(struct redis_link *link, const struct redis_shard *shard)
{
    bool uses_name = link->url->has_tls && shard->hostname.length > 0;
    struct slice host = uses_name ? shard->hostname : shard->address;
    bool is_ipv6 = host.length > 0 && memchr(host.bytes, ':', host.length) != NULL;
    snprintf(link->address, sizeof link->address, is_ipv6 ? "[%.*s]:%.*s" : "%.*s:%.*s",
             (int)host.length, (const char *)host.bytes, (int)shard->port.length,
             (const char *)shard->port.bytes);
    for (char *at = link->address; *at != '\0'; at++)
        if (*at < ' ' || *at > '~')
            *at = '?';
}

static enum err take_other_shard(const struct redis_link *first, const struct redis_shard *shard,
                                 FILE *file, struct progress *progress)
{
    struct errmsg reason = {""};
    struct redis_link link = {.url = first->url, .detail = &reason};
    set_shard_address(&link, shard);
    enum err error = begin_download(&link);
    if (error == ERR_OK)
        error = take_snapshot(&link, file, progress);
    redis_link_close(&link);
    if (error == ERR_OK)
        return ERR_OK;
    return errmsg_set(first->detail, error,
                      "%.340s\nThat server is another primary of the Redis Cluster. To import one "
                      "shard only, pipe 'redis-cli --rdb -' into 'brusio import -'.",
                      reason.text);
}

// The first server goes first, because it may close a connection that stays idle.
static enum err take_shards(struct redis_link *first, FILE *file, struct progress *progress,
                            struct redis_snapshot *out)
{
    struct redis_shard shard;
    enum err error = ERR_OK;
    uint64_t slot_count = 0;
    for (struct slice nodes = buf_slice(&first->text);
         error == ERR_OK && redis_shards_next(&nodes, &shard);) {
        slot_count += shard.slot_count;
        out->count++;
        if (shard.is_self)
            error = take_snapshot(first, file, progress);
    }
    for (struct slice nodes = buf_slice(&first->text);
         error == ERR_OK && redis_shards_next(&nodes, &shard);)
        if (!shard.is_self)
            error = take_other_shard(first, &shard, file, progress);
    out->missing_slots = slot_count < SLOTS ? (unsigned)(SLOTS - slot_count) : 0;
    if (out->count == 0)
        return redis_link_fail(first, ERR_INVALID,
                               "no node of its Redis Cluster serves a hash slot");
    return error;
}

static enum err download_all(const struct redis_url *url, FILE *file, struct progress *progress,
                             struct redis_snapshot *out, struct errmsg *detail)
{
    struct redis_link link = {.url = url, .detail = detail};
    enum err error = begin_download(&link);
    bool is_cluster = link.text.length > 0;
    bool may_be_shard = error == ERR_OK && !is_cluster &&
                        strstr((const char *)link.line.bytes, "cluster support disabled") == NULL;
    *out = (struct redis_snapshot){
        .count = is_cluster ? 0 : 1, .database = url->database, .may_be_shard = may_be_shard};
    if (error == ERR_OK)
        error = is_cluster ? take_shards(&link, file, progress, out)
                           : take_snapshot(&link, file, progress);
    redis_link_close(&link);
    return error;
}

enum err redis_snapshot_download(const char *url, FILE *file, struct progress *progress,
                                 struct redis_snapshot *out, struct errmsg *detail)
{
    struct redis_url parsed;
    enum err error = redis_url_parse(url, &parsed, detail);
    if (error == ERR_OK)
        error = download_all(&parsed, file, progress, out, detail);
    if (error == ERR_OK && fseeko(file, 0, SEEK_SET) != 0)
        error = errmsg_set(detail, ERR_IO, "cannot read the temporary file: %s", strerror(errno));
    redis_url_release(&parsed);
    return error;
}
