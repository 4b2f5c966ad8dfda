#include "cli/keyfile/element.h"

const struct element_form element_forms[ELEMENT_KINDS] = {
    [ELEMENT_LIST_VALUE] = {VALUE_LIST, {"value"}},
    [ELEMENT_SET_MEMBER] = {VALUE_SET, {"member"}},
    [ELEMENT_SCORED_MEMBER] = {VALUE_SORTED_SET, {"member", "score"}},
    [ELEMENT_HASH_FIELD] = {VALUE_HASH, {"field", "value"}},
    [ELEMENT_FIELD_EXPIRY] = {VALUE_HASH, {"field", "expires_ms"}},
    [ELEMENT_STREAM_ENTRY] = {VALUE_STREAM, {"id", "fields"}},
    [ELEMENT_STREAM_GROUP] = {VALUE_STREAM, {"group", "last_id", "entries_read"}},
    [ELEMENT_STREAM_CONSUMER] = {VALUE_STREAM, {"group", "consumer", "seen_ms", "active_ms"}},
    [ELEMENT_STREAM_PENDING] = {VALUE_STREAM,
                                {"group", "consumer", "id", "delivered_ms", "deliveries"}},
    [ELEMENT_STREAM_STATE] = {VALUE_STREAM, {"last_id", "max_deleted_id", "entries_added"}},
    [ELEMENT_STRING_PIECE] = {VALUE_LONG_STRING, {"offset", "value"}},
};
