// The subcommands of CLIENT that configure client-side caching (tracking.h).
#ifndef BRUSIO_FRONT_RESP_ADMIN_CLIENT_TRACKING_H
#define BRUSIO_FRONT_RESP_ADMIN_CLIENT_TRACKING_H

#include "front/resp/connection/client.h"

void client_tracking_switch(struct client *client);
void client_tracking_caching(struct client *client);
void client_tracking_get_redirection(struct client *client);
void client_tracking_info(struct client *client);

#endif
