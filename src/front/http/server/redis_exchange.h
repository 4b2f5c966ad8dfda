// A call to the node's Redis server (front/entry/redis_call.h) on behalf of an exchange.
#ifndef BRUSIO_FRONT_HTTP_SERVER_REDIS_EXCHANGE_H
#define BRUSIO_FRONT_HTTP_SERVER_REDIS_EXCHANGE_H

#include "front/http/server/exchange.h"

// Prepares a call with the exchange's token. `call->context` is the exchange. `finish` must call
// exchange_go_on. The caller releases the call with redis_exchange_release.
void redis_exchange_init(struct redis_call *call, struct exchange *exchange,
                         void (*finish)(struct redis_call *call));
void redis_exchange_release(struct redis_call *call);

// Finds the keyspace that the path names and its database number, or fails the exchange.
bool redis_exchange_find_database(struct exchange *exchange, uint32_t *keyspace,
                                  uint32_t *database);

// Starts the call, for which the exchange then waits, or fails the exchange. The exchange's body is
// freed. The struct can be used for another call after this one has finished.
void redis_exchange_start(struct redis_call *call);

// Returns whether a finished call has one reply for each command. If not, fails the exchange.
bool redis_exchange_check_replies(const struct redis_call *call);

#endif
