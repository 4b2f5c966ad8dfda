// Runs changes and listings of the registry of people (people/registry.h) for an HTTP request.
//
// Each function calls `then` after the operation has succeeded, and sends the error response
// otherwise. The operation's argument must be stored in `exchange->work`, which outlives the
// operation.
#ifndef BRUSIO_FRONT_HTTP_SERVER_REGISTRY_CALL_H
#define BRUSIO_FRONT_HTTP_SERVER_REGISTRY_CALL_H

#include "front/http/server/exchange.h"
#include "people/registry.h"

void registry_call_change(struct exchange *exchange, registry_change *change, void *argument,
                          exchange_step *then);
void registry_call_decide(struct exchange *exchange, struct decision *decision,
                          exchange_step *then);
void registry_call_list(struct exchange *exchange, struct registry_page *page, exchange_step *then);

// Sets the position and kind of the listing `page` from the query argument "cursor". Leaves `page`
// unchanged if the argument is absent. If the argument is invalid, sends the error response and
// returns false.
bool registry_call_take_cursor(struct exchange *exchange, struct registry_page *page);
// Returns the cursor of the page after `page`, or null after the last page.
json_t *registry_call_cursor(const struct registry_page *page);

// Returns false and sends the error response unless this node is a member that can change the
// registry.
bool registry_call_is_possible(struct exchange *exchange);

#endif
