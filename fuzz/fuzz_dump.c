// Restores any bytes as a DUMP payload whose checksum is not checked. An error must leave the key
// absent, and a restored value must survive another DUMP and RESTORE.
#include "base/check.h"
#include "core/command/dump.h"
#include "memory_source.h"

// Restores a payload and dumps the result into `out`. Returns false if the payload is refused.
static bool restore_and_dump(struct slice payload, struct buf *out)
{
    struct memory_source source;
    struct key key;
    memory_source_init(&source, 1);
    struct txn *txn = memory_source_begin(&source);
    (void)key_open(txn, slice_of_text("key"), &key);
    enum err error = dump_restore(txn, &key, payload, 0);
    if (txn->error == ERR_OK)
        CHECK(key_open(txn, slice_of_text("key"), &key) == (error == ERR_OK));
    if (error == ERR_OK && txn->error == ERR_OK) {
        dump_write(txn, &key, out);
        CHECK(txn->error == ERR_OK || txn->error == ERR_TOO_LARGE);
    }
    bool is_restored = error == ERR_OK && txn->error == ERR_OK;
    memory_source_release(&source);
    return is_restored;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    static const uint8_t end[10] = {80}; // the newest version, and no checksum
    struct buf payloads[3];
    for (size_t i = 0; i < 3; i++)
        buf_init(&payloads[i], SIZE_MAX);
    buf_append(&payloads[0], bytes, length);
    buf_append(&payloads[0], end, sizeof end);
    if (restore_and_dump(buf_slice(&payloads[0]), &payloads[1])) {
        CHECK(restore_and_dump(buf_slice(&payloads[1]), &payloads[2]));
        CHECK(payloads[1].length == payloads[2].length);
    }
    for (size_t i = 0; i < 3; i++)
        buf_release(&payloads[i]);
    return 0;
}
