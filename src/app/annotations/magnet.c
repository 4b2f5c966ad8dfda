#include "app/annotations/magnet.h"

#include "app/annotations/ed2k.h"
#include "base/check.h"
#include "base/text.h"

#include <inttypes.h>
#include <stdlib.h>

enum { HASH_BYTES = 20, HASH_BASE32_DIGITS = 32, KIND_BYTES_MAX = 31 };

// What is known of a kind's names. Of `hex_digits` 0 the name is text whose case does not count.
static const struct topic_kind {
    const char *name;
    const char *canonical;
    size_t hex_digits;
    bool base32; // may be so too
} topic_kinds[] = {
    {"btih", "btih", 40, true},  {"sha1", "sha1", 40, true},
    {"aich", "aich", 40, true},  {"btmh", "btmh", 68, false},
    {"ed2k", "ed2k", 32, false}, {"ed2khash", "ed2k", 32, false},
    {"md5", "md5", 32, false},   {"bitprint", "bitprint", 0, false},
    {"tree", "tree", 0, false},
};

static const struct topic_kind *kind_find(struct slice name)
{
    for (size_t i = 0; i < sizeof topic_kinds / sizeof topic_kinds[0]; i++)
        if (slice_equal(name, slice_of_text(topic_kinds[i].name)))
            return &topic_kinds[i];
    return NULL;
}

// Takes the next parameter off `*rest`'s front; one without an equals sign is a name. False at the
// end. Copied out of HTML, they are parted by "&amp;".
static bool next_parameter(struct slice *rest, struct slice *name, struct slice *value)
{
    size_t end = 0;
    size_t sign = 0;
    if (rest->bytes == NULL)
        return false;
    while (text_begins(*rest, "amp;"))
        *rest = slice_of(rest->bytes + 4, rest->length - 4);
    while (end < rest->length && rest->bytes[end] != '&')
        end++;
    while (sign < end && rest->bytes[sign] != '=')
        sign++;
    size_t begin = sign < end ? sign + 1 : end;
    *name = slice_of(rest->bytes, sign);
    *value = slice_of(rest->bytes + begin, end - begin);
    *rest = end < rest->length ? slice_of(rest->bytes + end + 1, rest->length - end - 1)
                               : slice_of(NULL, 0);
    return true;
}

static bool is_topic(struct slice name)
{
    if (!text_begins(name, "xt") || name.length == 3 || (name.length > 3 && name.bytes[2] != '.'))
        return false;
    for (size_t i = 3; i < name.length; i++)
        if (!text_is_digit(name.bytes[i]))
            return false;
    return true;
}

static bool next_topic(struct slice *rest, struct slice *value)
{
    struct slice name;
    while (next_parameter(rest, &name, value))
        if (is_topic(name))
            return true;
    return false;
}

static bool is_hex(struct slice text)
{
    for (size_t i = 0; i < text.length; i++)
        if (text_hex_value(text.bytes[i]) < 0)
            return false;
    return true;
}

// RFC 4648, section 6: 32 digits of 5 bits each are 20 bytes.
static bool read_base32(struct slice text, uint8_t out[HASH_BYTES])
{
    uint32_t bits = 0;
    unsigned count = 0;
    if (text.length != HASH_BASE32_DIGITS)
        return false;
    for (size_t i = 0; i < text.length; i++) {
        uint8_t digit = text_lower(text.bytes[i]);
        if (!text_is_letter(digit) && (digit < '2' || digit > '7'))
            return false;
        bits = (bits << 5 | (uint32_t)(digit >= 'a' ? digit - 'a' : digit - '2' + 26)) & 0xffff;
        count += 5;
        if (count >= 8) {
            count -= 8;
            *out++ = (uint8_t)(bits >> count);
        }
    }
    return true;
}

// Appends the name of a topic as invariant 2 has it; returns why it is none of its kind, or NULL.
static const char *append_name(struct buf *out, const struct topic_kind *kind, struct slice name)
{
    uint8_t hash[HASH_BYTES];
    if (kind == NULL) {
        buf_append_slice(out, name);
        return NULL;
    }
    if (kind->base32 && read_base32(name, hash)) {
        text_append_hex(out, slice_of(hash, sizeof hash));
        return NULL;
    }
    if (kind->hex_digits > 0 && (name.length != kind->hex_digits || !is_hex(name)))
        return "the hash in the magnet link's xt parameter has the wrong length or an invalid "
               "character";
    for (size_t i = 0; i < name.length; i++)
        buf_append_u8(out, text_lower(name.bytes[i]));
    return NULL;
}

// Appends a topic of which the escapes are normalised; returns why it is none, or NULL.
static const char *append_topic(struct buf *out, struct slice topic)
{
    static const char urn[] = "urn:";
    char kind[KIND_BYTES_MAX + 1];
    size_t length = 0;
    size_t at = sizeof urn - 1;
    if (!text_begins(topic, urn))
        return "the magnet link's xt parameter must begin with urn:";
    for (; at < topic.length && topic.bytes[at] != ':'; at++) {
        uint8_t byte = topic.bytes[at];
        if (length == KIND_BYTES_MAX ||
            !(text_is_letter(byte) || text_is_digit(byte) || byte == '-'))
            return "the magnet link's xt parameter has an invalid kind: expected urn:<kind>:<hash>";
        kind[length++] = (char)text_lower(byte);
    }
    if (length == 0 || at + 1 >= topic.length)
        return "the magnet link's xt parameter must have the form urn:<kind>:<hash>";
    const struct topic_kind *known = kind_find(slice_of(kind, length));
    struct slice canonical =
        known != NULL ? slice_of_text(known->canonical) : slice_of(kind, length);
    buf_append(out, urn, sizeof urn - 1);
    buf_append_slice(out, canonical);
    buf_append_u8(out, ':');
    return append_name(out, known, slice_of(topic.bytes + at + 1, topic.length - at - 1));
}

// As append_topic, of the value of a parameter as written.
static const char *append_value(struct buf *out, struct slice value)
{
    struct buf topic;
    buf_init(&topic, URL_ESCAPED_BYTES(value.length));
    url_append_escaped(&topic, value, ":");
    const char *reason = append_topic(out, buf_slice(&topic));
    buf_release(&topic);
    return reason;
}

static enum err check_topics(struct slice text, struct slice parameters, struct link_fault *fault)
{
    struct slice rest = parameters;
    struct slice value;
    unsigned count = 0;
    enum err error = ERR_OK;
    struct buf scratch;
    buf_init(&scratch, URL_ESCAPED_BYTES(parameters.length) + MAGNET_GROWTH_MAX);
    while (error == ERR_OK && next_topic(&rest, &value)) {
        const char *reason = append_value(&scratch, value);
        if (++count > MAGNET_TOPICS_MAX)
            reason = "the link has more than 16 xt parameters";
        if (reason != NULL)
            error = link_fault_set(fault, (size_t)(value.bytes - text.bytes), reason);
        buf_clear(&scratch);
    }
    if (error == ERR_OK && count == 0)
        error = link_fault_set(fault, (size_t)(parameters.bytes - text.bytes),
                               "a magnet link needs xt=urn:<kind>:<hash>");
    buf_release(&scratch);
    return error;
}

enum err magnet_parse(struct slice text, struct magnet *out, struct link_fault *fault)
{
    struct url url;
    if (url_parse(text, &url, fault) != ERR_OK)
        return ERR_INVALID;
    if (url.host.bytes != NULL || url.path.length > 0 || url.query.bytes == NULL)
        return link_fault_set(fault, url.scheme.length + 1,
                              "expected a question mark after magnet:");
    *out = (struct magnet){.parameters = url.query};
    return check_topics(text, url.query, fault);
}

static int compare_topics(const void *a, const void *b)
{
    return slice_compare(*(const struct slice *)a, *(const struct slice *)b);
}

// The topics, sorted and distinct.
struct topics {
    struct buf names; // owned
    struct slice items[MAGNET_TOPICS_MAX];
    size_t count;
    uint64_t size_bytes; // what "xl" says, or 0
};

// The number, or 0 when it is none that can be.
static uint64_t read_size(struct slice text)
{
    uint64_t size = 0;
    for (size_t i = 0; i < text.length; i++) {
        uint64_t digit = (uint64_t)text.bytes[i] - '0';
        if (!text_is_digit(text.bytes[i]) || size > (UINT64_MAX - digit) / 10)
            return 0;
        size = size * 10 + digit;
    }
    return size;
}

static void topics_read(const struct magnet *magnet, struct topics *out)
{
    struct slice rest = magnet->parameters;
    struct slice name;
    struct slice value;
    size_t ends[MAGNET_TOPICS_MAX];
    size_t count = 0;
    *out = (struct topics){.count = 0};
    buf_init(&out->names, URL_ESCAPED_BYTES(magnet->parameters.length) + MAGNET_GROWTH_MAX);
    while (next_parameter(&rest, &name, &value)) {
        if (text_begins(name, "xl") && name.length == 2)
            out->size_bytes = read_size(value);
        if (!is_topic(name))
            continue;
        CHECK(count < MAGNET_TOPICS_MAX && append_value(&out->names, value) == NULL);
        ends[count++] = out->names.length;
    }
    CHECK(count > 0 && !out->names.overflown);
    for (size_t i = 0; i < count; i++) {
        size_t begin = i > 0 ? ends[i - 1] : 0;
        out->items[i] = slice_of(out->names.bytes + begin, ends[i] - begin);
    }
    qsort(out->items, count, sizeof out->items[0], compare_topics);
    for (size_t i = 0; i < count; i++)
        if (i == 0 || !slice_equal(out->items[i], out->items[i - 1]))
            out->items[out->count++] = out->items[i];
}

// Is the topic a file of ed2k whose size is known? Then appends its identity there.
static bool append_file(const struct topics *topics, struct slice topic, struct buf *out)
{
    static const char kind[] = "urn:ed2k:";
    if (topics->size_bytes == 0 || !text_begins(topic, kind))
        return false;
    buf_append_format(out, "ed2k:%.*s:%" PRIu64, (int)(topic.length - strlen(kind)),
                      (const char *)topic.bytes + strlen(kind), topics->size_bytes);
    return true;
}

static void append_one(struct slice topic, struct buf *out)
{
    buf_append_slice(out, slice_of_text("magnet:?xt="));
    buf_append_slice(out, topic);
}

void magnet_identify(const struct magnet *magnet, struct buf *out)
{
    struct topics topics;
    struct buf file;
    bool sized = false;
    topics_read(magnet, &topics);
    buf_init(&file, ED2K_IDENTITY_BYTES_MAX);
    if (topics.count > 1 || !append_file(&topics, topics.items[0], out)) {
        append_one(topics.items[0], out);
        for (size_t i = 0; i < topics.count; i++) {
            if (i > 0) {
                buf_append_slice(out, slice_of_text("&xt="));
                buf_append_slice(out, topics.items[i]);
            }
            buf_clear(&file);
            sized = append_file(&topics, topics.items[i], &file) || sized;
        }
        if (sized)
            buf_append_format(out, "&xl=%" PRIu64, topics.size_bytes);
    }
    buf_release(&file);
    buf_release(&topics.names);
}

void magnet_visit_keys(const struct magnet *magnet, link_key_visit *visit, void *context)
{
    struct topics topics;
    struct buf key;
    topics_read(magnet, &topics);
    buf_init(&key, topics.names.length + ED2K_IDENTITY_BYTES_MAX);
    for (size_t i = 0; i < topics.count; i++) {
        buf_clear(&key);
        append_one(topics.items[i], &key);
        visit(context, buf_slice(&key));
        buf_clear(&key);
        if (append_file(&topics, topics.items[i], &key))
            visit(context, buf_slice(&key));
    }
    buf_release(&key);
    buf_release(&topics.names);
}
