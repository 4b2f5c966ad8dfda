// An element is one item of a collection in the form that exported files use: a few named parts,
// such as a field and its value, with numbers and IDs as text.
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
    ELEMENT_FIELD_EXPIRY,
    ELEMENT_STREAM_ENTRY, // its second part holds the length-prefixed fields and values
    ELEMENT_STREAM_GROUP,
    ELEMENT_STREAM_CONSUMER,
    ELEMENT_STREAM_PENDING,
    ELEMENT_STREAM_STATE,
    ELEMENT_STRING_PIECE,
    ELEMENT_KINDS
};

struct element {
    enum element_kind kind;
    struct slice parts[ELEMENT_PARTS_MAX]; // borrowed
};

struct element_form {
    enum value_type type;
    const char *names[ELEMENT_PARTS_MAX + 1]; // the parts' names, followed by NULL
};

extern const struct element_form element_forms[ELEMENT_KINDS];

// The kinds of items in a stream's chunks, as stored in `chunk_item.part`. core/tree/stream.h
// describes their layout.
enum stream_part { PART_ENTRIES, PART_GROUPS, PART_CONSUMERS, PART_PENDING, PART_CONSUMER_PENDING };

#endif
