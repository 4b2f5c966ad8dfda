// A client's permissions, derived from its token. The root token allows everything. A named token
// (model/permit.h) has a role, and may be scoped to some keyspaces or to a key prefix.
//
// Guarantees
//  1. A revoked token is rejected as soon as this node has the cluster map that revokes it.
//  2. Requests for keys outside a token's scope are refused, and listings omit those keys.
//
// This module does not check roles. The HTTP routes and the Redis command table do.
#ifndef BRUSIO_FRONT_ENTRY_ACCESS_H
#define BRUSIO_FRONT_ENTRY_ACCESS_H

#include "model/cluster_map.h"
#include "model/request.h"

// The prefix of every named token. It lets people and secret scanners recognize a leaked token.
#define ACCESS_TOKEN_START "brusio_"
#define ACCESS_PERSON_BYTES 16u

// A zeroed value describes an unauthenticated client, which has no role and no scope.
struct access {
    struct permit permit; // the token's name, role and scope; the name is empty for the root token
    uint64_t epoch;       // epoch of the last cluster map that contained the token
    // True if the client used a personal token, which gives one person access to some annotation
    // channels. Only the HTTP server accepts such tokens (front/http/server/personal.h).
    bool is_personal;
    uint8_t person[ACCESS_PERSON_BYTES];
    bool is_anonymous; // the client has given no token, and the Redis port needs none
};

// Returns the permissions of the root token.
struct access access_of_root(void);

// Returns the permissions of a Redis client without a password: data commands and scripts.
struct access access_of_anonymous(void);

// Returns the permissions of a named token that is in `map`.
struct access access_of_permit(const struct cluster_map *map, const struct permit *permit);
// Like access_of_permit, but returns ERR_VERSION on a node that can no longer learn of revocations.
WARN_UNUSED enum err access_grant(const struct cluster_map *map, const struct permit *permit,
                                  struct access *out);

// Authenticates the token `given`. `root` is the root token, and `map` is NULL until the node has a
// cluster map. Returns ERR_DENIED for an unknown token, and ERR_UNAVAILABLE if `map` is NULL and
// the token starts with ACCESS_TOKEN_START.
WARN_UNUSED enum err access_find(struct slice given, struct slice root,
                                 const struct cluster_map *map, struct access *out);

// Authenticates the password token `name`, which access_find never accepts. The caller must limit
// the rate of attempts. Returns ERR_DENIED, or ERR_UNAVAILABLE if `map` is NULL.
WARN_UNUSED enum err access_find_user(struct slice name, struct slice password,
                                      const struct cluster_map *map, struct access *out);

// Whether the client authenticated with the root token.
bool access_is_root(const struct access *access);

// Returns false if `map` shows that the named token was revoked. Call it for every new cluster map.
bool access_is_valid(struct access *access, const struct cluster_map *map);

// Applies the token's scope to a request. Returns NULL if the request is outside the scope.
// Otherwise returns `request`, or `copy` after storing a narrowed request in it. Narrowing limits a
// key listing to the token's key prefix.
const struct request *access_narrow(const struct access *access, const struct request *request,
                                    struct request *copy);

// Whether the token's scope includes this key.
bool access_has_key(const struct access *access, uint32_t keyspace, struct slice key);

// Whether the token's scope includes every key of the keyspace.
bool access_has_all_of(const struct access *access, uint32_t keyspace);

// Returns the token's name for logs and messages. The root token is called "default". An anonymous
// client has a name that no token can have, so it shares no scripts or connections with a token.
const char *access_name(const struct access *access);

#endif
