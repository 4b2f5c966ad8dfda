// A built-in database can always be selected, but its keyspace is created only on first use
// (model/database.h). This module answers reads of such a database as if it were empty.
#ifndef BRUSIO_FRONT_RESP_CONNECTION_EMPTY_DATABASE_H
#define BRUSIO_FRONT_RESP_CONNECTION_EMPTY_DATABASE_H

#include "front/resp/connection/resp.h"

// Answers a read-only request for a database whose keyspace has not been created yet, as if the
// database were empty.
void empty_database_read(struct resp *resp, const struct request *request, host_reply *respond,
                         void *context);

#endif
