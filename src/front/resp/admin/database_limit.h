// The size limit and the eviction policy of the selected database, which Redis clients know as
// maxmemory and maxmemory-policy.
#ifndef BRUSIO_FRONT_RESP_ADMIN_DATABASE_LIMIT_H
#define BRUSIO_FRONT_RESP_ADMIN_DATABASE_LIMIT_H

#include "front/resp/connection/client.h"

// Returns the options of the selected database, or the defaults if it has no strong keyspace.
struct keyspace_options database_limit_get(const struct client *client);

// Ignores the case of `name`.
bool database_limit_parse_policy(struct slice name, enum eviction_policy *out);

// Sets the options whose bits are in `which`, and then calls `succeed`. After a failure, replies
// with an error instead. It occupies `client->task.work` and `client->task.step` until then.
void database_limit_set(struct client *client, const struct keyspace_options *options,
                        unsigned which, client_step *succeed);

// Sets `resp->limits` from the node's settings.
void database_limit_init(struct resp *resp);
// Gives the existing databases those of `resp->limits` that have changed since the node's last run.
// A database keeps a value that differs from the previous setting, because an operator has chosen
// it. Call it periodically.
void database_limit_apply_settings(struct resp *resp);

#endif
