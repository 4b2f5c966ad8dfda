// Converts between the users of Redis' access control lists and tokens (model/permit.h).
//
// Invariants
//  1. Any rules give a valid password token, or a user without a login, or the gap ACL_GAP_USER.
//  2. A token has a right that the user lacks only with the gap ACL_GAP_KEYS.
//  3. The text of a gap never contains a password or its hash.
#ifndef BRUSIO_REDIS_FORMAT_ACL_USER_H
#define BRUSIO_REDIS_FORMAT_ACL_USER_H

#include "model/permit.h"

// The ways in which a token cannot express a user's rules.
enum acl_gap {
    ACL_GAP_KEYS, // it can read and write all keys with the common prefix of the user's patterns
    ACL_GAP_RULE, // it lacks what a selector, a channel pattern or a rule for an argument allows
    ACL_GAP_USER, // there is no token
    ACL_GAP_COUNT
};

enum { ACL_GAP_TEXT_BYTES = 48 };

struct acl_user {
    struct permit permit; // has the user's name in any case, possibly truncated
    // False if the user is off or has no password, or if it is the default user with `nopass`.
    bool has_login;
    bool is_open;                                 // it is on, and has `nopass`
    char gaps[ACL_GAP_COUNT][ACL_GAP_TEXT_BYTES]; // the rules that cause each gap, or ""
};

// Reads the rules of the user `name`. `has_all_channels` is the state before the first rule.
void acl_user_parse(struct slice name, const struct slice *rules, size_t count,
                    bool has_all_channels, struct acl_user *out);

// These append a part of the rules that describe a token of either kind, such as "~shop:*".
void acl_user_describe_keys(struct buf *out, const struct permit *permit);
void acl_user_describe_channels(struct buf *out, const struct permit *permit);
void acl_user_describe_commands(struct buf *out, const struct permit *permit);

#endif
