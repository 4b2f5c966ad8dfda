// The JSON forms of Redis commands and replies. Bytes that are not UTF-8 are {"base64": "..."}.
#ifndef BRUSIO_FRONT_HTTP_KEYS_CALL_JSON_H
#define BRUSIO_FRONT_HTTP_KEYS_CALL_JSON_H

#include "base/buf.h"

// Converts {"commands": [["SET", "a", 1], ...]} to RESP.
WARN_UNUSED enum err call_json_read_commands(struct slice body, struct buf *out,
                                             struct errmsg *problem);

// Appends an array with one element for each of the complete RESP values in `replies`. An error
// becomes {"error": "..."}.
void call_json_append_replies(struct buf *out, struct slice replies);

#endif
