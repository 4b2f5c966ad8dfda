// The mutual proof, before any message, that both sides of a connection know the cluster key.
//
// Promise: bytes in, bytes out, no I/O. After NET_HANDSHAKE_DONE the other side has computed, in
// this very connection, an HMAC-SHA256 under the cluster key over both nonces, both store ids and
// its own role.
//
//     initiator                                acceptor
//         | --------------- hello ---------------> |   versions, level, id, lane, nonce
//         | <-------------- hello ---------------- |
//         | --------------- proof ---------------> |   the one who comes proves first: a stranger
//         | <-------------- proof ---------------- |   gets no bytes made with the key to guess at
//
// Invariants
//  1. A nonce is fresh for each connection, so an old proof does not pass.
//  2. The two roles' proofs differ, so a proof that is sent back does not pass.
//  3. A side that has answered with an error is not to be stepped again.
//  4. The initiator says what lane the connection is for; the acceptor says the same one back.
//  5. Both speak the newest version that both know. Each knows the level that the other one speaks
//     (base/level.h).
//
// A hello has two parts. The first one is as in version 2, whose nodes can then tell their users
// why they are refused; what is behind it keeps its length, with room for what comes later.
//
// From version 4 on TLS follows, with a secret that both make from the same (net_tls.h); before
// that what follows was not protected.
#ifndef BRUSIO_ADAPTER_NET_NET_HANDSHAKE_H
#define BRUSIO_ADAPTER_NET_NET_HANDSHAKE_H

#include "base/buf.h"
#include "base/err.h"
#include "base/slice.h"
#include "port/net.h"

// Of the handshake and the frames: this build speaks these and all between.
#define NET_VERSION_OLDEST 3
#define NET_VERSION 4
#define NET_VERSION_SEALED 4 // from this one on TLS follows
#define NET_NONCE_BYTES 32
#define NET_PROOF_BYTES 32
#define NET_HELLO_FIRST_BYTES (8 + 4 + 8 + 1 + NET_NONCE_BYTES)
#define NET_HELLO_MORE_BYTES 32
#define NET_HELLO_BYTES (NET_HELLO_FIRST_BYTES + NET_HELLO_MORE_BYTES)
#define NET_HELLO_SPARE_BYTES (NET_HELLO_MORE_BYTES - 12)

enum net_role { NET_INITIATOR, NET_ACCEPTOR };

enum net_handshake_state {
    NET_HANDSHAKE_HELLO,
    NET_HANDSHAKE_MORE, // of the hello
    NET_HANDSHAKE_PROOF,
    NET_HANDSHAKE_DONE
};

struct net_hello {
    uint32_t version; // the newest that it speaks
    uint64_t store_id;
    uint8_t lane; // enum net_lane, once it is checked
    uint8_t nonce[NET_NONCE_BYTES];
    uint32_t version_oldest;
    uint32_t level_known;
    uint32_t level_spoken;                // in its cluster
    uint8_t spare[NET_HELLO_SPARE_BYTES]; // proven; starts with flags, and the rest is unused
};

// What a node says of itself in each handshake.
struct net_self {
    uint64_t store_id;
    uint32_t level_spoken;
    bool plain; // it seals nothing, and says so by an older version
    bool roams;
    struct slice key; // borrowed
};

struct net_handshake {
    enum net_handshake_state state;
    enum net_role role;
    uint64_t expected; // the store id that the other side must have, 0 for any
    struct slice key;  // borrowed
    struct net_hello own;
    struct net_hello other; // from state NET_HANDSHAKE_PROOF on; proven once done
};

// Appends what has to be sent first to `out`. An acceptor's `lane` does not matter. The key of
// `self` is borrowed until the end of the handshake. ERR_IO when the system gives no random bytes.
WARN_UNUSED enum err net_handshake_begin(struct net_handshake *handshake, enum net_role role,
                                         enum net_lane lane, const struct net_self *self,
                                         uint64_t expected, struct buf *out);

// What lane the connection is for; to be asked once it is done.
enum net_lane net_handshake_lane(const struct net_handshake *handshake);

// Returns whether either end is a roaming peer. The other end's claim is known once its hello has
// arrived.
bool net_handshake_has_roaming_end(const struct net_handshake *handshake);

// Whether what follows is sealed; to be asked once it is done.
bool net_handshake_seals(const struct net_handshake *handshake);

// What both ends, and nobody without the cluster key, can make of this one connection. ERR_IO when
// the library fails.
WARN_UNUSED enum err net_handshake_secret(const struct net_handshake *handshake,
                                          uint8_t secret[NET_PROOF_BYTES]);

// How many bytes the next step takes; 0 when done.
size_t net_handshake_wanted(const struct net_handshake *handshake);

// Takes exactly the wanted bytes; appends the answer to `out`, which is to be sent even when an
// error comes back (then the connection is to be closed): ERR_INVALID (not this protocol),
// ERR_VERSION (their releases cannot talk), ERR_EXISTS (this node itself), ERR_FOREIGN (not the
// expected store), ERR_DENIED (no valid proof), ERR_IO.
WARN_UNUSED enum err net_handshake_step(struct net_handshake *handshake, struct slice input,
                                        struct buf *out, struct errmsg *detail);

// The hello as bytes.
void net_hello_encode(struct buf *out, const struct net_hello *hello);

// The proof of `role` for the connection of these two. ERR_IO when the library fails.
WARN_UNUSED enum err net_proof_make(struct slice key, enum net_role role,
                                    const struct net_hello *initiator,
                                    const struct net_hello *acceptor,
                                    uint8_t proof[NET_PROOF_BYTES]);

#endif
