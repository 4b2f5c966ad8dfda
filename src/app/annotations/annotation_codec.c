// The value: version, flags, [rating], [whom it replies to], created, modified (as what passed
// since then), channel, link, text, tags, [who said it elsewhere]. Numbers are varints, texts have
// their lengths before them. The version is the first that has all that is there.
//
// If the first line of the text is the link's title, the stored text ends with TITLE_MARK. A flag
// would need a new version, and peers of earlier releases would then not show the annotation. A
// text that leaves no room for the mark is stored without a title.
//
// What has a proof: version, flags, [whom it replies to], who said it elsewhere, and the proof to
// the end. All else is in the value that the proof holds, which has none itself.
#include "app/annotations/annotation.h"
#include "app/annotations/annotation_proof.h"
#include "base/check.h"

enum { FLAG_RATING = 1, FLAG_REPLY = 2, FLAG_VIA = 4, FLAGS_KNOWN = 7 };
enum { VERSION_PLAIN = 1, VERSION_VIA = 2, VERSION_PROOF = 3 };
_Static_assert(VERSION_PROOF == ANNOTATION_FORMAT, "the newest is the last");

#define TITLE_MARK "\xE2\x81\xA3" // U+2063 INVISIBLE SEPARATOR
enum { TITLE_MARK_BYTES = sizeof TITLE_MARK - 1 };

static void encode_text(struct buf *out, const struct annotation *annotation)
{
    struct slice text = annotation->text;
    bool is_marked = annotation->has_title && text.length > 0 &&
                     text.length + TITLE_MARK_BYTES <= ANNOTATION_TEXT_BYTES_MAX;
    size_t mark_bytes = is_marked ? TITLE_MARK_BYTES : 0;
    buf_append_varint(out, text.length + mark_bytes);
    buf_append_slice(out, text);
    buf_append(out, TITLE_MARK, mark_bytes);
}

static void read_text(struct cursor *in, struct annotation *out)
{
    struct slice text = cursor_counted(in);
    out->has_title =
        text.length > TITLE_MARK_BYTES && text.length <= ANNOTATION_TEXT_BYTES_MAX &&
        memcmp(text.bytes + text.length - TITLE_MARK_BYTES, TITLE_MARK, TITLE_MARK_BYTES) == 0;
    out->text = slice_of(text.bytes, text.length - (out->has_title ? TITLE_MARK_BYTES : 0));
}

static void encode_proven(struct buf *out, const struct annotation *annotation)
{
    bool reply = annotation_is_reply(annotation);
    buf_append_u8(out, VERSION_PROOF);
    buf_append_u8(out, reply ? FLAG_REPLY : 0);
    if (reply)
        annotation_key_encode(out, &annotation->replies_to);
    buf_append_counted(out, annotation->via);
    buf_append_slice(out, annotation->proof);
}

void annotation_encode(struct buf *out, const struct annotation *annotation)
{
    bool reply = annotation_is_reply(annotation);
    if (annotation->proof.length > 0) {
        encode_proven(out, annotation);
        return;
    }
    CHECK(annotation->tag_count <= ANNOTATION_TAGS_MAX &&
          annotation->created_ms <= annotation->modified_ms);
    bool has_via = annotation->via.length > 0;
    buf_append_u8(out, has_via ? VERSION_VIA : VERSION_PLAIN);
    buf_append_u8(out, (uint8_t)((annotation->has_rating ? FLAG_RATING : 0) |
                                 (reply ? FLAG_REPLY : 0) | (has_via ? FLAG_VIA : 0)));
    if (annotation->has_rating)
        buf_append_u8(out, annotation->rating);
    if (reply)
        annotation_key_encode(out, &annotation->replies_to);
    buf_append_varint(out, annotation->created_ms);
    buf_append_varint(out, annotation->modified_ms - annotation->created_ms);
    buf_append_counted(out, annotation->channel);
    buf_append_counted(out, annotation->link);
    encode_text(out, annotation);
    buf_append_varint(out, annotation->tag_count);
    for (unsigned i = 0; i < annotation->tag_count; i++)
        buf_append_counted(out, annotation->tags[i]);
    if (has_via)
        buf_append_counted(out, annotation->via);
}

static void read_tags(struct cursor *in, struct annotation *annotation)
{
    annotation->tag_count = (unsigned)cursor_varint_max(in, ANNOTATION_TAGS_MAX);
    for (unsigned i = 0; i < annotation->tag_count; i++)
        annotation->tags[i] = cursor_counted(in);
}

// What somebody says in their own name.
static enum err decode_said(const struct annotation_id *id, struct slice value,
                            struct annotation *out)
{
    struct cursor in = cursor_of(value);
    struct link_fault fault;
    *out = (struct annotation){.id = *id};
    uint8_t version = cursor_u8(&in);
    uint8_t flags = cursor_u8(&in);
    out->has_rating = (flags & FLAG_RATING) != 0;
    out->rating = out->has_rating ? cursor_u8(&in) : 0;
    if ((flags & FLAG_REPLY) != 0 &&
        annotation_key_decode(cursor_bytes(&in, ANNOTATION_KEY_BYTES), &out->replies_to) != ERR_OK)
        return ERR_INVALID;
    out->created_ms = cursor_varint_max(&in, ANNOTATION_TIME_MS_MAX);
    out->modified_ms = out->created_ms + cursor_varint_max(&in, ANNOTATION_TIME_MS_MAX);
    out->channel = cursor_counted(&in);
    struct slice link = cursor_counted(&in);
    read_text(&in, out);
    read_tags(&in, out);
    bool has_via = (flags & FLAG_VIA) != 0;
    if (has_via)
        out->via = cursor_counted(&in);
    if (cursor_finish(&in) != ERR_OK || version != (has_via ? VERSION_VIA : VERSION_PLAIN) ||
        has_via != (out->via.length > 0) || (flags & ~(unsigned)FLAGS_KNOWN) != 0 ||
        annotation_set_link(out, link, &fault) != ERR_OK || out->link.length != link.length ||
        annotation_check_linked(out) != ERR_OK)
        return ERR_INVALID;
    return ERR_OK;
}

static enum err decode_proven(const struct annotation_id *id, struct cursor *in,
                              struct annotation *out)
{
    struct annotation_proof proof;
    struct annotation_id replies_to = {.author = {0}};
    uint8_t room[ANNOTATION_VIA_BYTES_MAX];
    uint8_t flags = cursor_u8(in);
    if ((flags & ~(unsigned)FLAG_REPLY) != 0 ||
        (flags != 0 &&
         annotation_key_decode(cursor_bytes(in, ANNOTATION_KEY_BYTES), &replies_to) != ERR_OK))
        return ERR_INVALID;
    struct slice via = cursor_counted(in);
    struct slice bytes = cursor_bytes(in, cursor_left(in));
    if (cursor_finish(in) != ERR_OK || annotation_proof_read(bytes, &proof) != ERR_OK ||
        decode_said(&proof.id, proof.value, out) != ERR_OK ||
        annotation_is_reply(out) != (flags != 0) ||
        !slice_equal(annotation_said_by(out, room), via))
        return ERR_INVALID;
    out->id = *id;
    out->replies_to = replies_to;
    out->via = via;
    out->proof = bytes;
    return annotation_check_linked(out) == ERR_OK ? ERR_OK : ERR_INVALID;
}

struct slice annotation_value_proof(struct slice value)
{
    struct cursor in = cursor_of(value);
    if (cursor_u8(&in) != VERSION_PROOF)
        return slice_of(NULL, 0);
    if ((cursor_u8(&in) & FLAG_REPLY) != 0)
        cursor_bytes(&in, ANNOTATION_KEY_BYTES);
    cursor_counted(&in);
    return cursor_bytes(&in, cursor_left(&in));
}

enum err annotation_decode(const struct annotation_id *id, struct slice value,
                           struct annotation *out)
{
    struct cursor in = cursor_of(value);
    uint8_t version = cursor_u8(&in);
    if (version > ANNOTATION_FORMAT)
        return ERR_VERSION;
    if (value.length > ANNOTATION_VALUE_BYTES_MAX)
        return ERR_INVALID;
    return version == VERSION_PROOF ? decode_proven(id, &in, out) : decode_said(id, value, out);
}
