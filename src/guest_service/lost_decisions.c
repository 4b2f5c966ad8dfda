#include "guest_service/lost_decisions.h"

#include "adapter/os/file_note.h"
#include "base/base64.h"
#include "base/log.h"
#include "base/utf8.h"
#include "core/guest/recovery/guest_decisions.h"
#include "core/space/forecast.h"
#include "guest_service/guest_files.h"
#include "json/members.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>

enum { FILE_BYTES_MAX = 1 << 30 };

struct listing {
    struct buf lines;
    uint64_t count;
};

static void put_bytes(json_t *line, const char *name, const char *base64_name, struct slice bytes)
{
    struct buf base64;
    if (utf8_is_valid(bytes)) {
        members_put(line, name,
                    json_stringn(bytes.length > 0 ? (const char *)bytes.bytes : "", bytes.length));
        return;
    }
    buf_init(&base64, 2 * FIRST_WINS_VALUE_BYTES_MAX);
    base64_append(&base64, bytes);
    members_put(line, base64_name, json_stringn((const char *)base64.bytes, base64.length));
    buf_release(&base64);
}

static void add_line(void *context, const struct lost_decision *decision)
{
    static const char *const events[] = {
        [LOST_PUT] = "put", [LOST_DELETE] = "delete", [LOST_REJECTION] = "rejected"};
    struct listing *listing = context;
    char version[STAMP_TEXT_BYTES];
    if (decision->kind == LOST_REPLACED || decision->kind == LOST_OUTCOME || decision->is_settled ||
        decision->expiry_ms == EXPIRY_MARKER_MS)
        return;
    json_t *line = json_object();
    stamp_format(decision->write.version, version);
    members_put(line, "event", json_string(events[decision->kind]));
    put_bytes(line, "key", "key_base64", decision->write.key);
    members_put(line, "version", json_string(version));
    put_bytes(line, "value", "value_base64", decision->value);
    if (decision->expiry_ms != 0)
        members_put(line, "expires", members_new_time(decision->expiry_ms));
    members_write(&listing->lines, line);
    buf_append_u8(&listing->lines, '\n');
    listing->count++;
}

enum err lost_decisions_save(const char *directory, const struct store *store,
                             struct guest_former *former, struct replica *successor)
{
    const char *keyspace = successor->primary.keyspace->name;
    struct listing listing = {.count = 0};
    char name[NAME_MAX];
    snprintf(name, sizeof name, "lost-%s.jsonl", keyspace);
    buf_init(&listing.lines, FILE_BYTES_MAX);
    enum err error = guest_decisions_find_lost(store, former, successor, add_line, &listing);
    if (error == ERR_OK && listing.count > 0)
        error = listing.lines.overflown
                    ? ERR_TOO_LARGE
                    : file_note_replace_in(directory, name, buf_slice(&listing.lines));
    if (error == ERR_OK && listing.count > 0)
        log_line(LOG_WARNING,
                 "the cluster has lost %" PRIu64 " of the decisions in keyspace \"%s\"; "
                 "they are listed in %s%s, and %s",
                 listing.count, keyspace, directory, name,
                 former->upload.list.length > 0
                     ? "will be offered to `brusio keyspaces resume`"
                     : "you must repeat them before the keyspace is used again");
    buf_release(&listing.lines);
    return error;
}
