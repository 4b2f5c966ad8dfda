// eMule and aMule collections (.emulecollection) in binary form. link_list.c reads the text form.
//
// All numbers are little-endian. The file has a version (4 bytes), a tag count (4) and the
// collection's tags, then a file count (4), and for each file a tag count (4) and its tags. A tag
// has a type (1), a name length (2), the name and the value. If the type's high bit is set, the
// name is a single byte without a length. A signature may follow the last file; it is ignored.
#include "app/annotations/annotation_jsonld.h"
#include "app/annotations/files/note_format.h"
#include "app/annotations/safe_text.h"

#include "base/check.h"
#include "base/text.h"
#include "base/utf8.h"
#include "json/members.h"

#include <stdio.h>

// The value types of a collection file's tags (fields). A string of 1 to 16 bytes encodes its
// length in the type.
enum {
    TYPE_HASH = 0x01,
    TYPE_STRING = 0x02,
    TYPE_U32 = 0x03,
    TYPE_BLOB = 0x07,
    TYPE_U16 = 0x08,
    TYPE_U8 = 0x09,
    TYPE_U64 = 0x0b,
    TYPE_STRING_1 = 0x11,
    TYPE_SHORT = 0x80, // flag: the name is a single byte
};

// One-byte names of the tags (fields) in a collection file.
enum {
    TAG_NAME = 0x01,
    TAG_SIZE = 0x02,
    TAG_MD4 = 0x28,
    TAG_COMMENT = 0xf6,
    TAG_RATING = 0xf7,
};

// In eMule a rating of 1 means "fake or corrupt", not one star. Brusio represents that rating as
// the annotation tag "fake".
#define FAKE 1
#define FAKE_TAG "fake"

enum {
    VERSION_MAX = 2,
    FILES_MAX = 1 << 20,
    TAGS_MAX = 64,
    HASH_BYTES = 16,
    WRITTEN_MAX = 1024,           // aMule's limit on files per collection
    COMMENT_CHARACTERS_MAX = 128, // eMule's limit on the length of a comment
};

// --- reading

static uint64_t number_le(struct cursor *in, unsigned bytes)
{
    uint64_t number = 0;
    for (unsigned i = 0; i < bytes; i++)
        number |= (uint64_t)cursor_u8(in) << (8 * i);
    return number;
}

struct tag {
    uint8_t name; // 0 if the name is longer than one byte
    bool is_number;
    uint64_t number;
    struct slice bytes;
};

static void read_value(struct cursor *in, uint8_t type, struct tag *out)
{
    static const uint8_t widths[][2] = {{TYPE_U8, 1}, {TYPE_U16, 2}, {TYPE_U32, 4}, {TYPE_U64, 8}};
    for (size_t i = 0; i < sizeof widths / sizeof *widths; i++)
        if (type == widths[i][0]) {
            out->is_number = true;
            out->number = number_le(in, widths[i][1]);
            return;
        }
    if (type == TYPE_HASH)
        out->bytes = cursor_bytes(in, HASH_BYTES);
    else if (type == TYPE_STRING)
        out->bytes = cursor_bytes(in, (size_t)number_le(in, 2));
    else if (type == TYPE_BLOB)
        out->bytes = cursor_bytes(in, (size_t)number_le(in, 4));
    else if (type >= TYPE_STRING_1 && type < TYPE_STRING_1 + 16)
        out->bytes = cursor_bytes(in, type - TYPE_STRING_1 + 1u);
    else
        in->failed = true;
}

static bool read_collection_tag(struct cursor *in, struct tag *out)
{
    uint8_t type = cursor_u8(in);
    *out = (struct tag){.name = 0};
    if ((type & TYPE_SHORT) != 0) {
        out->name = cursor_u8(in);
    } else {
        struct slice name = cursor_bytes(in, (size_t)number_le(in, 2));
        out->name = name.length == 1 ? name.bytes[0] : 0;
    }
    read_value(in, type & (uint8_t)~TYPE_SHORT, out);
    return !in->failed;
}

// Skips the tags (fields) that describe the whole eMule collection. Returns the number of files, or
// 0 if the header is invalid.
static uint64_t read_head(struct cursor *in)
{
    struct tag tag;
    uint64_t version = number_le(in, 4);
    uint64_t tags = number_le(in, 4);
    if (in->failed || version < 1 || version > VERSION_MAX || tags > TAGS_MAX)
        return 0;
    for (uint64_t i = 0; i < tags && read_collection_tag(in, &tag); i++)
        ;
    uint64_t files = number_le(in, 4);
    return in->failed || files > FILES_MAX ? 0 : files;
}

static bool collection_recognizes(const struct source_file *file)
{
    struct cursor in = cursor_of(file->bytes);
    return read_head(&in) > 0;
}

static void count_unused_tag(struct importer *importer, uint8_t name)
{
    char text[sizeof "tag 0xff"];
    snprintf(text, sizeof text, "tag 0x%02x", (unsigned)name);
    importer_count_metadata(importer, slice_of_text(text));
}

static void read_file(struct cursor *in, size_t place, struct importer *importer)
{
    struct slice name = slice_of(NULL, 0);
    struct slice hash = slice_of(NULL, 0);
    struct tag tag;
    uint64_t size = 0;
    uint64_t tags = number_le(in, 4);
    importer_begin(importer, place);
    for (uint64_t i = 0; i < tags && read_collection_tag(in, &tag); i++) {
        if (tag.name == TAG_NAME)
            name = tag.bytes;
        else if (tag.name == TAG_MD4)
            hash = tag.bytes;
        else if (tag.name == TAG_SIZE)
            size = tag.number;
        else if (tag.name == TAG_COMMENT)
            importer_append_line(&importer->note.text, tag.bytes);
        else if (tag.name == TAG_RATING && tag.number == FAKE)
            importer_add_tag(importer, slice_of_text(FAKE_TAG));
        else if (tag.name == TAG_RATING && tag.number > 0)
            importer_set_rating(importer, (double)tag.number, ANNOTATION_RATING_MAX);
        else if (tag.name != TAG_RATING)
            count_unused_tag(importer, tag.name);
    }
    if (hash.length == HASH_BYTES && name.length > 0)
        ed2k_append_link(&importer->note.link, name, size, hash.bytes);
    if (in->failed)
        importer_reject(importer, place,
                        "is truncated or corrupt, so it and all later files are lost");
    else
        importer_end(importer);
}

static void read_binary(const struct source_file *file, struct importer *importer)
{
    struct cursor in = cursor_of(file->bytes);
    uint64_t files = read_head(&in);
    for (uint64_t i = 0; i < files && !in.failed; i++)
        read_file(&in, (size_t)i + 1, importer);
}

// --- writing

static void put_le(struct buf *out, uint64_t number, unsigned bytes)
{
    for (unsigned i = 0; i < bytes; i++)
        buf_append_u8(out, (uint8_t)(number >> (8 * i)));
}

static void put_string(struct buf *out, uint8_t name, struct slice text)
{
    buf_append_u8(out, TYPE_STRING | TYPE_SHORT);
    buf_append_u8(out, name);
    put_le(out, text.length, 2);
    buf_append_slice(out, text);
}

static void put_number(struct buf *out, uint8_t name, uint64_t number)
{
    bool is_long = number > UINT32_MAX;
    buf_append_u8(out, (is_long ? TYPE_U64 : TYPE_U32) | TYPE_SHORT);
    buf_append_u8(out, name);
    put_le(out, number, is_long ? 8 : 4);
}

static unsigned rating_of(const struct annotation *annotation)
{
    for (unsigned i = 0; i < annotation->tag_count; i++)
        if (slice_equal(annotation->tags[i], slice_of_text(FAKE_TAG)))
            return FAKE;
    // Export one star as 2 ("poor"), because eMule shows a rating of 1 as "fake or corrupt".
    return annotation->rating == FAKE ? FAKE + 1 : annotation->rating;
}

// Appends the start of `text` on one line. Returns false if the text had to be truncated.
static bool append_comment(struct buf *out, struct slice text)
{
    uint32_t point;
    size_t length;
    for (unsigned i = 0; i < COMMENT_CHARACTERS_MAX && (length = utf8_read(text, &point)) > 0;
         i++) {
        if (point == '\n' || point == '\t')
            buf_append_u8(out, ' ');
        else
            buf_append(out, text.bytes, length);
        text = slice_of(text.bytes + length, text.length - length);
    }
    return text.length == 0;
}

// Appends one file entry to an eMule collection. Returns false if the format cannot hold all of the
// annotation.
static bool write_file(struct buf *out, const struct annotation *annotation,
                       const struct ed2k *file)
{
    struct buf name;
    struct buf shown;
    struct buf comment;
    unsigned rating = rating_of(annotation);
    buf_init(&name, LINK_BYTES_MAX);
    buf_init(&comment, ANNOTATION_TEXT_BYTES_MAX);
    if (!ed2k_append_name(file, &name))
        text_append_hex(&name, slice_of(file->hash, sizeof file->hash));
    buf_init(&shown, SAFE_TEXT_BYTES(LINK_BYTES_MAX + ANNOTATION_TEXT_BYTES_MAX));
    safe_text_append(&shown, annotation->text);
    bool is_complete = append_comment(&comment, buf_slice(&shown)) &&
                       annotation->tag_count == (rating == FAKE) &&
                       !annotation_is_reply(annotation) &&
                       (!annotation->has_rating || (rating == annotation->rating && rating > FAKE));
    put_le(out, 3u + (comment.length > 0) + (rating > 0), 4);
    buf_append_u8(out, TYPE_HASH | TYPE_SHORT);
    buf_append_u8(out, TAG_MD4);
    buf_append(out, file->hash, sizeof file->hash);
    put_number(out, TAG_SIZE, file->size_bytes);
    buf_clear(&shown);
    safe_text_append(&shown, buf_slice(&name));
    put_string(out, TAG_NAME, buf_slice(&shown));
    if (comment.length > 0)
        put_string(out, TAG_COMMENT, buf_slice(&comment));
    if (rating > 0) {
        buf_append_u8(out, TYPE_U8 | TYPE_SHORT);
        buf_append_u8(out, TAG_RATING);
        buf_append_u8(out, (uint8_t)rating);
    }
    buf_release(&name);
    buf_release(&shown);
    buf_release(&comment);
    return is_complete;
}

// Collects annotations in `output->held`, which write_tail writes later. For each ed2k file, only
// the most recently modified annotation is kept.
static void write_note(struct export_output *output, const struct annotation *annotation)
{
    struct link link;
    struct link_fault fault;
    struct annotation former;
    struct errmsg problem;
    char name[ED2K_IDENTITY_BYTES_MAX + 1] = "";
    if (link_parse(annotation->link, &link, &fault) != ERR_OK || link.kind != LINK_ED2K)
        return;
    memcpy(name, annotation->identity, annotation->identity_length);
    const json_t *held = json_object_get(output->held, name);
    CHECK(held == NULL || annotation_from_jsonld(held, &former, &problem) == ERR_OK);
    if (held == NULL ? json_object_size(output->held) < WRITTEN_MAX
                     : annotation->modified_ms > former.modified_ms)
        members_put(output->held, name, annotation_to_jsonld(annotation, false));
}

// Writes the whole eMule collection. The header cannot be written earlier, because it holds the
// file count and a format version that depends on the file sizes.
static void write_tail(struct export_output *output)
{
    struct buf *out = &output->bytes;
    struct slice channel = output->channel;
    struct buf files;
    const char *name;
    const json_t *item;
    bool is_large = false;
    buf_init(&files, out->max);
    json_object_foreach(output->held, name, item)
    {
        struct annotation annotation;
        struct errmsg problem;
        struct link link;
        struct link_fault fault;
        CHECK(annotation_from_jsonld(item, &annotation, &problem) == ERR_OK &&
              link_parse(annotation.link, &link, &fault) == ERR_OK);
        is_large |= link.ed2k.size_bytes > UINT32_MAX;
        output->incomplete += !write_file(&files, &annotation, &link.ed2k);
        output->written++;
    }
    put_le(out, is_large ? VERSION_MAX : 1, 4);
    put_le(out, 1, 4);
    buf_append_u8(out, TYPE_STRING);
    put_le(out, 1, 2);
    buf_append_u8(out, TAG_NAME);
    put_le(out, channel.length, 2);
    buf_append_slice(out, channel);
    put_le(out, output->written, 4);
    buf_append_slice(out, buf_slice(&files));
    buf_release(&files);
}

const struct note_format format_collection = {
    .name = "an eMule collection",
    .unit = "file",
    .recognizes = collection_recognizes,
    .read = read_binary,
    .write_note = write_note,
    .write_tail = write_tail,
    .capacity = "at most 1,024 ed2k links, each with only its latest annotation",
    .losses = "tags, the link from a reply to its parent, ratings below 2, or more than 128 "
              "characters of text"};
