#include "app/annotations/amule/mule_config.h"

#include "base/text.h"

enum { PORT = 4712, REST_PORT = 4713, PORT_MAX = 65535 };

// Removes the first line from `text` and returns it, trimmed.
static struct slice take_line(struct slice *text)
{
    const uint8_t *end = memchr(text->bytes, '\n', text->length);
    size_t length = end != NULL ? (size_t)(end - text->bytes) : text->length;
    struct slice line = slice_of(text->bytes, length);
    length += end != NULL;
    *text = slice_of(text->bytes + length, text->length - length);
    return text_trim(line);
}

static uint64_t port_of(struct slice value, uint64_t otherwise)
{
    uint64_t port = 0;
    for (size_t i = 0; i < value.length && port <= PORT_MAX; i++) {
        if (!text_is_digit(value.bytes[i]))
            return otherwise;
        port = port * 10 + value.bytes[i] - '0';
    }
    return port > 0 && port <= PORT_MAX ? port : otherwise;
}

static bool is_named(struct slice section, struct slice name, const char *place, const char *key)
{
    return slice_equal(section, slice_of_text(place)) && slice_equal(name, slice_of_text(key));
}

static void take(struct mule_config *out, struct slice section, struct slice name,
                 struct slice value)
{
    static const char connections[] = "[ExternalConnect]";
    static const char rest[] = "[AmuleApi]";
    bool is_on = slice_equal(value, slice_of_text("1"));
    if (is_named(section, name, connections, "AcceptExternalConnections"))
        out->takes_connections = is_on;
    else if (is_named(section, name, connections, "ECPort"))
        out->port = port_of(value, PORT);
    else if (is_named(section, name, connections, "ECAddress"))
        out->address = value;
    else if (is_named(section, name, connections, "ECPassword"))
        out->password = value;
    else if (is_named(section, name, connections, "ECPasswordVerifier"))
        out->needs_rest = value.length > 0;
    else if (is_named(section, name, rest, "Enabled"))
        out->has_rest = is_on;
    else if (is_named(section, name, rest, "HttpPort"))
        out->rest_port = port_of(value, REST_PORT);
    else if (is_named(section, name, rest, "BindAddress"))
        out->rest_address = value;
}

void mule_config_read(struct slice text, struct mule_config *out)
{
    struct slice section = slice_of(NULL, 0);
    *out = (struct mule_config){.port = PORT, .rest_port = REST_PORT};
    while (text.length > 0) {
        struct slice line = take_line(&text);
        const uint8_t *mark = line.length > 0 ? memchr(line.bytes, '=', line.length) : NULL;
        if (line.length > 0 && line.bytes[0] == '[')
            section = line;
        else if (mark != NULL)
            take(out, section, text_trim(slice_of(line.bytes, (size_t)(mark - line.bytes))),
                 text_trim(slice_of(mark + 1, (size_t)(line.bytes + line.length - mark - 1))));
    }
}
