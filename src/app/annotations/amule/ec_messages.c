#include "app/annotations/amule/ec_messages.h"

#include "base/md5.h"
#include "base/text.h"

#include <inttypes.h>

enum { PROTOCOL = 0x0204, SALT_DIGITS_MAX = 16 };

enum {
    ASK_LOGIN = 0x02,
    ASK_DOWNLOADS = 0x0D,
    ASK_SHARED = 0x10,
    ANSWER_SALT = 0x50,
    SET_COMMENT = 0x55,
};

enum {
    TAG_STRING = 0x0000,
    TAG_PASSWORD_HASH = 0x0001,
    TAG_PROTOCOL = 0x0002,
    TAG_SALT = 0x000B,
    TAG_CLIENT_NAME = 0x0100,
    TAG_CLIENT_VERSION = 0x0101,
    TAG_NAME = 0x0301,
    TAG_SIZE = 0x0303,
    TAG_HASH = 0x031E,
    TAG_FILE = 0x0400,
    TAG_COMMENT = 0x040E,
    TAG_RATING = 0x040F,
};

// --- requests

static void append_md5_hex(struct buf *out, struct slice bytes)
{
    struct md5 sum = md5_of(bytes);
    text_append_hex(out, slice_of(sum.bytes, sizeof sum.bytes));
}

void ec_hash_password(struct slice password, char out[EC_PASSWORD_DIGITS + 1])
{
    struct buf digits;
    buf_init(&digits, EC_PASSWORD_DIGITS);
    append_md5_hex(&digits, password);
    memcpy(out, digits.bytes, EC_PASSWORD_DIGITS);
    out[EC_PASSWORD_DIGITS] = '\0';
    buf_release(&digits);
}

void ec_ask_login(struct buf *out)
{
    ec_packet_begin(out, ASK_LOGIN);
    ec_put_text(out, TAG_CLIENT_NAME, slice_of_text("brusio"));
    ec_put_text(out, TAG_CLIENT_VERSION, slice_of_text("1"));
    ec_put_number(out, TAG_PROTOCOL, PROTOCOL);
    ec_packet_end(out);
}

// aMule hashes the login salt as text: uppercase hexadecimal digits without leading zeros.
void ec_answer_salt(struct buf *out, struct ec_tags salt, const char password[EC_PASSWORD_DIGITS])
{
    struct ec_tag tag;
    struct buf digits;
    struct buf proof;
    uint64_t number = ec_tags_find(salt, TAG_SALT, &tag) ? ec_tag_number(&tag) : 0;
    buf_init(&digits, SALT_DIGITS_MAX);
    buf_init(&proof, (size_t)2 * EC_PASSWORD_DIGITS);
    buf_append_format(&digits, "%" PRIX64, number);
    buf_append(&proof, password, EC_PASSWORD_DIGITS);
    append_md5_hex(&proof, buf_slice(&digits));
    struct md5 sum = md5_of(buf_slice(&proof));
    ec_packet_begin(out, ANSWER_SALT);
    ec_put_hash(out, TAG_PASSWORD_HASH, sum.bytes);
    ec_packet_end(out);
    buf_release(&proof);
    buf_release(&digits);
}

static void ask(struct buf *out, uint8_t operation)
{
    ec_packet_begin(out, operation);
    ec_packet_end(out);
}

void ec_ask_downloads(struct buf *out)
{
    ask(out, ASK_DOWNLOADS);
}

void ec_ask_shared(struct buf *out)
{
    ask(out, ASK_SHARED);
}

void ec_set_opinion(struct buf *out, const uint8_t hash[ED2K_HASH_BYTES], struct slice comment,
                    uint64_t rating)
{
    ec_packet_begin(out, SET_COMMENT);
    ec_put_hash(out, TAG_FILE, hash);
    ec_put_text(out, TAG_COMMENT, comment);
    ec_put_number(out, TAG_RATING, rating);
    ec_packet_end(out);
}

// --- responses

struct slice ec_refusal(struct ec_tags tags)
{
    struct ec_tag tag;
    return ec_tags_find(tags, TAG_STRING, &tag) ? ec_tag_text(&tag) : slice_of(NULL, 0);
}

static void read_file(struct ec_tags tags, bool shared, json_t *files)
{
    struct mule_file file = {.shared = shared};
    struct ec_tag tag;
    bool has_hash = false;
    while (ec_tags_next(&tags, &tag)) {
        if (tag.name == TAG_NAME)
            file.name = ec_tag_text(&tag);
        else if (tag.name == TAG_SIZE)
            file.size_bytes = ec_tag_number(&tag);
        else if (tag.name == TAG_COMMENT)
            file.comment = ec_tag_text(&tag);
        else if (tag.name == TAG_RATING)
            file.rating = ec_tag_number(&tag);
        else if (tag.name == TAG_HASH && tag.value.length == sizeof file.hash) {
            memcpy(file.hash, tag.value.bytes, sizeof file.hash);
            has_hash = true;
        }
    }
    if (has_hash)
        mule_files_add(files, &file);
}

enum err ec_read_files(uint8_t operation, struct ec_tags tags, json_t *files)
{
    struct ec_tag tag;
    while (ec_tags_next(&tags, &tag))
        read_file(tag.children, operation == EC_SHARED, files);
    return tags.in.failed ? ERR_INVALID : ERR_OK;
}
