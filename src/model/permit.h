// A permit is the stored form of a named API token: its role, and optionally the keyspaces and key
// prefix to which it is restricted.
//
// A permit holds only the SHA-256 hash of the token. The hash is enough to verify a token, but not
// to reconstruct one.
//
// A password token stands for a Redis user. Its secret was chosen and may be weak, so it is valid
// only on the Redis ports, together with its name. It needs LEVEL_0_8.
#ifndef BRUSIO_MODEL_PERMIT_H
#define BRUSIO_MODEL_PERMIT_H

#include "base/buf.h"
#include "base/level.h"
#include "base/sha256.h"
#include "model/record.h"

#define PERMIT_NAME_BYTES_MAX 64
#define PERMIT_RANDOM_NAME_BYTES_MAX 32
#define PERMIT_DEFAULT_NAME "default"
#define PERMIT_ANONYMOUS_NAME "Anonymous"
#define PERMIT_MORE_SUMS_MAX 3
#define PERMIT_KEYSPACES_MAX 8
#define PERMIT_PREFIX_BYTES_MAX 128
#define PERMIT_PUBSUB_BYTES_MAX 128

// Every role can read. ROLE_WRITE can also write. ROLE_DRILL can read and run failure drills
// (`brusio fail` and `brusio recover`). ROLE_ADMIN can do everything.
enum role { ROLE_NONE, ROLE_READ, ROLE_WRITE, ROLE_DRILL, ROLE_ADMIN, ROLE_COUNT };

#define COMMAND_SET_BITS 512

// Has one bit for each Redis command (redis_format/acl_commands.h). A zeroed set is empty.
struct command_set {
    uint8_t bytes[COMMAND_SET_BITS / 8];
};

struct permit {
    char name[PERMIT_NAME_BYTES_MAX + 1];
    enum role role;
    bool has_scripts;  // the token may run Lua scripts; see permit_allows_scripts
    bool denies_flush; // the token may not run FLUSHDB or FLUSHALL
    struct sha256 sum; // hash of the API token
    uint64_t made_ms;  // creation time, UTC
    // Ids of the keyspaces that the token can access. An empty list means all keyspaces.
    uint8_t keyspace_count;
    uint32_t keyspaces[PERMIT_KEYSPACES_MAX];
    // The token can access only keys that start with this prefix.
    uint8_t prefix_bytes;
    uint8_t prefix[PERMIT_PREFIX_BYTES_MAX];
    // Further pub/sub channels of a restricted token, separated by commas. A name that ends in '*'
    // is a prefix.
    char pubsub[PERMIT_PUBSUB_BYTES_MAX + 1];

    // The remaining fields are zero unless this is a password token.
    bool has_password;
    bool accepts_any_password; // like a Redis user with `nopass`; `sum` is zero
    bool has_only_pubsub; // it has no channels but those in `pubsub`, whatever its other limits
    bool denies_commands; // `denied` is not empty
    struct command_set denied;
    uint8_t more_sum_count; // a user has several passwords while one is being replaced
    struct sha256 more_sums[PERMIT_MORE_SUMS_MAX];
};

void permit_set_denied(struct permit *permit, const struct command_set *denied);

// Returns whether a cluster cannot have both tokens. Users may share a password.
bool permit_collides(const struct permit *a, const struct permit *b);

// Returns whether two tokens differ in nothing but their creation times.
bool permit_is_same(const struct permit *a, const struct permit *b);

// Returns "read", "write", "drill" or "admin".
const char *role_name(enum role role);
WARN_UNUSED enum err role_parse(struct slice name, enum role *out);

bool role_includes(enum role role, enum role needed);

// A valid token name has 1 to PERMIT_RANDOM_NAME_BYTES_MAX bytes of a-z, 0-9, '-', '_' and '.', and
// starts with a letter or digit. "default" is reserved, because it is the root token's Redis user
// name.
bool permit_name_is_valid(struct slice name);

// The name of a password token has 1 to PERMIT_NAME_BYTES_MAX bytes of letters, digits and
// "-_.:@+=", starts with a letter, digit or '_', and is not that of clients without a login.
bool permit_user_name_is_valid(struct slice name);

// Returns whether the token's name and role are valid. An admin token is valid only if it is not
// restricted to keyspaces or a key prefix.
bool permit_is_valid(const struct permit *permit);

// Returns whether the token is restricted to some keyspaces or to a key prefix.
static inline bool permit_is_limited(const struct permit *permit)
{
    return permit->keyspace_count > 0 || permit->prefix_bytes > 0;
}

// Returns whether the token may run Lua scripts. A script has the token's role and scope.
static inline bool permit_allows_scripts(const struct permit *permit)
{
    return permit->has_scripts || permit->role == ROLE_ADMIN;
}

static inline struct slice permit_prefix(const struct permit *permit)
{
    return slice_of(permit->prefix, permit->prefix_bytes);
}

// Returns whether the token may access the keyspace `id`. The caller must still check the key
// prefix.
bool permit_has_keyspace(const struct permit *permit, uint32_t id);

// Returns whether a restricted token with this key prefix and `pubsub` list may use the channel
// `name` or, with `is_prefix`, all channels that start with it.
bool permit_has_channel(struct slice key_prefix, struct slice pubsub, struct slice name,
                        bool is_prefix);

void permit_encode(struct buf *out, const struct permit *permit);
// Decodes a stored API token and validates every field. Sets `in->failed` if a field is invalid.
void permit_decode(struct cursor *in, struct permit *out);

#endif
