#include "store/wal/log_checkpoint.h"

#include "store/common/store_directory.h"
#include "store/wal/store_log.h"
#include "base/check.h"

// The stored checkpoint is the WAL sequence number in host byte order. If a WAL exists, one zero
// byte follows, and then the flush progress of each memtable shard (`ranges`).
enum { NUMBER_BYTES = sizeof(uint64_t) };

_Static_assert(NUMBER_BYTES + 1 + LOG_CHECKPOINT_RANGES_BYTES_MAX == LOG_CHECKPOINT_BYTES_MAX,
               "the checkpoint is a number, a flag byte and the ranges");

struct slice log_checkpoint_key(void)
{
    static const uint8_t name[] = "\0brusio.log flushed";
    return slice_of(name, sizeof name - 1);
}

enum err log_checkpoint_read(const struct store *store, struct log_checkpoint *out)
{
    struct slice found;
    *out = (struct log_checkpoint){0};
    enum err error =
        store->ops->get(store->self, STORE_META, log_checkpoint_key(), &found, STORE_PLAIN);
    if (error != ERR_OK)
        return error == ERR_NOT_FOUND ? ERR_OK : error;
    if (found.length < NUMBER_BYTES)
        return ERR_CORRUPT;
    memcpy(&out->sequence, found.bytes, NUMBER_BYTES);
    out->has_log = found.length > NUMBER_BYTES;
    if (out->has_log)
        out->ranges = slice_of(found.bytes + NUMBER_BYTES + 1, found.length - NUMBER_BYTES - 1);
    return ERR_OK;
}

struct slice log_checkpoint_value(struct log_checkpoint checkpoint,
                                  uint8_t bytes[LOG_CHECKPOINT_BYTES_MAX])
{
    memcpy(bytes, &checkpoint.sequence, NUMBER_BYTES);
    bytes[NUMBER_BYTES] = 0;
    if (!checkpoint.has_log)
        return slice_of(bytes, NUMBER_BYTES);
    CHECK(checkpoint.ranges.length <= LOG_CHECKPOINT_RANGES_BYTES_MAX);
    if (checkpoint.ranges.length > 0)
        memcpy(bytes + NUMBER_BYTES + 1, checkpoint.ranges.bytes, checkpoint.ranges.length);
    return slice_of(bytes, NUMBER_BYTES + 1 + checkpoint.ranges.length);
}

void log_checkpoint_put(const struct store *store, struct log_checkpoint checkpoint)
{
    uint8_t bytes[LOG_CHECKPOINT_BYTES_MAX];
    store->ops->put(store->self, STORE_META, log_checkpoint_key(),
                    log_checkpoint_value(checkpoint, bytes));
}

enum err log_checkpoint_missing_wal(const char *where, struct errmsg *detail)
{
    return errmsg_set(detail, ERR_CORRUPT,
                      "the write-ahead log of %s, which holds the latest writes, is missing "
                      "(the files %s, %s and %s): put "
                      "them back, or " STORE_REMEDY,
                      where, LOG_MARK_FILE, STORE_LOG_FILE_0, STORE_LOG_FILE_1);
}
