#include "adapter/net/net_handshake.h"

#include "base/check.h"
#include "base/level.h"

#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <inttypes.h>

enum { MAGIC_BYTES = 8, PROVEN_BYTES_MAX = 256 };

// With a line end inside, so that what mangles line ends or speaks lines is told apart at once.
static const uint8_t magic[MAGIC_BYTES] = {'B', 'R', 'U', 'S', 'I', 'O', '\r', '\n'};
// Says what the HMAC is for: the same key may come to sign other things.
static const char proof_purpose[] = "brusio connection proof";

enum { FLAG_ROAMS = 1 };

static void encode_more(struct buf *out, const struct net_hello *hello)
{
    buf_append_u32_be(out, hello->version_oldest);
    buf_append_u32_be(out, hello->level_known);
    buf_append_u32_be(out, hello->level_spoken);
    buf_append(out, hello->spare, sizeof hello->spare);
}

void net_hello_encode(struct buf *out, const struct net_hello *hello)
{
    buf_append(out, magic, sizeof magic);
    buf_append_u32_be(out, hello->version);
    buf_append_u64_be(out, hello->store_id);
    buf_append_u8(out, hello->lane);
    buf_append(out, hello->nonce, sizeof hello->nonce);
    encode_more(out, hello);
}

static enum err decode_first(struct slice bytes, struct net_hello *out)
{
    struct cursor in = cursor_of(bytes);
    struct slice start = cursor_bytes(&in, MAGIC_BYTES);
    out->version = cursor_u32_be(&in);
    out->store_id = cursor_u64_be(&in);
    out->lane = cursor_u8(&in);
    struct slice nonce = cursor_bytes(&in, NET_NONCE_BYTES);
    if (cursor_finish(&in) != ERR_OK || !slice_equal(start, slice_of(magic, sizeof magic)))
        return ERR_INVALID;
    memcpy(out->nonce, nonce.bytes, NET_NONCE_BYTES);
    return ERR_OK;
}

static void decode_more(struct slice bytes, struct net_hello *out)
{
    struct cursor in = cursor_of(bytes);
    out->version_oldest = cursor_u32_be(&in);
    out->level_known = cursor_u32_be(&in);
    out->level_spoken = cursor_u32_be(&in);
    memcpy(out->spare, cursor_bytes(&in, NET_HELLO_SPARE_BYTES).bytes, NET_HELLO_SPARE_BYTES);
    CHECK(cursor_finish(&in) == ERR_OK);
}

// `purpose` is 'i' or 'a' for the proofs, 's' for the secret: no proof tells anything of that.
static enum err make_mac(struct slice key, uint8_t purpose, const struct net_hello *initiator,
                         const struct net_hello *acceptor, uint8_t out[NET_PROOF_BYTES])
{
    struct buf text;
    buf_init(&text, PROVEN_BYTES_MAX);
    buf_append(&text, proof_purpose, sizeof proof_purpose);
    buf_append_u8(&text, purpose);
    net_hello_encode(&text, initiator);
    net_hello_encode(&text, acceptor);
    CHECK(!text.overflown);
    int failed =
        gnutls_hmac_fast(GNUTLS_MAC_SHA256, key.bytes, key.length, text.bytes, text.length, out);
    buf_release(&text);
    return failed == 0 ? ERR_OK : ERR_IO;
}

enum err net_proof_make(struct slice key, enum net_role role, const struct net_hello *initiator,
                        const struct net_hello *acceptor, uint8_t proof[NET_PROOF_BYTES])
{
    return make_mac(key, role == NET_INITIATOR ? 'i' : 'a', initiator, acceptor, proof);
}

enum err net_handshake_secret(const struct net_handshake *handshake,
                              uint8_t secret[NET_PROOF_BYTES])
{
    bool own_first = handshake->role == NET_INITIATOR;
    return make_mac(handshake->key, 's', own_first ? &handshake->own : &handshake->other,
                    own_first ? &handshake->other : &handshake->own, secret);
}

static enum err proof_of(const struct net_handshake *handshake, enum net_role role,
                         uint8_t proof[NET_PROOF_BYTES])
{
    bool own_first = handshake->role == NET_INITIATOR;
    return net_proof_make(handshake->key, role, own_first ? &handshake->own : &handshake->other,
                          own_first ? &handshake->other : &handshake->own, proof);
}

static enum err append_own_proof(const struct net_handshake *handshake, struct buf *out)
{
    uint8_t proof[NET_PROOF_BYTES];
    enum err e = proof_of(handshake, handshake->role, proof);
    if (e == ERR_OK)
        buf_append(out, proof, sizeof proof);
    return e;
}

enum err net_handshake_begin(struct net_handshake *handshake, enum net_role role,
                             enum net_lane lane, const struct net_self *self, uint64_t expected,
                             struct buf *out)
{
    *handshake = (struct net_handshake){
        .state = NET_HANDSHAKE_HELLO,
        .role = role,
        .expected = expected,
        .key = self->key,
        .own = {.version = self->plain ? NET_VERSION_SEALED - 1 : NET_VERSION,
                .version_oldest = NET_VERSION_OLDEST,
                .level_known = LEVEL_KNOWN,
                .spare = {self->roams ? FLAG_ROAMS : 0},
                .level_spoken =
                    self->level_spoken > LEVEL_OLDEST ? self->level_spoken : LEVEL_OLDEST,
                .store_id = self->store_id,
                .lane = (uint8_t)lane},
    };
    if (gnutls_rnd(GNUTLS_RND_NONCE, handshake->own.nonce, NET_NONCE_BYTES) != 0)
        return ERR_IO;
    if (role == NET_INITIATOR)
        net_hello_encode(out, &handshake->own);
    return ERR_OK;
}

enum net_lane net_handshake_lane(const struct net_handshake *handshake)
{
    CHECK(handshake->state == NET_HANDSHAKE_DONE);
    return (enum net_lane)handshake->own.lane;
}

bool net_handshake_has_roaming_end(const struct net_handshake *handshake)
{
    return ((handshake->own.spare[0] | handshake->other.spare[0]) & FLAG_ROAMS) != 0;
}

bool net_handshake_seals(const struct net_handshake *handshake)
{
    CHECK(handshake->state == NET_HANDSHAKE_DONE);
    return handshake->own.version >= NET_VERSION_SEALED &&
           handshake->other.version >= NET_VERSION_SEALED;
}

size_t net_handshake_wanted(const struct net_handshake *handshake)
{
    switch (handshake->state) {
    case NET_HANDSHAKE_HELLO:
        return NET_HELLO_FIRST_BYTES;
    case NET_HANDSHAKE_MORE:
        return NET_HELLO_MORE_BYTES;
    case NET_HANDSHAKE_PROOF:
        return NET_PROOF_BYTES;
    case NET_HANDSHAKE_DONE:
        break;
    }
    return 0;
}

// Once the cluster has left the oldest version, all members run this release. An older process is
// then a roaming peer, or a former member that the cluster map does not admit.
static bool is_older_roaming_peer(const struct net_hello *own, const struct net_hello *other)
{
    return own->level_spoken > LEVEL_OLDEST && other->level_spoken != 0 &&
           other->level_spoken <= other->level_known && other->level_known == LEVEL_OLDEST;
}

// Whether the two can talk at all, and who has to do what if they cannot.
static enum err check_release(const struct net_hello *own, const struct net_hello *other,
                              struct errmsg *detail)
{
    if (other->version < NET_VERSION_OLDEST)
        return errmsg_set(detail, ERR_VERSION,
                          "the peer runs an incompatible release: stop all nodes, "
                          "then start them all with the new release");
    if (other->version_oldest > own->version || other->level_spoken > own->level_known)
        return errmsg_set(detail, ERR_VERSION,
                          "this release is too old for the peer: upgrade this node");
    // A peer that has no cluster map yet reports version 0.
    uint32_t oldest = own->level_spoken < LEVEL_OLDEST ? own->level_spoken : LEVEL_OLDEST;
    bool is_too_old = other->level_known < LEVEL_OLDEST ||
                      (other->level_spoken != 0 && other->level_spoken < oldest);
    // After the cluster has left the oldest version, the peer cannot be one of its members.
    if (is_too_old && own->level_spoken <= LEVEL_OLDEST)
        return errmsg_set(detail, ERR_VERSION,
                          "the peer runs a release that is too old for a rolling upgrade: stop all "
                          "nodes, then start them all with the new release");
    if (is_too_old || other->level_known < own->level_spoken)
        return errmsg_set(
            detail, ERR_VERSION,
            "the peer runs a release that is too old for this cluster: upgrade the peer");
    return ERR_OK;
}

static enum err check_hello(const struct net_handshake *handshake, struct errmsg *detail)
{
    const struct net_hello *other = &handshake->other;
    enum err release = check_release(&handshake->own, other, detail);
    if (release != ERR_OK)
        return release;
    if (other->store_id == 0)
        return errmsg_set(detail, ERR_INVALID, "the peer sent no store id in its handshake");
    if (other->lane != handshake->own.lane || other->lane >= NET_LANE_COUNT)
        return errmsg_set(detail, ERR_INVALID,
                          "the peer sent an invalid or unexpected priority class");
    bool is_own = other->store_id == handshake->own.store_id;
    if (handshake->expected != 0 && handshake->expected != other->store_id && !is_own)
        return errmsg_set(detail, ERR_FOREIGN,
                          "a different node (store id %016" PRIx64
                          ") answered instead of the expected node",
                          other->store_id);
    return ERR_OK;
}

// An older release says no more than this, and learns from the answer why it is refused.
static enum err take_first(struct net_handshake *handshake, struct slice input, struct buf *out,
                           struct errmsg *detail)
{
    if (decode_first(input, &handshake->other) != ERR_OK)
        return errmsg_set(detail, ERR_INVALID, "the peer does not use brusio's peer protocol");
    if (handshake->role == NET_ACCEPTOR)
        handshake->own.lane = handshake->other.lane;
    if (handshake->other.version < NET_VERSION_OLDEST) {
        if (handshake->role == NET_ACCEPTOR)
            net_hello_encode(out, &handshake->own);
        return check_release(&handshake->own, &handshake->other, detail);
    }
    handshake->state = NET_HANDSHAKE_MORE;
    return ERR_OK;
}

static enum err take_more(struct net_handshake *handshake, struct slice input, struct buf *out,
                          struct errmsg *detail)
{
    decode_more(input, &handshake->other);
    // A roaming peer of the previous release keeps synchronizing with the cluster map that it has.
    // The map's own version keeps that release from becoming a member.
    if (handshake->role == NET_ACCEPTOR &&
        is_older_roaming_peer(&handshake->own, &handshake->other))
        handshake->own.level_spoken = handshake->other.level_spoken;
    // Before the checks: the initiator can then say for itself why the connection was refused.
    if (handshake->role == NET_ACCEPTOR)
        net_hello_encode(out, &handshake->own);
    enum err e = check_hello(handshake, detail);
    if (e != ERR_OK)
        return e;
    if (handshake->role == NET_INITIATOR && append_own_proof(handshake, out) != ERR_OK)
        return errmsg_set(detail, ERR_IO, "cannot compute the handshake's authentication code");
    handshake->state = NET_HANDSHAKE_PROOF;
    return ERR_OK;
}

static enum err take_proof(struct net_handshake *handshake, struct slice input, struct buf *out,
                           struct errmsg *detail)
{
    uint8_t wanted[NET_PROOF_BYTES];
    enum net_role other = handshake->role == NET_INITIATOR ? NET_ACCEPTOR : NET_INITIATOR;
    if (proof_of(handshake, other, wanted) != ERR_OK)
        return errmsg_set(detail, ERR_IO, "cannot compute the handshake's authentication code");
    if (gnutls_memcmp(wanted, input.bytes, NET_PROOF_BYTES) != 0)
        return errmsg_set(detail, ERR_DENIED,
                          "the peer did not prove that it knows the cluster key");
    if (handshake->role == NET_ACCEPTOR && append_own_proof(handshake, out) != ERR_OK)
        return errmsg_set(detail, ERR_IO, "cannot compute the handshake's authentication code");
    // Only now: a node ends when it meets a copy of itself, so no stranger may say to be one.
    if (handshake->other.store_id == handshake->own.store_id)
        return errmsg_set(detail, ERR_EXISTS,
                          "the peer is this node itself, or runs on a copy of its data directory");
    handshake->state = NET_HANDSHAKE_DONE;
    return ERR_OK;
}

enum err net_handshake_step(struct net_handshake *handshake, struct slice input, struct buf *out,
                            struct errmsg *detail)
{
    CHECK(handshake->state != NET_HANDSHAKE_DONE);
    CHECK(input.length == net_handshake_wanted(handshake));
    if (handshake->state == NET_HANDSHAKE_HELLO)
        return take_first(handshake, input, out, detail);
    if (handshake->state == NET_HANDSHAKE_MORE)
        return take_more(handshake, input, out, detail);
    return take_proof(handshake, input, out, detail);
}
