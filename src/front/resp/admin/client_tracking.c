#include "front/resp/admin/client_tracking.h"

#include "base/integer.h"
#include "front/resp/admin/client_filter.h"
#include "front/resp/pubsub/tracking.h"

enum { TRACKING_QUOTED_BYTES_MAX = 128, PREFIXES_MAX = 1024 };

// --- CLIENT TRACKING

struct switch_request {
    struct tracking_options options;
    struct client *receiver;
    struct buf prefixes; // length-prefixed
};

static bool refuse(struct client *client, const char *reason)
{
    writer_error(&client->out, "ERR %s", reason);
    return false;
}

// A client may not send messages to the connections of other tokens.
static bool read_redirection(struct client *client, struct slice text,
                             struct switch_request *request)
{
    int64_t id = 0;
    if (request->options.redirect_id != 0)
        return refuse(client, "A client can only redirect to a single other client");
    if (!integer_read(text, &id))
        return refuse(client, "value is not an integer or out of range");
    struct client *other = clients_find(client->resp, (uint64_t)id);
    if (other == NULL || !client_filter_may_control(client, other))
        return refuse(client, "The client ID you want redirect to does not exist");
    request->options.redirect_id = other->id;
    request->receiver = other;
    return true;
}

static bool read_options(struct client *client, struct switch_request *request)
{
    size_t count = client_argument_count(client);
    for (size_t i = 3; i < count; i++) {
        if (client_argument_is(client, i, "bcast"))
            request->options.is_broadcast = true;
        else if (client_argument_is(client, i, "optin"))
            request->options.is_opt_in = true;
        else if (client_argument_is(client, i, "optout"))
            request->options.is_opt_out = true;
        else if (client_argument_is(client, i, "noloop"))
            request->options.has_no_loop = true;
        else if (client_argument_is(client, i, "prefix") && i + 1 < count)
            buf_append_counted(&request->prefixes, client_argument(client, ++i));
        else if (!client_argument_is(client, i, "redirect") || i + 1 == count)
            return refuse(client, "syntax error");
        else if (!read_redirection(client, client_argument(client, ++i), request))
            return false;
    }
    return true;
}

static bool check_mode(struct client *client, const struct switch_request *request)
{
    const struct tracking_options *wanted = &request->options;
    const struct tracking_options *old =
        client->tracking != NULL ? &client->tracking->options : wanted;
    if (!wanted->is_broadcast && request->prefixes.length > 0)
        return refuse(client, "PREFIX option requires BCAST mode to be enabled");
    if (old->is_broadcast != wanted->is_broadcast)
        return refuse(client, "You can't switch BCAST mode on/off before disabling tracking for "
                              "this client, and then re-enabling it with a different mode.");
    if (wanted->is_broadcast && (wanted->is_opt_in || wanted->is_opt_out))
        return refuse(client, "OPTIN and OPTOUT are not compatible with BCAST");
    if (wanted->is_opt_in && wanted->is_opt_out)
        return refuse(client, "You can't specify both OPTIN mode and OPTOUT mode");
    if ((wanted->is_opt_in && old->is_opt_out) || (wanted->is_opt_out && old->is_opt_in))
        return refuse(client, "You can't switch OPTIN/OPTOUT mode before disabling tracking for "
                              "this client, and then re-enabling it with a different mode.");
    if (wanted->is_broadcast && !tracker_can_broadcast(client->resp, client->database))
        return refuse(client, "BCAST needs a strong keyspace of which this node stores every key: "
                              "use tracking without BCAST, or another node");
    return true;
}

static int quoted_length(struct slice text)
{
    return (int)(text.length < TRACKING_QUOTED_BYTES_MAX ? text.length : TRACKING_QUOTED_BYTES_MAX);
}

static bool check_overlap(struct client *client, struct slice prefix, struct cursor others,
                          const char *what)
{
    while (cursor_left(&others) > 0) {
        struct slice other = cursor_counted(&others);
        if (!slice_begins(prefix, other) && !slice_begins(other, prefix))
            continue;
        writer_error(&client->out,
                     "ERR Prefix '%.*s' overlaps with %s prefix '%.*s'. Prefixes for a single "
                     "client must not overlap.",
                     quoted_length(prefix), (const char *)prefix.bytes, what, quoted_length(other),
                     (const char *)other.bytes);
        return false;
    }
    return true;
}

static struct slice prefixes_of(const struct client *client)
{
    return client->tracking != NULL ? buf_slice(&client->tracking->prefixes) : slice_of(NULL, 0);
}

static bool check_prefixes(struct client *client, struct slice added)
{
    struct slice old = prefixes_of(client);
    if (tracking_count_prefixes(old) + tracking_count_prefixes(added) > PREFIXES_MAX ||
        old.length + added.length > TRACKING_PREFIXES_BYTES_MAX)
        return refuse(client, "a connection can track 1024 prefixes with 1 MiB in total: use "
                              "fewer and shorter prefixes");
    for (struct cursor in = cursor_of(added); cursor_left(&in) > 0;) {
        struct slice prefix = cursor_counted(&in);
        if (!check_overlap(client, prefix, cursor_of(old), "an existing") ||
            !check_overlap(client, prefix, in, "another provided"))
            return false;
    }
    return true;
}

static bool switch_on(struct client *client, struct switch_request *request)
{
    uint32_t keyspace = 0;
    if (!client_keyspace(client, &keyspace) || !check_mode(client, request) ||
        !check_prefixes(client, buf_slice(&request->prefixes)))
        return false;
    if (request->options.is_broadcast && request->prefixes.length + prefixes_of(client).length == 0)
        buf_append_counted(&request->prefixes, slice_of_text(""));
    tracking_begin(client, request->options, request->receiver);
    tracking_add_prefixes(client, buf_slice(&request->prefixes));
    return true;
}

static bool switch_tracking(struct client *client, struct switch_request *request)
{
    if (!read_options(client, request))
        return false;
    // Libraries send their usual handshake to the Sentinel port too, which has no keys to track.
    if (client_argument_is(client, 2, "on"))
        return client->port == PORT_SENTINEL || switch_on(client, request);
    if (!client_argument_is(client, 2, "off"))
        return refuse(client, "syntax error");
    tracking_end(client);
    return true;
}

void client_tracking_switch(struct client *client)
{
    struct switch_request request = {.receiver = client};
    buf_init(&request.prefixes, COMMAND_BYTES_MAX);
    if (switch_tracking(client, &request))
        writer_status(&client->out, "OK");
    buf_release(&request.prefixes);
}

// --- CLIENT CACHING, GETREDIR and TRACKINGINFO

static bool check_caching(struct client *client)
{
    const struct tracking *tracking = client->tracking;
    if (tracking == NULL)
        return refuse(client, "CLIENT CACHING can be called only when the client is in tracking "
                              "mode with OPTIN or OPTOUT mode enabled");
    if (client_argument_is(client, 2, "yes"))
        return tracking->options.is_opt_in ||
               refuse(client,
                      "CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.");
    if (client_argument_is(client, 2, "no"))
        return tracking->options.is_opt_out ||
               refuse(client,
                      "CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.");
    return refuse(client, "syntax error");
}

void client_tracking_caching(struct client *client)
{
    if (!check_caching(client))
        return;
    client->tracking->marks_next = true;
    writer_status(&client->out, "OK");
}

void client_tracking_get_redirection(struct client *client)
{
    writer_integer(&client->out, tracking_redirection(client->tracking));
}

static void write_flags(struct writer *out, const struct tracking *tracking)
{
    const struct tracking_options *options = &tracking->options;
    const struct {
        const char *name;
        bool is_set;
    } flags[] = {
        {"on", true},
        {"bcast", options->is_broadcast},
        {"optin", options->is_opt_in},
        {"caching-yes", options->is_opt_in && tracking->is_marked},
        {"optout", options->is_opt_out},
        {"caching-no", options->is_opt_out && tracking->is_marked},
        {"noloop", options->has_no_loop},
        {"broken_redirect", tracking->receiver == NULL},
    };
    size_t count = 0;
    for (size_t i = 0; i < sizeof flags / sizeof flags[0]; i++)
        count += flags[i].is_set;
    writer_set(out, count);
    for (size_t i = 0; i < sizeof flags / sizeof flags[0]; i++)
        if (flags[i].is_set)
            writer_text(out, flags[i].name);
}

void client_tracking_info(struct client *client)
{
    struct writer *out = &client->out;
    writer_map(out, 3);
    writer_text(out, "flags");
    if (client->tracking != NULL) {
        write_flags(out, client->tracking);
    } else {
        writer_set(out, 1);
        writer_text(out, "off");
    }
    writer_text(out, "redirect");
    writer_integer(out, tracking_redirection(client->tracking));
    writer_text(out, "prefixes");
    writer_array(out, tracking_count_prefixes(prefixes_of(client)));
    for (struct cursor in = cursor_of(prefixes_of(client)); cursor_left(&in) > 0;)
        writer_bytes(out, cursor_counted(&in));
}
