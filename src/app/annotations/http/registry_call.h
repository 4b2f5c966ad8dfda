// Runs jobs of the registry (registry/registry.h) for an HTTP request.
//
// Each function continues with `then` after the job has succeeded, and sends the error response
// otherwise. The job's argument must be part of the exchange's work, which outlives the job.
#ifndef BRUSIO_APP_ANNOTATIONS_HTTP_REGISTRY_CALL_H
#define BRUSIO_APP_ANNOTATIONS_HTTP_REGISTRY_CALL_H

#include "front/http/server/exchange.h"
#include "registry/registry.h"

void registry_call_change(struct exchange *exchange, registry_change *change, void *argument,
                          exchange_step *then);
void registry_call_list(struct exchange *exchange, struct registry_page *page, exchange_step *then);

// Reads the query argument "cursor" into the position of `page`, including its kind. Leaves `page`
// unchanged without that argument. If it is invalid, sends the error response and returns false.
bool registry_call_take_cursor(struct exchange *exchange, struct registry_page *page);
// Returns the cursor of the page after `page`, or null after the last page.
json_t *registry_call_cursor(const struct registry_page *page);

// Returns false and sends the error response unless this node is a member that can change the
// registry.
bool registry_call_is_possible(struct exchange *exchange);

#endif
