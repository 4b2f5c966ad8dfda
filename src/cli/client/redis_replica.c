#include "cli/client/redis_replica.h"

#include "base/check.h"
#include "base/integer.h"
#include "cli/client/redis_info.h"
#include "cli/client/redis_link.h"
#include "cli/util/file.h"
#include "cli/util/interrupt.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>

enum {
    ID_BYTES = 40,
    ACKNOWLEDGE_MS = 100,
    RECONNECT_MS = 200,
    DISCONNECTED_MS_MAX = 5 * 60 * 1000,
    READ_BYTES = 128 << 10,
    FREED_BYTES = 16 << 20, // the temporary file's space is freed in steps of this size
};

#define PERMISSIONS                                                                                \
    "--follow needs the commands INFO, PSYNC and REPLCONF; if the provider forbids them, "         \
    "stop the application, and import without --follow"

struct redis_replica {
    struct redis_url url;
    uint64_t start; // the primary's replication offset at the snapshot
    FILE *spool;
    uint64_t read;
    bool has_thread;
    pthread_t thread;

    struct buf info; // of the primary at the snapshot, which lists its replicas

    pthread_mutex_t id_mutex;
    char address[REDIS_ADDRESS_BYTES]; // of the server that sends the stream; changes with `id`
    char id[ID_BYTES + 1];             // of the primary's history; only the thread changes it
    _Atomic uint64_t received;
    _Atomic uint64_t acknowledged;
    _Atomic bool is_connected;
    _Atomic bool is_closing;
    _Atomic enum err error; // why the thread has ended

    // These belong to the thread until it has set `error`.
    struct redis_link link;
    struct errmsg problem;
};

// --- INFO

// Connects to `link->address`, and reads the server's INFO.
static enum err reopen(struct redis_link *link)
{
    redis_link_close(link);
    enum err error = redis_link_open(link);
    if (error == ERR_OK)
        error = redis_link_ask_info(link);
    return error == ERR_FORBIDDEN ? redis_link_fail_refused(link, PERMISSIONS) : error;
}

static bool reports(const struct redis_link *link, const char *name, const char *value)
{
    return redis_info_is(buf_slice(&link->info), name, value);
}

static enum err open_primary(struct redis_link *link)
{
    enum err error = reopen(link);
    if (error != ERR_OK)
        return error;
    if (reports(link, "cluster_enabled", "1"))
        return redis_link_fail(
            link, ERR_INVALID,
            "--follow does not support Redis Cluster; stop the application, and import without it");
    if (!reports(link, "role", "master"))
        return redis_link_fail(
            link, ERR_INVALID,
            "it is a replica, which may lack the last writes; follow its primary");
    return ERR_OK;
}

static enum err read_end(struct redis_replica *replica, const struct redis_link *link,
                         uint64_t *position)
{
    struct slice text = redis_info_value(buf_slice(&link->info), "master_repl_offset");
    uint64_t offset = 0;
    pthread_mutex_lock(&replica->id_mutex);
    bool is_same = reports(link, "master_replid", replica->id);
    pthread_mutex_unlock(&replica->id_mutex);
    if (!is_same || !integer_read_unsigned(text, &offset) || offset < replica->start)
        return redis_link_fail(link, ERR_NETWORK, "it has been restarted or replaced");
    *position = offset - replica->start;
    return ERR_OK;
}

// A former primary passes on the stream of its successor, but does not know where that ends.
static enum err ask_successor(struct redis_replica *replica, struct redis_link *link,
                              uint64_t *position)
{
    struct slice info = buf_slice(&link->info);
    redis_link_set_address(link, redis_info_value(info, "master_host"),
                           redis_info_value(info, "master_port"));
    enum err error = open_primary(link);
    if (error == ERR_OK)
        error = read_end(replica, link, position);
    if (error == ERR_OK)
        return ERR_OK;
    const struct errmsg reason = *link->detail;
    return errmsg_set(
        link->detail, ERR_FOREIGN,
        "the Redis server has become a replica, so follow its primary instead: %.400s",
        reason.text);
}

enum err redis_replica_find_end(struct redis_replica *replica, uint64_t *position,
                                struct errmsg *detail)
{
    struct redis_link link = {.url = &replica->url, .detail = detail};
    pthread_mutex_lock(&replica->id_mutex);
    memcpy(link.address, replica->address, sizeof link.address);
    pthread_mutex_unlock(&replica->id_mutex);
    enum err error = reopen(&link);
    if (error == ERR_OK)
        error = (reports(&link, "role", "master") ? read_end(replica, &link, position)
                                                  : ask_successor(replica, &link, position));
    redis_link_close(&link);
    return error;
}

// --- PSYNC

// Only Valkey accepts a version, without which it uses an older snapshot format.
static enum err send_psync(struct redis_link *link, const char *id, const char *offset)
{
    enum err error = redis_link_call(
        link, (const char *const[]){"REPLCONF", "capa", "eof", "capa", "psync2"}, 5);
    if (error == ERR_OK && !redis_link_replied(link, "+"))
        return redis_link_fail_refused(link, PERMISSIONS);
    if (error == ERR_OK)
        error = redis_link_call(link, (const char *const[]){"REPLCONF", "version", "9.0.0"}, 3);
    return error == ERR_OK ? redis_link_call(link, (const char *const[]){"PSYNC", id, offset}, 3)
                           : error;
}

// Returns the history's ID and what follows it, or NULL if the reply does not begin with `status`.
static const char *replied_id(const struct redis_link *link, const char *status)
{
    return redis_link_replied(link, status) && link->line.length > strlen(status) + ID_BYTES
               ? (const char *)link->line.bytes + strlen(status)
               : NULL;
}

static enum err download_snapshot(struct redis_replica *replica, FILE *file,
                                  struct progress *progress)
{
    struct redis_link *link = &replica->link;
    enum err error = open_primary(link);
    buf_append_slice(&replica->info, buf_slice(&link->info));
    if (error == ERR_OK)
        error = send_psync(link, "?", "-1");
    if (error != ERR_OK)
        return error;
    const char *id = replied_id(link, "+FULLRESYNC ");
    if (id == NULL || id[ID_BYTES] != ' ' ||
        !integer_read_unsigned(slice_of_text(id + ID_BYTES + 1), &replica->start))
        return redis_link_fail_refused(link, PERMISSIONS);
    memcpy(replica->id, id, ID_BYTES);
    error = redis_link_read_line(link);
    if (error == ERR_OK)
        error = redis_link_copy_snapshot(link, file, progress);
    if (error == ERR_OK && fseeko(file, 0, SEEK_SET) != 0)
        return errmsg_set(link->detail, ERR_IO, "cannot write a temporary file in $TMPDIR: %s",
                          strerror(errno));
    return error;
}

// A server with another history may have restarted empty. Copying it again would destroy what may
// now be the only copy of the data, so that is left to the operator.
static enum err request_rest(struct redis_replica *replica)
{
    struct redis_link *link = &replica->link;
    char offset[INTEGER_TEXT_BYTES_MAX + 1];
    snprintf(offset, sizeof offset, "%" PRIu64, replica->start + replica->received + 1);
    enum err error = send_psync(link, replica->id, offset);
    if (error != ERR_OK)
        return error;
    const char *id = replied_id(link, "+FULLRESYNC ");
    if (id != NULL && memcmp(id, replica->id, ID_BYTES) == 0)
        return redis_link_fail(link, ERR_MISMATCH,
                               "it has discarded writes while the connection was down; "
                               "a larger repl-backlog-size avoids that");
    if (id != NULL && reports(link, "master_replid2", replica->id))
        return redis_link_fail(link, ERR_FOREIGN,
                               "it has taken over, but cannot continue where the former primary "
                               "stopped; the failover may have lost writes that Brusio has");
    if (id != NULL)
        return redis_link_fail(
            link, ERR_FOREIGN,
            "it has been restarted or replaced; check that it still has its data");
    id = replied_id(link, "+CONTINUE ");
    if (id == NULL)
        return redis_link_fail_refused(link, PERMISSIONS);
    pthread_mutex_lock(&replica->id_mutex);
    memcpy(replica->id, id, ID_BYTES);
    memcpy(replica->address, link->address, sizeof replica->address);
    pthread_mutex_unlock(&replica->id_mutex);
    return ERR_OK;
}

// Connects to the replica that has been promoted in place of the primary, if there is one.
static bool find_promoted(struct redis_replica *replica)
{
    struct redis_link *link = &replica->link;
    struct slice info = buf_slice(&replica->info);
    for (struct slice name, value; redis_info_next(&info, "slave", &name, &value);) {
        struct slice port = redis_info_part(value, "port");
        if (port.length == 0 || slice_equal(port, slice_of_text("0")))
            continue;
        redis_link_set_address(link, redis_info_part(value, "ip"), port);
        if (open_primary(link) == ERR_OK && (reports(link, "master_replid2", replica->id) ||
                                             reports(link, "master_replid", replica->id)))
            return true;
    }
    return false;
}

static bool is_final(enum err error)
{
    return error == ERR_IO || error == ERR_MISMATCH || error == ERR_FOREIGN;
}

static enum err resume(struct redis_replica *replica)
{
    memcpy(replica->link.address, replica->address, sizeof replica->address);
    enum err error = reopen(&replica->link);
    if (error == ERR_OK)
        error = request_rest(replica);
    if (error == ERR_OK || is_final(error))
        return error;
    const struct errmsg reason = replica->problem;
    if (find_promoted(replica))
        return request_rest(replica);
    replica->problem = reason;
    return error;
}

// --- the thread

static enum err save_snapshot(struct redis_replica *replica)
{
    struct buf *bytes = &replica->link.received;
    if (bytes->length > 0 &&
        (fwrite(bytes->bytes, 1, bytes->length, replica->spool) != bytes->length ||
         fflush(replica->spool) != 0))
        return errmsg_set(&replica->problem, ERR_IO,
                          "cannot write the replication stream to a temporary file in $TMPDIR: %s",
                          strerror(errno));
    replica->received += bytes->length;
    buf_clear(bytes);
    return ERR_OK;
}

static enum err send_acknowledgment(struct redis_replica *replica)
{
    char offset[INTEGER_TEXT_BYTES_MAX + 1];
    snprintf(offset, sizeof offset, "%" PRIu64, replica->start + replica->acknowledged);
    return redis_link_send(&replica->link, (const char *const[]){"REPLCONF", "ACK", offset}, 3);
}

static enum err copy_stream(struct redis_replica *replica)
{
    enum err error = ERR_OK;
    replica->is_connected = true;
    for (uint64_t due_ms = 0; error == ERR_OK && !replica->is_closing;) {
        error = save_snapshot(replica);
        if (error == ERR_OK && interrupt_now_ms() >= due_ms) {
            due_ms = interrupt_now_ms() + ACKNOWLEDGE_MS;
            error = send_acknowledgment(replica);
        }
        if (error == ERR_OK)
            error = redis_link_receive(&replica->link);
    }
    replica->is_connected = false;
    return error;
}

static void *run(void *context)
{
    struct redis_replica *replica = context;
    enum err error = ERR_OK;
    while (error == ERR_OK && !replica->is_closing) {
        error = copy_stream(replica);
        uint64_t until_ms = interrupt_now_ms() + DISCONNECTED_MS_MAX;
        for (uint64_t pause_ms = 0; error != ERR_OK && !is_final(error) && !replica->is_closing &&
                                    interrupt_now_ms() < until_ms;
             pause_ms = RECONNECT_MS) {
            interrupt_sleep(pause_ms);
            error = resume(replica);
        }
    }
    redis_link_close(&replica->link);
    replica->error = error;
    return NULL;
}

// --- the reader

enum err redis_replica_open(const char *url, FILE *file, struct progress *progress,
                            struct redis_snapshot *snapshot, struct redis_replica **out,
                            struct errmsg *detail)
{
    struct redis_replica *replica = *out = memory_zeroed(1, sizeof *replica);
    CHECK(pthread_mutex_init(&replica->id_mutex, NULL) == 0);
    replica->link = (struct redis_link){.url = &replica->url, .detail = detail};
    buf_init(&replica->info, SIZE_MAX);
    enum err error = redis_url_parse(url, &replica->url, detail);
    if (error == ERR_OK)
        error = file_open_temporary(&replica->spool, detail);
    if (error == ERR_OK)
        error = download_snapshot(replica, file, progress);
    if (error != ERR_OK)
        return error;
    snapshot->count = 1;
    snapshot->database = replica->url.database;
    buf_append_slice(&snapshot->info, buf_slice(&replica->info));
    replica->link.detail = &replica->problem;
    replica->is_connected = true;
    replica->has_thread = pthread_create(&replica->thread, NULL, run, replica) == 0;
    return replica->has_thread ? ERR_OK : errmsg_set(detail, ERR_IO, "cannot start a thread");
}

void redis_replica_close(struct redis_replica *replica)
{
    if (replica == NULL)
        return;
    replica->is_closing = true;
    if (replica->has_thread)
        pthread_join(replica->thread, NULL);
    redis_link_close(&replica->link);
    if (replica->spool != NULL)
        fclose(replica->spool);
    buf_release(&replica->info);
    redis_url_release(&replica->url);
    pthread_mutex_destroy(&replica->id_mutex);
    free(replica);
}

enum err redis_replica_read(struct redis_replica *replica, struct buf *out, struct errmsg *detail)
{
    enum err error = replica->error; // before `received`, which is final once this is set
    uint64_t unread = replica->received - replica->read;
    size_t length = unread < READ_BYTES ? (size_t)unread : READ_BYTES;
    int descriptor = fileno(replica->spool);
    if (length == 0)
        return error == ERR_OK ? ERR_OK : errmsg_set(detail, error, "%s", replica->problem.text);
    uint8_t *space = buf_extend(out, length);
    if (space == NULL)
        return errmsg_set(detail, ERR_TOO_LARGE, "a command of the Redis server exceeds %zu bytes",
                          out->max);
    if (pread(descriptor, space, length, (off_t)replica->read) != (ssize_t)length)
        return errmsg_set(detail, ERR_IO, "cannot read the temporary file: %s", strerror(errno));
    replica->read += length;
    // If the file system cannot do this, the file only stays larger.
    if (replica->read % FREED_BYTES < length)
        (void)fallocate(descriptor, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0,
                        (off_t)replica->read);
    return ERR_OK;
}

void redis_replica_acknowledge(struct redis_replica *replica, uint64_t position)
{
    replica->acknowledged = position;
}

uint64_t redis_replica_received(const struct redis_replica *replica)
{
    return replica->received;
}

bool redis_replica_is_connected(const struct redis_replica *replica)
{
    return replica->is_connected;
}
