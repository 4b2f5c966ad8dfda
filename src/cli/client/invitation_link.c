#include "cli/client/invitation_link.h"

#include "base/number.h"
#include "base/percent.h"
#include "base/text.h"

// Appends the part after '#', without white space and closing punctuation.
static void append_fragment(struct buf *out, struct slice text)
{
    size_t at = 0;
    while (at < text.length && text.bytes[at] != '#')
        at++;
    for (at++; at < text.length; at++)
        if (text.bytes[at] > ' ')
            buf_append_u8(out, text.bytes[at]);
    while (out->length > 0 && strchr(">)\"'.,", out->bytes[out->length - 1]) != NULL)
        out->length--;
}

// Returns the value of the first field that starts with `prefix`, or an empty slice.
static struct slice field_of(struct slice fragment, const char *prefix)
{
    struct slice name = slice_of_text(prefix);
    struct slice escaped = slice_of_text("amp;");
    for (size_t start = 0, end = 0; end <= fragment.length && fragment.length > 0; end++) {
        if (end < fragment.length && fragment.bytes[end] != '&')
            continue;
        struct slice field = slice_of(fragment.bytes + start, end - start);
        if (slice_begins(field, escaped))
            field = slice_of(field.bytes + escaped.length, field.length - escaped.length);
        if (slice_begins(field, name))
            return slice_of(field.bytes + name.length, field.length - name.length);
        start = end + 1;
    }
    return slice_of(NULL, 0);
}

// The list only tells the device what to wait for, so a malformed one does not invalidate the link.
static void read_keyspace_ids(struct slice list, struct invitation_link *out)
{
    char text[INVITATION_LINK_KEYSPACES_MAX * sizeof "4294967295"] = "";
    char *rest = NULL;
    uint64_t id;
    out->keyspace_count = 0;
    if (list.length > 0 && list.length < sizeof text)
        memcpy(text, list.bytes, list.length);
    for (const char *word = strtok_r(text, ",", &rest);
         word != NULL && out->keyspace_count < INVITATION_LINK_KEYSPACES_MAX;
         word = strtok_r(NULL, ",", &rest))
        if (number_parse(word, 1, UINT32_MAX, &id))
            out->keyspaces[out->keyspace_count++] = (uint32_t)id;
}

static enum err read_fields(struct slice fragment, struct invitation_link *out,
                            struct errmsg *detail)
{
    struct slice secret = field_of(fragment, "invite=");
    struct slice addresses = field_of(fragment, "at=");
    size_t length = 0;
    if (secret.length == 0)
        return errmsg_set(detail, ERR_INVALID,
                          "this is not an invitation link: it has no \"#invite=\" part");
    if (!text_read_hex(secret, out->secret, sizeof out->secret) ||
        !text_read_hex(field_of(fragment, "ca="), out->authority.bytes, SIGNING_KEY_BYTES))
        return errmsg_set(
            detail, ERR_INVALID,
            "the invitation link is incomplete: copy all of it, and put it in quotes");
    if (addresses.length == 0)
        return errmsg_set(detail, ERR_INVALID,
                          "the invitation link has no \"&at=\" part: copy all of it, or open it in "
                          "a browser if the inviter's node accepts no guest peers");
    if (percent_decode(addresses, (uint8_t *)out->addresses, INVITATION_LINK_ADDRESSES_BYTES_MAX,
                       &length) != ERR_OK ||
        !text_is_clean(slice_of(out->addresses, length), "", NULL, NULL))
        return errmsg_set(detail, ERR_INVALID, "the invitation link has a malformed address");
    out->addresses[length] = '\0';
    read_keyspace_ids(field_of(fragment, "keyspaces="), out);
    return ERR_OK;
}

enum err invitation_link_parse(struct slice text, struct invitation_link *out,
                               struct errmsg *detail)
{
    struct buf fragment;
    buf_init(&fragment, text.length);
    append_fragment(&fragment, text);
    enum err error = read_fields(buf_slice(&fragment), out, detail);
    buf_release(&fragment);
    return error;
}
