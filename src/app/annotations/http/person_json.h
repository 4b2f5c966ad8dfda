// Parses the request fields that people and invitations have in common, and converts people and
// invitations to JSON.
#ifndef BRUSIO_APP_ANNOTATIONS_HTTP_PERSON_JSON_H
#define BRUSIO_APP_ANNOTATIONS_HTTP_PERSON_JSON_H

#include "front/http/server/personal.h"
#include "people/invitation.h"

// The person_json_read_* functions return ERR_INVALID or ERR_TOO_LARGE for a bad field, with the
// reason in `problem`.

// Reads the optional field "name". Spaces around the name are removed.
WARN_UNUSED enum err person_json_read_name(const json_t *fields,
                                           char out[PERSON_NAME_BYTES_MAX + 1],
                                           struct errmsg *problem);
// Reads the optional field "role", whose default is "write".
WARN_UNUSED enum err person_json_read_role(const json_t *fields, enum channel_role *out,
                                           struct errmsg *problem);
WARN_UNUSED enum err person_json_read_channel(struct slice name, struct channel_name *out,
                                              struct errmsg *problem);
// Reads the optional array "channels" of at most `most` names. Repeated names are skipped.
WARN_UNUSED enum err person_json_read_channels(const json_t *fields, unsigned most,
                                               struct channel_name *out, unsigned *count,
                                               struct errmsg *problem);

// Returns the bytes as a string of hexadecimal digits.
json_t *person_json_hex(struct slice bytes);

// Returns a person as JSON, without revoked grants, revoked devices and grants for deleted
// channels.
json_t *person_to_json(const struct gossip *gossip, const struct person *person);
json_t *invitation_to_json(const struct cluster_map *map, const struct invitation *invitation);

// Sends the person as the JSON response. If `secret` is not NULL, the response also includes the
// personal token that is built from that secret.
void person_json_answer(struct exchange *exchange, unsigned status, const struct person *person,
                        const uint8_t *secret);

#endif
