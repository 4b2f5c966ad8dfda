// Parses the arguments of the hash commands that have a list "FIELDS numfields field...".
//
// As in call.h, a function writes the error reply before it returns false. The grammar and the
// errors are those of Redis 8, which accepts options on both sides of the list.
#ifndef BRUSIO_CORE_COMMAND_FIELD_ARGUMENTS_H
#define BRUSIO_CORE_COMMAND_FIELD_ARGUMENTS_H

#include "core/command/expiry_time.h"

enum ttl_condition { TTL_ALWAYS, TTL_NX, TTL_XX, TTL_GT, TTL_LT };
enum ttl_change { TTL_DEFAULT, TTL_SET, TTL_KEEP, TTL_PERSIST };
enum field_condition { FIELDS_ANY, FIELDS_ABSENT, FIELDS_PRESENT };

// The caller zeroes this struct.
struct field_arguments {
    size_t first; // the position of the first field
    size_t count;
    size_t end; // the position after the list
    enum ttl_change change;
    uint64_t at_ms; // for TTL_SET; may be in the past
    enum ttl_condition ttl_condition;
    enum field_condition field_condition;
};

// HTTL, HPERSIST, HGETDEL and others that have only the list.
bool field_arguments_parse_list(struct call *call, struct field_arguments *out);
// HEXPIRE and its variants.
bool field_arguments_parse_expire(struct call *call, enum time_form form,
                                  struct field_arguments *out);
// HGETEX, or HSETEX if `has_values` is true.
bool field_arguments_parse_access(struct call *call, bool has_values, struct field_arguments *out);

#endif
