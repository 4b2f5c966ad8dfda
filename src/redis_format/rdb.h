// The basic encodings of Redis' RDB format, which snapshot files and DUMP payloads share: lengths,
// strings (plain, integer or LZF-compressed) and the checksum. rdb_value.h reads whole values.
//
// The reader is safe on any bytes. Its errors are sticky: after one, every read returns 0 or
// nothing.
#ifndef BRUSIO_REDIS_FORMAT_RDB_H
#define BRUSIO_REDIS_FORMAT_RDB_H

#include "base/input.h"

// The byte that precedes a value and selects its encoding.
enum rdb_type {
    RDB_STRING = 0,
    RDB_LIST = 1,
    RDB_SET = 2,
    RDB_SORTED_SET_TEXT = 3,
    RDB_HASH = 4,
    RDB_SORTED_SET = 5,
    RDB_MODULE = 7,
    RDB_HASH_ZIPMAP = 9,
    RDB_LIST_ZIPLIST = 10,
    RDB_SET_INTSET = 11,
    RDB_SORTED_SET_ZIPLIST = 12,
    RDB_HASH_ZIPLIST = 13,
    RDB_LIST_ZIPLISTS = 14,
    RDB_STREAM_1 = 15,
    RDB_HASH_LISTPACK = 16,
    RDB_SORTED_SET_LISTPACK = 17,
    RDB_LIST_LISTPACKS = 18,
    RDB_STREAM_2 = 19,
    RDB_SET_LISTPACK = 20,
    RDB_STREAM_3 = 21,
    RDB_VALKEY_HASH_TTL = 22,
    RDB_HASH_TTL = 24,
    RDB_HASH_LISTPACK_TTL = 25,
    RDB_STREAM_4 = 26,
    RDB_STREAM_5 = 27,
    RDB_ARRAY = 28,
    RDB_FUNCTION_LIBRARY = 245, // not a key's value, but the code of a library of Lua functions
};

// The records of a snapshot that are not keys.
enum rdb_opcode {
    RDB_OPCODE_SLOT_INFO = 244,
    RDB_OPCODE_MODULE_DATA = 247,
    RDB_OPCODE_IDLE_TIME = 248,
    RDB_OPCODE_FREQUENCY = 249,
    RDB_OPCODE_PROPERTY = 250,
    RDB_OPCODE_DATABASE_SIZE = 251,
    RDB_OPCODE_EXPIRY_MS = 252,
    RDB_OPCODE_EXPIRY_S = 253,
    RDB_OPCODE_DATABASE = 254,
    RDB_OPCODE_END = 255,
};

enum {
    RDB_VERSION_REDIS_5 = 9,
    RDB_VERSION_REDIS_7 = 10,
    RDB_VERSION_REDIS_7_2 = 11,
    RDB_VERSION_REDIS_7_4 = 12,
    RDB_VERSION_VALKEY_9 = 80
};

// The size of a snapshot's header, such as "REDIS0011" or "VALKEY080".
#define RDB_HEADER_BYTES 9

// The name of an auxiliary field that marks the file as Brusio's. Redis ignores it.
#define RDB_WRITER_MARK "brusio-export"

struct rdb_reader {
    struct input input;
    uint64_t version;
    uint64_t now_ms;         // hash fields that have expired by this time are left out
    uint64_t expansion_left; // how many more bytes decompression may produce
    uint64_t offset;         // the number of bytes read
    uint64_t checksum;       // of all bytes read, except for the last `unsummed_bytes`
    size_t unsummed_bytes;   // these precede the window of `input`
    enum err error;          // ERR_INVALID for malformed or truncated input
    bool is_truncated;
};

// Initializes a reader that takes ownership of `input`. When it is done, the caller must call
// input_release on `reader->input`.
void rdb_reader_init(struct rdb_reader *reader, struct input input, uint64_t now_ms);

// Returns the checksum of the bytes read so far. The caller must not have used `reader->input`
// itself since the last read.
uint64_t rdb_reader_checksum(struct rdb_reader *reader);

// Records an error, unless there is one already.
void rdb_fail(struct rdb_reader *reader, enum err error);
// Fails with ERR_INVALID unless the condition holds. Returns true if the reader has no error.
bool rdb_require(struct rdb_reader *reader, bool condition);

// Reads exactly `length` bytes. The result is valid until the next read.
struct slice rdb_read_bytes(struct rdb_reader *reader, size_t length);
uint64_t rdb_read_little_endian(struct rdb_reader *reader, unsigned bytes);
uint64_t rdb_read_length(struct rdb_reader *reader);
// Reads a string into `out`, replacing its contents. A string that does not fit is skipped, and
// `out->overflown` is set.
void rdb_read_string(struct rdb_reader *reader, struct buf *out);
void rdb_skip_string(struct rdb_reader *reader);

// Converts between a score (base/score.h) and the bits of an IEEE 754 double.
uint64_t rdb_score_from_bits(uint64_t bits);
uint64_t rdb_score_to_bits(uint64_t score);

void rdb_append_little_endian(struct buf *out, uint64_t value, unsigned bytes);
void rdb_append_length(struct buf *out, uint64_t length);
void rdb_append_string(struct buf *out, struct slice string);
// Appends a string that holds a number of at most INT64_MAX.
void rdb_append_integer_string(struct buf *out, uint64_t number);

// A DUMP payload is a type, a value, the RDB version and a checksum.
#define RDB_PAYLOAD_TRAILER_BYTES 10u

// Appends the version and the checksum to a buffer that holds only a type and a value.
void rdb_payload_finish(struct buf *out, uint64_t version);
// Checks a DUMP payload, and initializes `reader` to read its type and value. The reader needs no
// cleanup. Returns false if the checksum is wrong or the RDB version is unknown.
WARN_UNUSED bool rdb_payload_open(struct rdb_reader *reader, struct slice payload, uint64_t now_ms);

#endif
