// The Redis commands that the simulator sends, and a naive model that predicts their replies.
//
// The model shares no code with core/command. It keeps each value in a small array. A reply is
// predicted as flat text: each number, string, "nil" or error code is followed by a space.
#ifndef BRUSIO_SIM_CHECK_COMMAND_MODEL_H
#define BRUSIO_SIM_CHECK_COMMAND_MODEL_H

#include "base/buf.h"

// The key to which every transaction that writes appends its number (command_history.h). The hash
// tag puts it in the slot of "key-0", whose replicas the simulator's faults target.
#define COMMAND_JOURNAL_KEY "{key-0}journal"

enum {
    MODEL_KEYS = 4, // number of keys of each data type (enum model_family)
    // This many keys of each data type are in the same hash slot as COMMAND_JOURNAL_KEY.
    MODEL_TAGGED_KEYS = 2,
    MODEL_KEY_BYTES = 32,
    // Field names are two-digit numbers, so that they sort the same as numbers and as strings.
    MODEL_FIELD_FIRST = 10,
    MODEL_FIELDS = 16,
    MODEL_STEP_FIELDS = 3,
    MODEL_ITEMS_MAX = 24
};

// The groups of keys that the workload uses. All keys of a group always hold the same data type.
enum model_family {
    FAMILY_COUNTER,
    FAMILY_LARGE_STRING,
    FAMILY_HASH,
    FAMILY_LIST,
    FAMILY_QUEUE, // a list that is often empty
    FAMILY_SET,
    FAMILY_SORTED_SET,
    FAMILY_STREAM,
    FAMILY_COUNT,
    FAMILY_ANY = FAMILY_COUNT
};

// A key's value. Hashes, sets and sorted sets index `items` by field, and 0 marks an absent field.
struct model_value {
    unsigned count; // 0 if the key is absent
    int64_t items[MODEL_ITEMS_MAX];
    unsigned last_id; // the sequence number of a stream's newest entry
};

// A zeroed model has no keys.
struct command_model {
    struct model_value values[FAMILY_COUNT][MODEL_KEYS];
};

struct model_call;

enum model_access {
    MODEL_READS, // the operation returns the whole value of its key
    MODEL_WRITES,
    MODEL_FLUSHES, // the operation runs FLUSHDB, which is atomic only with a single primary
    MODEL_BLOCKS   // the operation is a blocking pop, which cannot be part of a MULTI
};

struct model_operation {
    // One or more commands, separated by " ; ". These words are placeholders: KEY, OTHER (a second
    // key), JOURNAL, VALUE, F0 to F2 (the step's fields), FIELDS (all fields) and SCRIPT.
    const char *commands;
    enum model_family family;
    enum model_access access;
    void (*apply)(const struct model_call *call);
    const char *script;
};

// An operation with its arguments.
struct model_step {
    const struct model_operation *operation;
    enum model_family family;
    unsigned key;
    unsigned other;                     // index of a second key, never equal to `key`
    unsigned fields[MODEL_STEP_FIELDS]; // distinct field indexes, each below MODEL_FIELDS
    unsigned value;                     // the value to write; never 0
};

extern const struct model_operation model_operations[];
extern const unsigned model_operation_count;

// Returns the first entry of model_operations for the given data type and kind of access. Such an
// entry must exist.
const struct model_operation *model_operation_find(enum model_family family,
                                                   enum model_access access);

void model_key_name(enum model_family family, unsigned key, char out[MODEL_KEY_BYTES]);

// Changes the model as the step's commands would, and appends their predicted replies.
void command_model_apply(struct command_model *model, const struct model_step *step,
                         struct buf *replies);

#endif
