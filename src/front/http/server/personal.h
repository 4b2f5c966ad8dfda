// Personal tokens, with which a person in the user registry (people/person.h) accesses the HTTP
// API. Their format is:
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
// The functions that read the registry return ERR_UNAVAILABLE if they are called from inside a
// reply callback of the host (host/host.h).
#ifndef BRUSIO_FRONT_HTTP_SERVER_PERSONAL_H
#define BRUSIO_FRONT_HTTP_SERVER_PERSONAL_H

#include "front/http/server/exchange.h"
#include "people/person.h"

#define PERSONAL_SECRET_BYTES 32u
#define PERSONAL_TOKEN_BYTES_MAX 128u
#define PERSONAL_HANDLE_BYTES_MAX 50u
#define PERSONAL_RECHECK_MS 250u

// The message for a personal token that is not accepted.
#define PERSONAL_REFUSAL                                                                           \
    "this personal token has been revoked or is incomplete: ask the person who invited you for a " \
    "new invitation link"

// Returns whether `token` starts like a personal token.
bool personal_looks_like_token(struct slice token);

// Returns the credential record that the user registry stores for a personal token with this
// secret.
struct credential personal_credential_of(const uint8_t secret[PERSONAL_SECRET_BYTES]);
void personal_append_token(struct buf *out, const uint8_t person[PERSON_ID_BYTES],
                           const uint8_t secret[PERSONAL_SECRET_BYTES]);

// Returns the permissions of one of a person's tokens.
struct access personal_access_of(const struct front *front, const uint8_t person[PERSON_ID_BYTES],
                                 const struct credential *credential);

// Authenticates a token like access_find, but also accepts personal tokens.
WARN_UNUSED enum err personal_find_token(const struct front *front, struct slice token,
                                         struct access *out);

// Appends the token's handle: an identifier for use in a cookie or a feed URL that does not reveal
// the token. The handle is the name of a named token, an ID for a personal token, and empty for the
// root token.
void personal_append_handle(struct buf *out, const struct access *access);
// Looks up a token's permissions by its handle, the non-secret identifier used in cookies and feed
// URLs. `handle` must not be empty. Returns ERR_DENIED if the token was revoked, ERR_NOT_FOUND for
// an unknown personal token, and ERR_UNAVAILABLE if this node cannot tell yet.
WARN_UNUSED enum err personal_find_handle(const struct front *front, struct slice handle,
                                          struct access *out);

// Loads the owner of the request's personal token from the user registry into `exchange->person`.
// Returns ERR_DENIED if the token has been revoked. If the registry cannot be read, a person that
// was loaded earlier remains valid.
WARN_UNUSED enum err personal_load(struct exchange *exchange);

// Returns the caller's role in an annotation channel, for every kind of token. The channel need not
// exist.
enum channel_role personal_role(const struct exchange *exchange, struct slice channel);

// Returns a hash of the authenticated person's roles in all channels, or 0 if the caller has no
// personal token. When the hash changes, an event stream sends "lagged", which tells the client to
// reload. A person who has lost access to a channel would otherwise just stop receiving its events.
uint64_t personal_hash_roles(const struct exchange *exchange);

// Appends the key prefix under which this node stores the caller's personal settings
// (REQUEST_KEEP). The prefix is empty unless the caller uses a personal token.
void personal_append_settings_prefix(struct buf *out, const struct exchange *exchange);

// Checks a request against the permissions of a personal token, as access_narrow does for other
// tokens. Returns the request to submit, which may be `copy`, or NULL if it is not allowed.
const struct request *personal_narrow(const struct exchange *exchange,
                                      const struct request *request, struct request *copy);

#endif
