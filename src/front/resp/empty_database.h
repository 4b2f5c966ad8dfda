// Answers reads in a database below 16 that has no keyspace yet (model/database.h).
#ifndef BRUSIO_FRONT_RESP_EMPTY_DATABASE_H
#define BRUSIO_FRONT_RESP_EMPTY_DATABASE_H

#include "front/resp/resp.h"

// Answers a request that only reads, and whose keyspace is KEYSPACE_NOT_CREATED.
void empty_database_read(struct resp *resp, const struct request *request, host_reply *respond,
                         void *context);

#endif
