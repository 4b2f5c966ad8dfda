#include "app/annotations/ed2k.h"

#include "app/annotations/url.h"
#include "base/percent.h"
#include "base/text.h"

#include <inttypes.h>

enum { HASH_DIGITS = 2 * ED2K_HASH_BYTES, ROOT_HASH_DIGITS = 32 };

// A link that is read from left to right; after the first fault nothing more is taken.
struct reader {
    struct slice text;
    size_t at;
    struct link_fault *fault;
    bool failed;
    bool escaped; // bars are written as %7C, as browsers hand such links on
};

static void fail(struct reader *reader, size_t at, const char *reason)
{
    if (!reader->failed)
        (void)link_fault_set(reader->fault, at, reason);
    reader->failed = true;
}

// How many bytes the bar at `at` has, 0 when there is none.
static size_t bar_length(const struct reader *reader, size_t at)
{
    if (at < reader->text.length && reader->text.bytes[at] == '|')
        return 1;
    return reader->escaped && text_escape_value(reader->text, at) == '|' ? 3 : 0;
}

// How many bytes `word`, in any case, has if it is next, else 0.
static size_t next_length(const struct reader *reader, const char *word)
{
    size_t at = reader->at;
    for (; *word != '\0' && !reader->failed; word++) {
        size_t length = *word == '|' ? bar_length(reader, at)
                                     : at < reader->text.length &&
                                           text_lower(reader->text.bytes[at]) == (uint8_t)*word;
        if (length == 0)
            return 0;
        at += length;
    }
    return at - reader->at;
}

// Takes `word`, in any case, if it is next.
static bool take(struct reader *reader, const char *word)
{
    size_t length = next_length(reader, word);
    reader->at += length;
    return length > 0;
}

// Takes `word`; the place of a fault is the first byte that differs.
static void expect(struct reader *reader, const char *word, const char *reason)
{
    for (; *word != '\0' && !reader->failed; word++) {
        const char next[] = {*word, '\0'};
        if (!take(reader, next))
            fail(reader, reader->at, reason);
    }
}

// Where the field ends that begins here: at its bar, or the end.
static size_t field_end(const struct reader *reader)
{
    size_t end = reader->at;
    while (end < reader->text.length && bar_length(reader, end) == 0)
        end++;
    return end;
}

static struct slice take_name(struct reader *reader)
{
    size_t begin = reader->at;
    size_t end = field_end(reader);
    struct slice name = slice_of(reader->text.bytes + begin, end - begin);
    size_t at = 0;
    const char *reason = NULL;
    if (reader->failed)
        return name;
    if (name.length == 0)
        fail(reader, begin, "the name is missing");
    else if (!text_is_clean(name, "", &at, &reason))
        fail(reader, begin + at, reason);
    reader->at = end;
    expect(reader, "|", "the link is cut off: expected | after the name");
    return name;
}

// Decimal digits, at least 1.
static uint64_t take_number(struct reader *reader)
{
    size_t begin = reader->at;
    uint64_t size = 0;
    for (; !reader->failed && reader->at < reader->text.length; reader->at++) {
        uint8_t byte = reader->text.bytes[reader->at];
        uint64_t digit = (uint64_t)byte - '0';
        if (!text_is_digit(byte))
            break;
        if (size > (UINT64_MAX - digit) / 10)
            fail(reader, begin, "the size is over 18446744073709551615 bytes");
        else
            size = size * 10 + digit;
    }
    if (reader->at == begin && next_length(reader, "|") > 0)
        fail(reader, begin, "the size is missing");
    else if (reader->at == begin)
        fail(reader, begin, "the size must consist of decimal digits");
    else if (size == 0)
        fail(reader, begin, "the size must be at least 1 byte");
    return size;
}

static void take_hash(struct reader *reader, uint8_t out[ED2K_HASH_BYTES])
{
    for (size_t i = 0; i < HASH_DIGITS && !reader->failed; i++, reader->at++) {
        int value =
            reader->at < reader->text.length ? text_hex_value(reader->text.bytes[reader->at]) : -1;
        if (value < 0)
            fail(reader, reader->at, "the hash must have 32 hexadecimal digits");
        else
            out[i / 2] = (uint8_t)(out[i / 2] << 4 | value);
    }
}

static void take_part_hashes(struct reader *reader)
{
    uint8_t hash[ED2K_HASH_BYTES];
    do
        take_hash(reader, hash);
    while (take(reader, ":"));
    expect(reader, "|",
           "expected part hashes of 32 hexadecimal digits, separated by : and followed"
           " by |");
}

static void take_root_hash(struct reader *reader)
{
    for (size_t i = 0; i < ROOT_HASH_DIGITS && !reader->failed; i++, reader->at++) {
        uint8_t byte = reader->at < reader->text.length ? reader->text.bytes[reader->at] : 0;
        if (!text_is_letter(byte) && (byte < '2' || byte > '7'))
            fail(reader, reader->at, "the root hash must have 32 Base32 digits (a to z, 2 to 7)");
    }
    expect(reader, "|", "expected a root hash of 32 Base32 digits, followed by |");
}

static void take_url(struct reader *reader)
{
    struct url url;
    size_t end = field_end(reader);
    struct slice text = slice_of(reader->text.bytes + reader->at, end - reader->at);
    if (url_parse(text, &url, reader->fault) != ERR_OK) {
        reader->fault->at += reader->at;
        reader->failed = true;
    }
    reader->at = end;
    expect(reader, "|", "the link is cut off: expected | after the URL");
}

static void take_parts(struct reader *reader)
{
    bool had_hashes = false;
    bool had_root = false;
    while (!reader->failed && reader->at < reader->text.length && !take(reader, "/")) {
        size_t begin = reader->at;
        if (take(reader, "p=")) {
            if (had_hashes)
                fail(reader, begin, "p= appears twice");
            had_hashes = true;
            take_part_hashes(reader);
        } else if (take(reader, "h=")) {
            if (had_root)
                fail(reader, begin, "h= appears twice");
            had_root = true;
            take_root_hash(reader);
        } else if (take(reader, "s=")) {
            take_url(reader);
        } else {
            fail(reader, begin, "expected p=, h=, s= or the final / after the hash");
        }
    }
}

static void take_sources(struct reader *reader)
{
    expect(reader, "|sources", "only |sources,<host>:<port>|/ may follow the /");
    do {
        expect(reader, ",", "expected a comma and a host");
        size_t end = reader->at;
        while (end < reader->text.length && reader->text.bytes[end] != ',' &&
               bar_length(reader, end) == 0)
            end++;
        if (!reader->failed &&
            url_check_address(reader->text, reader->at, end, reader->fault) != ERR_OK)
            reader->failed = true;
        reader->at = end;
    } while (next_length(reader, ",") > 0);
    expect(reader, "|/", "expected |/ after the sources");
}

static void take_identity(struct reader *reader, struct ed2k *out)
{
    take_hash(reader, out->hash);
    expect(reader, ":", "expected a hash of 32 hexadecimal digits, followed by : and the size");
    out->size_bytes = take_number(reader);
}

static void take_file(struct reader *reader, struct ed2k *out)
{
    out->name = take_name(reader);
    out->size_bytes = take_number(reader);
    expect(reader, "|", "expected a size in decimal digits, followed by |");
    take_hash(reader, out->hash);
    expect(reader, "|", "expected a hash of 32 hexadecimal digits, followed by |");
    take_parts(reader);
    if (reader->at < reader->text.length)
        take_sources(reader);
}

enum err ed2k_parse(struct slice text, struct ed2k *out, struct link_fault *fault)
{
    static const char scheme[] = "ed2k:";
    struct reader reader = {.text = text, .fault = fault};
    struct ed2k ed2k = {.size_bytes = 0};
    size_t name = strlen(scheme);
    reader.escaped = text_escape_value(text, name + 2) == '|';
    if (text.length > name && text_hex_value(text.bytes[name]) >= 0) {
        expect(&reader, scheme, "");
        take_identity(&reader, &ed2k);
    } else {
        expect(&reader, "ed2k://|file|", "an ed2k file link must begin with ed2k://|file|");
        take_file(&reader, &ed2k);
    }
    if (reader.at < text.length)
        fail(&reader, reader.at, "unexpected text after the end of the link");
    if (reader.failed)
        return ERR_INVALID;
    *out = ed2k;
    return ERR_OK;
}

void ed2k_identify(const struct ed2k *ed2k, struct buf *out)
{
    buf_append_slice(out, slice_of_text("ed2k:"));
    text_append_hex(out, slice_of(ed2k->hash, sizeof ed2k->hash));
    buf_append_format(out, ":%" PRIu64, ed2k->size_bytes);
}

void ed2k_append_link(struct buf *out, struct slice name, uint64_t size_bytes,
                      const uint8_t hash[ED2K_HASH_BYTES])
{
    buf_append_slice(out, slice_of_text("ed2k://|file|"));
    percent_append(out, name);
    buf_append_format(out, "|%" PRIu64 "|", size_bytes);
    text_append_hex(out, slice_of(hash, ED2K_HASH_BYTES));
    buf_append_slice(out, slice_of_text("|/"));
}

bool ed2k_append_name(const struct ed2k *ed2k, struct buf *out)
{
    size_t begin = out->length;
    for (size_t at = 0; at < ed2k->name.length; at++) {
        int value = text_escape_value(ed2k->name, at);
        buf_append_u8(out, value < 0 ? ed2k->name.bytes[at] : (uint8_t)value);
        at += value < 0 ? 0 : 2;
    }
    if (!out->overflown && out->length > begin &&
        text_is_clean(slice_of(out->bytes + begin, out->length - begin), "", NULL, NULL))
        return true;
    out->length = begin;
    return false;
}
