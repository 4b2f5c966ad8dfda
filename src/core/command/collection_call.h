// The parts that the commands for lists, sets, sorted sets, hashes and streams have in common.
//
// As in call.h, a function that returns bool writes Redis' error reply before it returns false.
#ifndef BRUSIO_CORE_COMMAND_COLLECTION_CALL_H
#define BRUSIO_CORE_COMMAND_COLLECTION_CALL_H

#include "core/command/command.h"
#include "core/tree/collection.h"

// Limits the number of random elements that one command draws.
#define SAMPLE_DRAWS_MAX (1u << 20)

// Opens the key in argument `i`, or fails with WRONGTYPE. After a success, the caller must close
// the collection.
WARN_UNUSED bool call_open_collection(struct call *call, size_t i, enum value_type type,
                                      struct collection *out);

// Closes a collection. If `has_changed` is true, emits the keyspace notification `event`, followed
// by "del" if the key became empty. Otherwise no notification is emitted, even if the collection
// was written.
void close_and_notify(struct collection *collection, bool has_changed, enum event event);

// Finishes a command such as SUNIONSTORE: closes the destination from collection_open_new and
// replies with its size. Emits the keyspace notification `event`, or "del" if an empty result
// deleted the key.
void call_finish_store(struct call *call, struct collection *result, enum event event);

// Replies with the number of elements of the key in argument 1.
void call_reply_size(struct call *call, enum value_type type);

struct rank_range {
    uint64_t first;
    uint64_t count;
};

// Resolves inclusive indexes, as in LRANGE. A negative index counts from the end.
struct rank_range rank_range_of(int64_t start, int64_t stop, uint64_t size);

// The arguments "numkeys key... END [COUNT count]" of LMPOP, ZMPOP and their blocking forms.
struct multi_pop {
    size_t first_key;
    size_t key_count;
    bool is_last; // the client chose `last_word` (RIGHT or MAX) as the end to pop from
    uint64_t count;
};

// Parses the arguments of LMPOP or ZMPOP. `i` is the position of numkeys. `first_word` and
// `last_word` name the two ends to pop from, in lower case, such as "left" and "right".
bool call_multi_pop(struct call *call, size_t i, const char *first_word, const char *last_word,
                    struct multi_pop *out);

// Describes the members of a set or a sorted set, or the fields of a hash.
struct member_index {
    enum value_type type;
    // The lowercase option that adds values to a random sample, such as "withvalues"; or NULL.
    const char *with_values;
    // The lowercase option that omits the values from a scan, such as "novalues"; or NULL.
    const char *without_values;
    // Writes the value of an entry. It is NULL for sets.
    void (*write_value)(struct writer *out, const struct tree_cursor *at);
};

// Implements HSCAN, SSCAN and ZSCAN. Values are written in RESP2, because they are bulk strings in
// both protocol versions.
void call_scan_members(struct call *call, const struct member_index *index);
// Implements HRANDFIELD, SRANDMEMBER and ZRANDMEMBER.
void call_random_members(struct call *call, const struct member_index *index);

#endif
