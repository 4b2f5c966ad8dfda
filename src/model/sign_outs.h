// The browser sessions that have ended with a sign-out, although their cookies have not expired.
//
// A list has a fixed size. When it is full, its oldest session gives way, and every cookie that
// expires no later than that session's becomes invalid. A signed-out session therefore never
// returns, and a session that is in use survives, because the page renews its cookie.
#ifndef BRUSIO_MODEL_SIGN_OUTS_H
#define BRUSIO_MODEL_SIGN_OUTS_H

#include "base/buf.h"

#define SIGN_OUTS_MAX 8
#define SIGN_OUTS_BYTES_MAX (11 + SIGN_OUTS_MAX * 18)
// The root token and every named token.
#define SIGN_OUT_TOKENS_MAX 65

struct browser_session {
    uint64_t id;    // the same in every renewed cookie
    uint64_t end_s; // Unix time
};

// The sign-outs of one token or person. A zeroed struct has none.
struct sign_outs {
    uint64_t floor_s; // cookies that expire by this time are invalid
    uint8_t count;
    struct browser_session sessions[SIGN_OUTS_MAX]; // the oldest first
};

bool sign_outs_cover(const struct sign_outs *list, struct browser_session session);

// `session.end_s` must not precede the expiry of any of the session's cookies.
void sign_outs_add(struct sign_outs *list, struct browser_session session);

void browser_session_encode(struct buf *out, struct browser_session session);
struct browser_session browser_session_decode(struct cursor *in);

void sign_outs_encode(struct buf *out, const struct sign_outs *list);
// Safe on any bytes. Sets `in->failed` if they are malformed.
void sign_outs_decode(struct cursor *in, struct sign_outs *out);

// The sign-outs of the root token and the named tokens, in the cluster map.
struct sign_out_table {
    uint8_t count;
    struct {
        uint64_t token; // the first bytes of its hash, or SIGN_OUT_ROOT_TOKEN
        struct sign_outs list;
    } rows[SIGN_OUT_TOKENS_MAX];
};
#define SIGN_OUT_ROOT_TOKEN UINT64_C(0)

// Returns an empty list for a token without a row.
struct sign_outs sign_out_table_find(const struct sign_out_table *table, uint64_t token);
bool sign_out_table_has_room(const struct sign_out_table *table, uint64_t token);
// The table must have room for the token.
void sign_out_table_add(struct sign_out_table *table, uint64_t token,
                        struct browser_session session);
void sign_out_table_remove(struct sign_out_table *table, uint64_t token);

void sign_out_table_encode(struct buf *out, const struct sign_out_table *table);
void sign_out_table_decode(struct cursor *in, struct sign_out_table *out);

#endif
