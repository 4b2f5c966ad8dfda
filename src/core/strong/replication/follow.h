// Adds the commits of strong keyspaces to the change feed (commits.h).
#ifndef BRUSIO_CORE_STRONG_REPLICATION_FOLLOW_H
#define BRUSIO_CORE_STRONG_REPLICATION_FOLLOW_H

#include "core/strong/replication/replication.h"

// Appends the change feed entry of a write, if it has one, for follow_publish.
void follow_append(struct buf *commits, const struct txn_write *write);
void follow_publish(struct replication *replication, struct slice commits);
void follow_on_map(struct replication *replication);

#endif
