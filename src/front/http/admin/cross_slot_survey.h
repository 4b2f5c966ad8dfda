// Asks the members how many commands of the last day had keys in several slots of a keyspace. Such
// commands fail once the keyspace has several primaries.
#ifndef BRUSIO_FRONT_HTTP_ADMIN_CROSS_SLOT_SURVEY_H
#define BRUSIO_FRONT_HTTP_ADMIN_CROSS_SLOT_SURVEY_H

#include "front/http/server/exchange.h"

// Takes over `report`, which has the fields "calls", "commands" and "missing".
typedef void cross_slot_respond(struct exchange *exchange, json_t *report);

// Ends the exchange's `work`, and uses it until `respond` is called.
void cross_slot_survey(struct exchange *exchange, uint32_t keyspace, cross_slot_respond *respond);

#endif
