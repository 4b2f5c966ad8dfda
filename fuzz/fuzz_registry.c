// The decoders of registry entries and control records accept any bytes, and a decoded value
// encodes to the same bytes. A restore accepts any batch.
#include "base/check.h"
#include "people/transfer.h"

static void expect_encoded(struct buf *encoded, struct slice value)
{
    CHECK(slice_equal(buf_slice(encoded), value));
    buf_clear(encoded);
}

static void check_entry(struct slice key, struct slice value)
{
    static struct person person;
    struct invitation invitation;
    struct moderation moderation;
    struct registry_root root;
    struct control_record record;
    struct slice rest;
    struct buf encoded;
    buf_init(&encoded, ENTRY_VALUE_BYTES_MAX);
    entry_kind_of(key, &rest);
    if (entry_decode_person(rest, value, &person) == ERR_OK) {
        person_encode(&encoded, &person);
        expect_encoded(&encoded, value);
    }
    if (invitation_decode(value, &invitation) == ERR_OK) {
        invitation_encode(&encoded, &invitation);
        expect_encoded(&encoded, value);
    }
    if (moderation_decode(rest, value, &moderation) == ERR_OK) {
        moderation_encode(&encoded, &moderation);
        expect_encoded(&encoded, value);
    }
    if (registry_root_decode(value, &root) == ERR_OK) {
        registry_root_encode(&encoded, &root);
        expect_encoded(&encoded, value);
    }
    enum control_kind kind = control_key_kind(key);
    if (kind != CONTROL_NONE &&
        control_record_decode(kind, control_key_subject(key), value, &record) == ERR_OK) {
        control_record_encode(&encoded, &record);
        expect_encoded(&encoded, value);
    }
    buf_release(&encoded);
}

static void check_histories(struct slice bytes)
{
    struct cursor channels;
    struct buf batch;
    buf_init(&batch, ENTRY_VALUE_BYTES_MAX);
    if (transfer_read_histories(bytes, &batch, &channels) == ERR_OK)
        CHECK(cursor_left(&channels) == bytes.length - SIGNING_SECRET_BYTES);
    buf_release(&batch);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    static struct draft draft;
    struct slice batch = slice_of(bytes, length);
    struct cursor in = cursor_of(batch);
    struct errmsg detail;
    struct slice key = cursor_counted(&in);
    struct slice value = cursor_counted(&in);
    if (!in.failed)
        check_entry(key, value);
    check_histories(batch);
    if (change_restore(&draft, &batch, &detail) == ERR_OK && draft_has_writes(&draft)) {
        struct buf parts;
        CHECK(draft_commit_request(&draft, 1, &parts).value.length > 0);
        buf_release(&parts);
    }
    draft_clear(&draft);
    return 0;
}
