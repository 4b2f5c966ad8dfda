// The subcommands of CLUSTER that count and list the keys of one slot.
#ifndef BRUSIO_FRONT_RESP_KEYS_WALK_H
#define BRUSIO_FRONT_RESP_KEYS_WALK_H

#include "front/resp/connection/client.h"

// Both write the reply to the client's current command.
void walk_count_slot(struct client *client, uint16_t slot);
void walk_list_slot(struct client *client, uint16_t slot, uint64_t count_max);

#endif
