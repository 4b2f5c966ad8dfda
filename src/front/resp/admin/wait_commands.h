// WAIT and WAITAOF, which report how many copies the acknowledged writes have.
//
// Every in-sync replica has applied a write before it is acknowledged, so WAIT never blocks.
// WAITAOF asks these replicas for a sync barrier (host_request_sync), and repeats its query until
// enough of them report that the barrier is durable.
//
// The string of QUERY_SYNC is the set of the nodes that must start a barrier. An answer has the
// node's id, its epoch, the token of the new barrier (or 0) and its durable token, all as varints.
#ifndef BRUSIO_FRONT_RESP_ADMIN_WAIT_COMMANDS_H
#define BRUSIO_FRONT_RESP_ADMIN_WAIT_COMMANDS_H

#include "front/resp/connection/client.h"

void wait_answer_sync(struct resp *resp, struct slice item, struct buf *answer);

#endif
