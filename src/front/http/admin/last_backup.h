// The time of the last complete backup that was taken through this node. Only the client knows
// that the file has reached its disk, so it reports that with POST /v1/last-backup. It reports
// the start and the success of a restore rehearsal with POST /v1/last-rehearsal.
#ifndef BRUSIO_FRONT_HTTP_ADMIN_LAST_BACKUP_H
#define BRUSIO_FRONT_HTTP_ADMIN_LAST_BACKUP_H

#include "front/http/server/exchange.h"

void handle_last_backup(struct exchange *exchange);
void handle_last_rehearsal(struct exchange *exchange);

void last_backup_append_metric(struct buf *out, const struct gossip *gossip);

#endif
