// A member stores the write of another node whose client is waiting (rules R52 and R53), and
// acknowledges it once it is durable. write_replies.h is the sending side.
#ifndef BRUSIO_CORE_GOSSIP_WRITE_COPIES_H
#define BRUSIO_CORE_GOSSIP_WRITE_COPIES_H

#include "core/gossip/replica.h"

void write_copies_on_message(struct gossip *gossip, struct effects *effects, uint64_t peer,
                             const struct message_write_copy *copy);

#endif
