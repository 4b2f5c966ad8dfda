// Limits what a personal token can store in one channel, to the quota of a person's devices (rule
// R27). All of the person's notes count, wherever they were written. Deletes are never refused.
//
// A node counts the notes in its replica whenever the person has written a sixteenth of the quota
// through it, so most people cause no count. A person can exceed the quota by that much per node
// and restart.
#ifndef BRUSIO_FRONT_HTTP_SERVER_PERSONAL_QUOTA_H
#define BRUSIO_FRONT_HTTP_SERVER_PERSONAL_QUOTA_H

#include "front/http/server/exchange.h"

// Returns whether a request that personal_narrow has allowed is within the person's quota, and if
// so charges it.
bool personal_quota_charge(const struct exchange *exchange, const struct request *request);

// Sets the response for a write that personal_quota_charge has refused.
void personal_quota_fail(struct exchange *exchange);

#endif
