#include "store/wal/log_note.h"

#include "store/common/store_directory.h"
#include "store/wal/store_log.h"
#include "base/check.h"

// The number, as the machine has it; one byte behind it when there is a log, and then the ranges.
enum { NUMBER_BYTES = sizeof(uint64_t) };

_Static_assert(NUMBER_BYTES + 1 + LOG_NOTE_RANGES_BYTES_MAX == LOG_NOTE_BYTES_MAX,
               "a number, a byte, and ranges");

struct slice log_note_name(void)
{
    static const uint8_t name[] = "\0brusio.log flushed";
    return slice_of(name, sizeof name - 1);
}

enum err log_note_read(const struct store *store, struct log_note *out)
{
    struct slice found;
    *out = (struct log_note){0};
    enum err error = store->ops->get(store->self, STORE_META, log_note_name(), &found);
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

struct slice log_note_value(struct log_note note, uint8_t bytes[LOG_NOTE_BYTES_MAX])
{
    memcpy(bytes, &note.sequence, NUMBER_BYTES);
    bytes[NUMBER_BYTES] = 0;
    if (!note.has_log)
        return slice_of(bytes, NUMBER_BYTES);
    CHECK(note.ranges.length <= LOG_NOTE_RANGES_BYTES_MAX);
    if (note.ranges.length > 0)
        memcpy(bytes + NUMBER_BYTES + 1, note.ranges.bytes, note.ranges.length);
    return slice_of(bytes, NUMBER_BYTES + 1 + note.ranges.length);
}

void log_note_put(const struct store *store, struct log_note note)
{
    uint8_t bytes[LOG_NOTE_BYTES_MAX];
    store->ops->put(store->self, STORE_META, log_note_name(), log_note_value(note, bytes));
}

enum err log_note_is_missed(const char *where, struct errmsg *detail)
{
    return errmsg_set(
        detail, ERR_CORRUPT,
        "%s lacks its log, and with it the last writes (the files %s, %s and %s): put "
        "them back, or " STORE_REMEDY,
        where, LOG_MARK_FILE, STORE_LOG_FILE_0, STORE_LOG_FILE_1);
}
