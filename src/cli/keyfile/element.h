// One item of a collection as key files show it: a few named parts, with numbers and ids as text.
//
// Chunks (model/chunk.h) hold the same items in the layout of the store. element_decoder.h and
// element_encoder.h convert between the two.
#ifndef BRUSIO_CLI_KEYFILE_ELEMENT_H
#define BRUSIO_CLI_KEYFILE_ELEMENT_H

#include "base/slice.h"
#include "model/value_type.h"

enum { ELEMENT_PARTS_MAX = 5 };

enum element_kind {
    ELEMENT_LIST_VALUE,
    ELEMENT_SET_MEMBER,
    ELEMENT_SCORED_MEMBER,
    ELEMENT_HASH_FIELD,
    ELEMENT_STREAM_ENTRY, // its second part holds the length-prefixed fields and values
    ELEMENT_STREAM_GROUP,
    ELEMENT_STREAM_CONSUMER,
    ELEMENT_STREAM_PENDING,
    ELEMENT_STREAM_STATE,
    ELEMENT_KINDS
};

struct element {
    enum element_kind kind;
    struct slice parts[ELEMENT_PARTS_MAX]; // borrowed
};

struct element_form {
    enum value_type type;
    const char *names[ELEMENT_PARTS_MAX + 1]; // of the parts; ends with NULL
};

extern const struct element_form element_forms[ELEMENT_KINDS];

// The `part` of a stream's chunk items, whose layout core/tree/stream.h describes.
enum stream_part { PART_ENTRIES, PART_GROUPS, PART_CONSUMERS, PART_PENDING, PART_CONSUMER_PENDING };

#endif
