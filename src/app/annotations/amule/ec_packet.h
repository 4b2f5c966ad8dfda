// Packet encoding of aMule's External Connections protocol 0x0204, used by aMule 2.3 to 3.1.
//
// A packet has an 8-byte header (flags and body length), an opcode and tags. A tag has a name, a
// type and a value, and may contain child tags. Integers are big-endian.
//
// The reader accepts arbitrary bytes and never reads out of bounds. The writer requests no optional
// protocol features, so responses are neither compressed nor encrypted.
//
// Invariants
//  1. A tag's value and children point into the packet.
//  2. The reader ignores the packet's 16-bit tag count, which can overflow, and reads to the end.
#ifndef BRUSIO_APP_ANNOTATIONS_AMULE_EC_PACKET_H
#define BRUSIO_APP_ANNOTATIONS_AMULE_EC_PACKET_H

#include "base/buf.h"

enum { EC_HEAD_BYTES = 8, EC_BODY_BYTES_MAX = 64 * 1024 * 1024 };

// Reads the body length from a packet's header. Returns ERR_INVALID for unsupported flags or an
// empty body, and ERR_TOO_LARGE above EC_BODY_BYTES_MAX.
WARN_UNUSED enum err ec_head_read(const uint8_t head[EC_HEAD_BYTES], size_t *body_bytes);

// --- reading

struct ec_tags {
    struct cursor in;
};

struct ec_tag {
    uint16_t name;
    uint8_t type;
    struct ec_tags children;
    struct slice value;
};

// Reads a packet's opcode and sets `tags` to point into `body`. Returns ERR_INVALID if the body is
// too short.
WARN_UNUSED enum err ec_body_read(struct slice body, uint8_t *operation, struct ec_tags *tags);

// Reads a packet's next tag (field). Returns false after the last tag, or on malformed input, which
// also sets tags->in.failed.
bool ec_tags_next(struct ec_tags *tags, struct ec_tag *tag);

// Finds the first packet tag (field) with this name. Returns false if there is none.
bool ec_tags_find(struct ec_tags tags, uint16_t name, struct ec_tag *tag);

// ec_tag_number returns the value of an integer tag, or 0 for another type. ec_tag_text returns the
// value of a string tag without the terminating NUL, or an empty slice for another type.
uint64_t ec_tag_number(const struct ec_tag *tag);
struct slice ec_tag_text(const struct ec_tag *tag);

// --- writing: call ec_packet_begin, then ec_put_* for each tag, then ec_packet_end

void ec_packet_begin(struct buf *out, uint8_t operation); // `out` must be empty
void ec_packet_end(struct buf *out);

void ec_put_number(struct buf *out, uint16_t name, uint64_t number);
void ec_put_text(struct buf *out, uint16_t name, struct slice text);
void ec_put_hash(struct buf *out, uint16_t name, const uint8_t hash[16]);

#endif
