// Personal tokens, with which a person of the registry (registry/person.h) uses the HTTP API.
//
//     brusio_person_<person id, 32 digits>_<secret, 64 digits>
//
// Guarantees
//  1. A personal token is accepted only on routes that are marked `personal` (router.h).
//  2. On those routes, a handler's request reaches the host only if it concerns a channel in which
//     the person has the required role, or the person's own settings. Writes are signed with the
//     person's author key.
//  3. A revocation takes effect as soon as this member's copy of the registry has it, and a ban as
//     soon as its control channel has it. Open streams follow within PERSONAL_RECHECK_MS.
//
// The functions that read the registry return ERR_UNAVAILABLE within a reply of the host.
#ifndef BRUSIO_FRONT_HTTP_SERVER_PERSONAL_H
#define BRUSIO_FRONT_HTTP_SERVER_PERSONAL_H

#include "front/http/server/exchange.h"
#include "registry/person.h"

#define PERSONAL_SECRET_BYTES 32u
#define PERSONAL_TOKEN_BYTES_MAX 128u
#define PERSONAL_HANDLE_BYTES_MAX 50u
#define PERSONAL_RECHECK_MS 250u

// Returns the credential that the registry stores for a token with this secret.
struct credential personal_credential_of(const uint8_t secret[PERSONAL_SECRET_BYTES]);
void personal_append_token(struct buf *out, const uint8_t person[PERSON_ID_BYTES],
                           const uint8_t secret[PERSONAL_SECRET_BYTES]);

// Returns the permissions of one of a person's tokens.
struct access personal_access_of(const struct front *front, const uint8_t person[PERSON_ID_BYTES],
                                 const struct credential *credential);

// Like access_find, but also accepts personal tokens.
WARN_UNUSED enum err personal_find_token(const struct front *front, struct slice token,
                                         struct access *out);

// A handle names a token in a cookie or a feed URL without revealing it. It is the name of a named
// token, an id for a personal token, and empty for the root token.
void personal_append_handle(struct buf *out, const struct access *access);
// Looks up a handle that is not empty. Returns ERR_DENIED if no such token exists, and
// ERR_UNAVAILABLE if this node cannot tell yet.
WARN_UNUSED enum err personal_find_handle(const struct front *front, struct slice handle,
                                          struct access *out);

// Reads the person of a personal `exchange->access` into `exchange->person`. Returns ERR_DENIED if
// the token has been revoked. If the registry cannot be read, an earlier result stays valid.
WARN_UNUSED enum err personal_load(struct exchange *exchange);

// Returns the caller's role in an annotation channel, for every kind of token. The channel need not
// exist.
enum channel_role personal_role(const struct exchange *exchange, struct slice channel);

// Returns a value that changes with a person's role in any channel, and 0 for other callers. A
// person who loses access to a channel no longer receives its events, so a stream reports a change
// of this value as "lagged".
uint64_t personal_hash_roles(const struct exchange *exchange);

// Appends the prefix of the keys under which this node stores the caller's own settings
// (REQUEST_KEEP). The prefix is empty for callers who are not persons.
void personal_append_settings_prefix(struct buf *out, const struct exchange *exchange);

// The counterpart of access_narrow for personal tokens.
const struct request *personal_narrow(const struct exchange *exchange,
                                      const struct request *request, struct request *copy);

#endif
