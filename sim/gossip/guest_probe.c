#include "sim/gossip/guest_probe.h"

#include "base/check.h"

static const uint64_t connection_id = GUEST_CONNECTION_OUTGOING;

static void on_opened(void *context, uint64_t connection, const struct guest_identity *identity,
                      const char *host)
{
    struct guest_probe *probe = context;
    (void)identity;
    (void)host;
    if (connection != connection_id)
        return;
    probe->is_open = true;
    probe->is_waiting = false;
}

static void on_probe_message(void *context, uint64_t connection,
                             const struct guest_identity *identity, struct slice message)
{
    struct guest_probe *probe = context;
    (void)identity;
    if (connection != connection_id || message.bytes[0] == GUEST_CHANGED)
        return;
    buf_clear(&probe->reply);
    buf_append_slice(&probe->reply, message);
    probe->is_waiting = false;
}

static void on_closed(void *context, uint64_t connection, const char *reason)
{
    struct guest_probe *probe = context;
    (void)reason;
    if (connection == connection_id)
        probe->is_open = probe->is_waiting = false;
}

static void await(struct guest_probe *probe)
{
    probe->is_waiting = true;
    while (probe->is_waiting)
        CHECK(timeline_step(probe->world->timeline));
}

void guest_probe_open(struct guest_probe *probe, struct guest_world *world,
                      const struct guest_identity *identity, const struct guest_machine *server)
{
    struct guest_net net = guest_links_port(&world->probe);
    *probe = (struct guest_probe){.world = world};
    buf_init(&probe->reply, GUEST_MESSAGE_BYTES_MAX);
    world->probe.identity = *identity;
    world->probe.side = server->endpoint.side;
    world->probe.events = (struct guest_net_events){
        .opened = on_opened, .message = on_probe_message, .closed = on_closed, .context = probe};
    net.ops->connect(net.self, connection_id, server->endpoint.host,
                     server->endpoint.identity.role);
    await(probe);
}

void guest_probe_close(struct guest_probe *probe)
{
    probe->world->probe.events.opened = NULL;
    guest_links_update(&probe->world->links);
    buf_release(&probe->reply);
}

bool guest_probe_send(struct guest_probe *probe, struct slice message, struct guest_message *reply)
{
    struct guest_net net = guest_links_port(&probe->world->probe);
    if (!probe->is_open)
        return false;
    net.ops->send(net.self, connection_id, message);
    await(probe);
    if (probe->is_open)
        CHECK(guest_message_decode(buf_slice(&probe->reply), reply) == ERR_OK);
    return probe->is_open;
}

bool guest_probe_ask(struct guest_probe *probe, const struct guest_message *request,
                     struct guest_message *reply)
{
    struct buf bytes;
    buf_init(&bytes, GUEST_MESSAGE_BYTES_MAX);
    guest_message_encode(&bytes, request);
    bool is_answered = guest_probe_send(probe, buf_slice(&bytes), reply);
    buf_release(&bytes);
    return is_answered;
}

struct guest_message guest_probe_pull_all(uint64_t space)
{
    static const uint8_t empty_set[] = {0};
    struct slice none = slice_of(empty_set, sizeof empty_set);
    return (struct guest_message){.kind = GUEST_PULL,
                                  .pull = {.space = space, .have = none, .have_strays = none}};
}

void guest_probe_append_operation(struct buf *out, struct operation operation, struct slice value,
                                  const struct signing_secret *author)
{
    operation.counter = 1;
    operation.dead = value.length == 0;
    if (!operation.dead)
        operation_set_value(&operation, value);
    operation_sign(&operation, author);
    operation_encode(out, &operation, operation.dead ? OPERATION_DELETE : OPERATION_PUT);
}
