// Any bytes are a message of the guest port, a guest's credentials, an invitation link, sync
// records or a grant's name, or they are rejected. A message that is accepted encodes to the same
// bytes, and nothing passes a signature check.
#include "adapter/guest_port/guest_enrollment.h"
#include "base/check.h"
#include "cli/client/invitation_link.h"
#include "core/gossip/keyspace_grant.h"
#include "core/gossip/sync_record.h"
#include "core/guest/guest_contacts.h"
#include "core/guest/guest_message.h"
#include "core/guest/guest_view.h"
#include "core/guest/recovery/lost_list.h"
#include "input.h"

static void try_lost_list(struct slice bytes)
{
    struct knowledge seen;
    struct lost_piece piece;
    struct buf again;
    if (lost_list_decode_piece(bytes, &piece))
        CHECK(piece.bytes.length > 0 && piece.offset + piece.bytes.length <= piece.list_bytes);
    if (!lost_list_is_valid(bytes))
        return;
    struct cursor in = lost_list_open(bytes, &seen);
    buf_init(&again, bytes.length);
    lost_list_encode(&again, &seen, cursor_bytes(&in, cursor_left(&in)));
    CHECK(!again.overflown && lost_list_is_valid(buf_slice(&again)));
    buf_release(&again);
    knowledge_release(&seen);
}

static void try_message(struct slice bytes)
{
    struct guest_message message;
    struct buf again;
    try_lost_list(bytes);
    if (guest_message_decode(bytes, &message) != ERR_OK)
        return;
    buf_init(&again, bytes.length);
    guest_message_encode(&again, &message);
    CHECK(slice_equal(buf_slice(&again), bytes));
    buf_release(&again);
}

static void try_contacts(struct slice bytes)
{
    struct guest_contacts contacts = {.count = 0};
    struct guest_contact contact;
    for (struct cursor in = cursor_of(bytes); guest_contact_next(&in, &contact);) {
        guest_contacts_note(&contacts, &contact);
        CHECK(contacts.count <= GUEST_CONTACTS_MAX && contacts.items[0].device == contact.device);
    }
}

static void try_view(struct slice bytes)
{
    static struct cluster_map map;
    const struct signing_key authority = {{1}};
    CHECK(guest_view_decode(bytes, &authority, &map) != ERR_OK);
}

static void try_enrollment(struct slice bytes)
{
    struct guest_application application;
    struct guest_admission admission;
    struct errmsg detail;
    if (guest_application_decode(bytes, &application) == ERR_OK)
        CHECK(application.name.length <= GUEST_NAME_BYTES_MAX);
    if (guest_admission_decode(bytes, &admission, &detail) == ERR_OK)
        CHECK(admission.person != 0 && admission.chain.length <= GUEST_CHAIN_BYTES_MAX);
}

static void try_credentials(struct slice bytes)
{
    struct guest_credentials credentials;
    struct buf again;
    if (guest_credentials_decode(bytes, &credentials) != ERR_OK)
        return;
    buf_init(&again, bytes.length);
    guest_credentials_encode(&again, &credentials);
    CHECK(slice_equal(buf_slice(&again), bytes));
    buf_release(&again);
}

static void try_link(struct slice bytes)
{
    struct invitation_link link;
    if (invitation_link_parse(bytes, &link, NULL) == ERR_OK)
        CHECK(link.addresses[0] != '\0' && strlen(link.addresses) < sizeof link.addresses);
}

static void try_sync_records(struct slice bytes)
{
    struct sync_record record;
    struct buf again;
    buf_init(&again, bytes.length);
    for (struct cursor in = cursor_of(bytes); sync_record_next(&in, &record);) {
        size_t before = again.length;
        sync_record_encode(&again, &record);
        CHECK(again.length - before <= SYNC_RECORD_BYTES_MAX);
        CHECK(!again.overflown && slice_begins(bytes, buf_slice(&again)));
    }
    buf_release(&again);
}

static void try_grant(struct slice bytes)
{
    uint32_t id = keyspace_grant_id(bytes);
    struct keyspace_grant grant = keyspace_grant_of(id, 0);
    CHECK(keyspace_grant_id(slice_of_text(grant.channel)) == id);
    CHECK(id == 0 || bytes.length == strlen(grant.channel));
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    static void (*const targets[])(struct slice) = {try_message,      try_contacts,    try_view,
                                                    try_enrollment,   try_credentials, try_link,
                                                    try_sync_records, try_grant};
    struct cursor input = cursor_of(slice_of(bytes, length));
    size_t target = input_below(&input, sizeof targets / sizeof *targets);
    targets[target](input_rest(&input));
    return 0;
}
