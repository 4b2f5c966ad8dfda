#include "core/guest/guest_inbound.h"

#include "base/check.h"

#include <stdlib.h>

// Limits how many clients have their channel access rechecked per tick, because each check reads
// the access records of every channel.
enum { LISTINGS_PER_TICK = 8 };
enum { DENIED_INQUIRIES_MAX = 64 };
enum { REFUSAL_REPORT_US = 60 * 1000 * 1000 };

struct connection {
    struct list link;
    uint64_t id;
    struct guest_client client;
    uint64_t heard_us;
    uint64_t granted_us;      // when the client last had access to a channel, or when it connected
    uint64_t listed_controls; // controls_revision() when its channel access was last checked
    uint64_t last_reply;      // the position of the last reply to this client in the outbox
    uint32_t inquiries;
    bool is_notified; // the client was sent a CHANGED message since its last HELLO
};

static struct connection *connection_at(struct list *link)
{
    return LIST_ITEM(link, struct connection, link);
}

static struct connection *find_connection(const struct guest_inbound *inbound, uint64_t id)
{
    for (struct list *at = inbound->connections.next; at != &inbound->connections; at = at->next)
        if (connection_at(at)->id == id)
            return connection_at(at);
    return NULL;
}

static void forget(struct guest_inbound *inbound, struct connection *connection)
{
    list_remove(&connection->link);
    inbound->count--;
    guest_client_release(&connection->client);
    free(connection);
}

static void send_close(struct guest_inbound *inbound, uint64_t id)
{
    guest_outbox_add(inbound->outbox, inbound->local, GUEST_ACTION_CLOSE, id, slice_of(NULL, 0));
}

static void disconnect(struct guest_inbound *inbound, struct connection *connection)
{
    send_close(inbound, connection->id);
    forget(inbound, connection);
}

void guest_inbound_init(struct guest_inbound *inbound, struct guest_local *local,
                        struct guest_outbox *outbox)
{
    *inbound = (struct guest_inbound){.local = local, .outbox = outbox};
    list_init(&inbound->connections);
}

void guest_inbound_release(struct guest_inbound *inbound)
{
    while (!list_empty(&inbound->connections))
        forget(inbound, connection_at(list_take_first(&inbound->connections)));
    guest_server_release(&inbound->server);
}

static void limit_person(struct guest_inbound *inbound, const struct guest_identity *identity)
{
    struct connection *oldest = NULL;
    uint32_t count = 0;
    for (struct list *at = inbound->connections.next; at != &inbound->connections; at = at->next) {
        const uint8_t *author = connection_at(at)->client.identity.author;
        if (memcmp(author, identity->author, sizeof identity->author) == 0 && count++ == 0)
            oldest = connection_at(at);
    }
    if (count >= GUEST_INBOUND_PER_PERSON_MAX)
        disconnect(inbound, oldest);
}

void guest_inbound_on_opened(struct guest_inbound *inbound, uint64_t id,
                             const struct guest_identity *identity, const char *host)
{
    limit_person(inbound, identity);
    if (identity->role != GUEST_ROLE_GUEST || inbound->count == GUEST_INBOUND_MAX ||
        strlen(host) > GUEST_CONTACT_BYTES_MAX) {
        send_close(inbound, id);
        return;
    }
    struct connection *connection = memory_zeroed(1, sizeof *connection);
    connection->id = id;
    connection->client.identity = *identity;
    connection->client.may_stay = inbound->count < GUEST_INBOUND_STAY_MAX;
    memcpy(connection->client.host, host, strlen(host));
    connection->heard_us = connection->granted_us = inbound->local->effects->now_us;
    list_append(&inbound->connections, &connection->link);
    inbound->count++;
}

void guest_inbound_on_active(struct guest_inbound *inbound, uint64_t id)
{
    struct connection *connection = find_connection(inbound, id);
    if (connection != NULL)
        connection->heard_us = inbound->local->effects->now_us;
}

void guest_inbound_on_closed(struct guest_inbound *inbound, uint64_t id)
{
    struct connection *connection = find_connection(inbound, id);
    if (connection != NULL)
        forget(inbound, connection);
}

// An outdated guest keeps reconnecting, so its refusals are not all reported.
static bool refuse_outdated(struct guest_inbound *inbound, const struct guest_client *client,
                            const struct guest_message *request)
{
    uint64_t now_us = inbound->local->effects->now_us;
    if (request->kind != GUEST_HELLO || request->hello.version >= GUEST_PROTOCOL_VERSION)
        return false;
    if (now_us >= inbound->next_refusal_report_us) {
        inbound->next_refusal_report_us = now_us + REFUSAL_REPORT_US;
        guest_outbox_add(inbound->outbox, inbound->local, GUEST_REPORT_OUTDATED, 0,
                         slice_of_text(client->host));
    }
    return true;
}

void guest_inbound_on_message(struct guest_inbound *inbound, uint64_t id, struct slice message)
{
    struct connection *connection = find_connection(inbound, id);
    struct guest_message request;
    struct buf reply;
    if (connection == NULL)
        return;
    buf_init(&reply, GUEST_MESSAGE_BYTES_MAX);
    // Disconnect a client that sends a request while its previous reply is still queued. Such a
    // client could otherwise fill the outbox.
    bool stays = connection->last_reply <= inbound->outbox->taken &&
                 guest_message_decode(message, &request) == ERR_OK &&
                 !refuse_outdated(inbound, &connection->client, &request) &&
                 guest_server_answer(&inbound->server, inbound->local, &connection->client,
                                     &request, &reply) &&
                 !reply.overflown;
    if (stays) {
        guest_outbox_add(inbound->outbox, inbound->local, GUEST_ACTION_SEND, id, buf_slice(&reply));
        connection->last_reply = inbound->outbox->added;
        connection->heard_us = inbound->local->effects->now_us;
    }
    if (stays && request.kind == GUEST_INQUIRE && connection->inquiries < DENIED_INQUIRIES_MAX) {
        connection->inquiries++;
        connection->granted_us = connection->heard_us;
    }
    if (stays && request.kind == GUEST_HELLO) {
        connection->is_notified = false;
        stays = connection->client.channel_count > 0;
    }
    if (!stays)
        disconnect(inbound, connection);
    buf_release(&reply);
}

// Returns a nonzero number that changes whenever the access records of any channel change.
static uint64_t controls_revision(const struct guest_local *local)
{
    uint64_t sum = 0;
    for (const struct replica *control = guest_access_next_control(local, NULL); control != NULL;
         control = guest_access_next_control(local, control))
        sum += hash64(slice_of(&control->space.revision, sizeof control->space.revision),
                      control->space.id);
    return sum | 1;
}

static void notify(struct guest_inbound *inbound, struct connection *connection)
{
    const struct guest_client *client = &connection->client;
    struct buf message;
    if (!client->is_greeted || connection->is_notified ||
        guest_server_mark(&inbound->server, inbound->local, client) == client->told_mark)
        return;
    connection->is_notified = true;
    buf_init(&message, sizeof(struct guest_message));
    guest_message_encode(&message, &(struct guest_message){.kind = GUEST_CHANGED});
    guest_outbox_add(inbound->outbox, inbound->local, GUEST_ACTION_SEND, connection->id,
                     buf_slice(&message));
    buf_release(&message);
}

static uint64_t deadline_of(const struct connection *connection)
{
    return connection->client.channel_count > 0 ? connection->heard_us + GUEST_INBOUND_IDLE_US
                                                : connection->granted_us + GUEST_INBOUND_DENIED_US;
}

uint64_t guest_inbound_tick(struct guest_inbound *inbound)
{
    uint64_t now_us = inbound->local->effects->now_us;
    uint64_t controls = inbound->count > 0 ? controls_revision(inbound->local) : 0;
    uint64_t wake_us = guest_backlogs_tick(&inbound->server.backlogs, inbound->local);
    uint32_t listings = 0;
    for (struct list *at = inbound->connections.next, *next; at != &inbound->connections;
         at = next) {
        struct connection *connection = connection_at(at);
        next = at->next;
        if (connection->client.channel_count > 0)
            connection->granted_us = now_us;
        if (connection->listed_controls != controls && listings++ < LISTINGS_PER_TICK) {
            connection->listed_controls = controls;
            guest_server_list_channels(&inbound->server, inbound->local, &connection->client);
        }
        uint64_t deadline_us = deadline_of(connection);
        if (deadline_us <= now_us) {
            disconnect(inbound, connection);
            continue;
        }
        notify(inbound, connection);
        if (deadline_us < wake_us)
            wake_us = deadline_us;
    }
    return listings > LISTINGS_PER_TICK ? now_us : wake_us;
}
