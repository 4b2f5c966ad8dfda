// Converts the expiry arguments of Redis commands to the fields of a request.
#ifndef BRUSIO_FRONT_RESP_EXPIRY_H
#define BRUSIO_FRONT_RESP_EXPIRY_H

#include "front/resp/client.h"

// Sets the expiry of a put. `time_ms` is a Unix time if `is_absolute` is set, and a TTL otherwise.
// If the time is in the past or the TTL is not positive, the key expires immediately.
void expiry_set(struct request *request, bool is_absolute, int64_t time_ms);

enum expiry_option { EXPIRY_OPTION_NONE, EXPIRY_OPTION_TAKEN, EXPIRY_OPTION_REFUSED };

// If argument `*i` is EX, PX, EXAT or PXAT, sets the request's expiry and advances `*i` past the
// option and its time. Returns EXPIRY_OPTION_NONE for any other argument. Returns
// EXPIRY_OPTION_REFUSED after replying with an error; `command` is the command name for that reply.
enum expiry_option expiry_option_take(struct client *client, const char *command, size_t *i,
                                      struct request *request);

#endif
