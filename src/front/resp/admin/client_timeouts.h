// Closes the connections that have been idle for longer than the setting `timeout`, or have not
// completed their TLS handshake in time. Either kind could otherwise use up the connection limit.
#ifndef BRUSIO_FRONT_RESP_ADMIN_CLIENT_TIMEOUTS_H
#define BRUSIO_FRONT_RESP_ADMIN_CLIENT_TIMEOUTS_H

struct resp;

#define CLIENT_TIMEOUTS_INTERVAL_US (1000 * 1000)

// Looks at every client, so call it only once in CLIENT_TIMEOUTS_INTERVAL_US.
void client_timeouts_check(struct resp *resp);

#endif
