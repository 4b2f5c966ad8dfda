// Appends the JSON members that describe a key in listings and transactions. Each begins with a
// comma.
#ifndef BRUSIO_FRONT_HTTP_KEYS_KEY_MEMBERS_H
#define BRUSIO_FRONT_HTTP_KEYS_KEY_MEMBERS_H

#include "base/buf.h"
#include "model/stamp.h"

void key_members_append_etag(struct buf *out, struct stamp version);
void key_members_append_type(struct buf *out, uint8_t type);

#endif
