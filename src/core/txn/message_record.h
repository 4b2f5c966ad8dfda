// A message record carries the pub/sub messages of one transaction through replication (rule 86).
//
// It is the tombstone of a system record that never existed, with the messages in `long_key`. It is
// therefore persisted, resent and taken over with its transaction, and vanishes with the commit.
// The replication code does not interpret the messages.
#ifndef BRUSIO_CORE_TXN_MESSAGE_RECORD_H
#define BRUSIO_CORE_TXN_MESSAGE_RECORD_H

#include "model/store_key.h"

#define MESSAGE_RECORD_BYTES_MAX (64u << 20)

// Identifies a message record. The versions of a slot's records grow in the order of their commits.
struct message_id {
    uint32_t keyspace;
    uint16_t slot;
    struct stamp stamp;
};

void message_id_encode(struct buf *out, struct message_id id);
// Sets `in->failed` if the bytes are malformed.
struct message_id message_id_decode(struct cursor *in);

void message_record_name(struct store_key *out, struct message_id id);

static inline bool message_record_is_name(struct slice name)
{
    return name.length > STORE_KEY_PREFIX_BYTES && store_key_kind(name) == RECORD_SYSTEM &&
           name.bytes[STORE_KEY_PREFIX_BYTES] == SYSTEM_MESSAGES;
}

#endif
