// Stores and finds the browser sessions that were signed out (model/sign_outs.h).
//
// A sign-out is stored with its token: a person's in the registry, and the others in the cluster
// map. A roaming peer or guest can change neither, so it keeps its own in a local setting.
#ifndef BRUSIO_FRONT_HTTP_SERVER_SIGN_OUT_H
#define BRUSIO_FRONT_HTTP_SERVER_SIGN_OUT_H

#include "front/http/server/exchange.h"

// Returns whether sign-outs are stored, which needs LEVEL_0_8 on a member.
bool sign_out_is_stored(const struct front *front, const struct cluster_map *map);

// Returns ERR_DENIED if the session was signed out, and ERR_UNAVAILABLE if this node cannot tell.
WARN_UNUSED enum err sign_out_check(const struct front *front, const struct access *access,
                                    struct browser_session session);

// Returns the first expiry time from `end_s` on that the token's earlier sign-outs do not cover.
uint64_t sign_out_first_valid_end_s(const struct front *front, const struct access *access,
                                    uint64_t end_s);

// Stores the sign-out and calls `then`, or sets an error response.
void sign_out_store(struct exchange *exchange, const struct access *access,
                    struct browser_session session, exchange_step *then);

#endif
