#include "guest_service/guest_service.h"

#include "adapter/guest_port/guest_tcp.h"
#include "adapter/net/beacon.h"
#include "adapter/os/clock_os.h"
#include "base/check.h"
#include "base/exposition.h"
#include "base/log.h"
#include "core/guest/guest_keyspaces.h"
#include "host/guest_host.h"
#include "guest_service/guest_admission.h"
#include "guest_service/guest_changes.h"
#include "guest_service/guest_files.h"
#include "guest_service/guest_moderator.h"
#include "guest_service/guest_restore.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    // How often a member checks whether the certificate authority for guests has been created.
    LOOKUP_US = 250 * 1000,
    RETRY_US = 10 * 1000 * 1000,
    LINK_ADDRESSES_MAX = 3
};

struct guest_service {
    const struct guest_options *options;
    struct uv_loop_s *loop;
    struct host *host;
    struct clock_os *timer;
    uint64_t wake_us; // the time at which `timer` fires
    struct guest_config config;
    // The contents of a guest's credentials file; the decoded credentials point into it.
    struct buf file;
    struct guest_credentials credentials;
    struct guest_restore restore;
    // Handles requests to redeem invitations; used only on a cluster member.
    struct guest_admissions admissions;
    // Handles guests' changes to the registry; used only on a cluster member.
    struct guest_changes changes;
    struct guest_moderator moderator; // used only on a guest
    struct guest_tcp *tcp;
    struct guest_host *guests; // NULL until the port is open
    struct guest_net_events events;
    struct beacon *beacon;
    uint64_t retry_us; // when a member may next try to open the port
    bool has_reported_failure;
};

static uint64_t now_us(const struct guest_service *service)
{
    struct clock clock = clock_os_port(service->timer);
    return clock.ops->now_us(clock.self);
}

// --- events

// The timer only wakes the event loop. The work is done by guest_service_turn in the same loop
// iteration.
static void on_timer(void *context)
{
    struct guest_service *service = context;
    service->wake_us = UINT64_MAX;
}

static bool can_apply(const struct guest_service *service, const struct guest_identity *identity)
{
    return !service->options->is_guest && identity->role == GUEST_ROLE_ANONYMOUS;
}

static void on_opened(void *context, uint64_t connection, const struct guest_identity *identity,
                      const char *host)
{
    struct guest_service *service = context;
    if (!can_apply(service, identity) &&
        !guest_moderator_on_opened(&service->moderator, connection, identity))
        service->events.opened(service->guests, connection, identity, host);
}

static void on_message(void *context, uint64_t connection, const struct guest_identity *identity,
                       struct slice message)
{
    struct guest_service *service = context;
    if (can_apply(service, identity))
        guest_admissions_take(&service->admissions, connection, message);
    else if (service->options->is_guest
                 ? !guest_moderator_on_message(&service->moderator, connection, message)
                 : !guest_changes_take(&service->changes, connection, identity, message))
        service->events.message(service->guests, connection, identity, message);
}

static void on_active(void *context, uint64_t connection)
{
    struct guest_service *service = context;
    service->events.active(service->guests, connection);
}

static void on_closed(void *context, uint64_t connection, const char *reason)
{
    struct guest_service *service = context;
    if (!guest_moderator_on_closed(&service->moderator, connection, reason))
        service->events.closed(service->guests, connection, reason);
}

static struct guest_author find_author(void *context, const uint8_t id[GUEST_AUTHOR_BYTES])
{
    const struct guest_service *service = context;
    const struct signing_secret *own = host_gossip(service->host)->author;
    struct signing_key key = signing_key_of(own);
    struct guest_author author = {.has_secret = true, .secret = *own, .is_trusted = true};
    struct person person;
    enum err error = registry_person(service->changes.registry, id, &person);
    if (error == ERR_OK) {
        author.secret = person.secret;
        for (unsigned i = 0; i < person.credential_count; i++)
            author.is_trusted &= person.credentials[i].kind != CREDENTIAL_DEVICE;
        return author;
    }
    if (error != ERR_NOT_FOUND)
        return (struct guest_author){.is_unavailable = true};
    space_fingerprint(&key, person.id);
    return memcmp(person.id, id, sizeof person.id) == 0
               ? author
               : (struct guest_author){.has_secret = false};
}

static void on_beacon(void *context, uint64_t device, const char *address)
{
    struct guest_service *service = context;
    guest_host_on_beacon(service->guests, device, address);
}

// --- opening the port

static enum err listen_on(struct guest_service *service, struct net_address *address,
                          struct errmsg *detail)
{
    char text[NET_ADDRESS_TEXT_BYTES];
    net_address_write(address, text);
    enum err error = guest_tcp_listen(service->tcp, text, &address->port, detail);
    if (error == ERR_OK || strcmp(address->host, "::") != 0)
        return error;
    // Listening on the IPv6 wildcard address failed, perhaps because the machine has no IPv6. Fall
    // back to IPv4.
    snprintf(text, sizeof text, "0.0.0.0:%u", address->port);
    return guest_tcp_listen(service->tcp, text, &address->port, detail);
}

static bool try_port(struct guest_service *service, struct net_address *address, uint16_t port)
{
    address->port = port;
    return port != 0 && listen_on(service, address, NULL) == ERR_OK;
}

// Starts listening on the guest port. If the configured port is 0, it tries the port of an earlier
// start, the usual one and a free one, and saves the result.
static enum err open_listener(struct guest_service *service, struct net_address *address,
                              struct errmsg *detail)
{
    const struct guest_options *options = service->options;
    CHECK(net_address_parse(options->guest_listen, address) == ERR_OK);
    if (address->port != 0)
        return listen_on(service, address, detail);
    if (try_port(service, address, guest_files_read_port(options->data_directory)))
        return ERR_OK;
    enum err error = ERR_OK;
    if (!try_port(service, address, options->usual_port)) {
        address->port = 0;
        error = listen_on(service, address, detail);
    }
    if (error != ERR_OK)
        return error;
    if (options->usual_port != 0 && address->port != options->usual_port)
        log_line(LOG_WARNING,
                 "the guest port %u is taken, so this node uses %u; set --guest-listen, or guests "
                 "will need new links if the node is rebuilt",
                 options->usual_port, address->port);
    guest_files_write_port(options->data_directory, address->port);
    return ERR_OK;
}

static void set_advertised(struct guest_service *service, const struct net_address *listening)
{
    const struct guest_options *options = service->options;
    struct net_address bound = options->reached;
    char reached[NET_ADDRESS_TEXT_BYTES];
    bound.port = listening->port;
    net_address_write(&bound, reached);
    const char *address = options->guest_advertised != NULL ? options->guest_advertised : reached;
    (void)address_copy(service->config.address, slice_of_text(address));
}

static enum err open_port(struct guest_service *service, const struct signing_secret *secret,
                          struct slice chain, struct errmsg *detail)
{
    struct net_address address = {.port = 0};
    struct guest_tcp_config config = {.loop = service->loop,
                                      .authority = service->config.authority,
                                      .secret = *secret,
                                      .chain = chain,
                                      .uses_proxy = service->options->is_guest,
                                      .events = {.opened = on_opened,
                                                 .message = on_message,
                                                 .active = on_active,
                                                 .closed = on_closed,
                                                 .context = service}};
    enum err error = guest_tcp_open(&config, &service->tcp, detail);
    if (error == ERR_OK && service->options->guest_listen != NULL)
        error = open_listener(service, &address, detail);
    if (error != ERR_OK) {
        guest_tcp_close(service->tcp);
        service->tcp = NULL;
        return error;
    }
    if (!service->options->is_guest)
        set_advertised(service, &address);
    service->config.port = address.port;
    service->admissions.net = service->changes.net = guest_tcp_port(service->tcp);
    service->guests = guest_host_new(service->host, &service->config);
    service->events = guest_host_events(service->guests);
    guest_host_connect(service->guests, &service->admissions.net);
    return ERR_OK;
}

static enum err open_member_port(struct guest_service *service, struct errmsg *detail)
{
    const struct registry_root *root = &service->admissions.root;
    struct guest_config *config = &service->config;
    struct signing_secret secret;
    struct buf chain;
    registry_random(&secret, sizeof secret);
    struct signing_key key = signing_key_of(&secret);
    config->self.role = GUEST_ROLE_MEMBER;
    config->authority = signing_key_of(&root->authority);
    config->authority_secret = root->authority;
    config->control_secret = root->control;
    buf_init(&chain, GUEST_CHAIN_BYTES_MAX);
    enum err error =
        guest_certificate_issue(&root->authority, &key, &config->self, &chain) == ERR_OK
            ? open_port(service, &secret, buf_slice(&chain), detail)
            : errmsg_set(detail, ERR_IO, "cannot issue the guest port's certificate");
    buf_release(&chain);
    return error;
}

static void try_member_port(struct guest_service *service)
{
    const struct gossip *gossip = host_gossip(service->host);
    struct errmsg detail = {""};
    if (service->guests != NULL || service->options->roams ||
        service->options->guest_listen == NULL || gossip == NULL || gossip->control_family == 0 ||
        registry_root(service->admissions.registry, &service->admissions.root) != ERR_OK)
        return;
    if (open_member_port(service, &detail) == ERR_OK) {
        log_line(LOG_INFO, "guests can connect at %s", service->config.address);
        return;
    }
    if (!service->has_reported_failure)
        log_line(LOG_WARNING, "%s; retrying every 10 seconds", detail.text);
    service->has_reported_failure = true;
    service->retry_us = now_us(service) + RETRY_US;
}

static enum err open_beacon(struct guest_service *service, struct errmsg *detail)
{
    const struct guest_options *options = service->options;
    const struct guest_admission *admission = &service->credentials.admission;
    char address[NET_ADDRESS_TEXT_BYTES];
    snprintf(address, sizeof address, "0.0.0.0:%u", service->config.port);
    struct beacon_config config = {.loop = service->loop,
                                   .broadcast = options->beacon_address,
                                   .port = options->beacon_port,
                                   .store_id = service->config.self.device,
                                   .address = address,
                                   .key = slice_of(admission->beacon_key, GUEST_BEACON_KEY_BYTES),
                                   .takes_turns = true,
                                   .heard = on_beacon,
                                   .context = service};
    return options->beacon_port != 0 && service->config.port != 0
               ? beacon_open(&config, &service->beacon, detail)
               : ERR_OK;
}

// --- the service's life

enum err guest_service_new(const struct guest_options *options, struct uv_loop_s *loop,
                           struct guest_service **out, struct errmsg *detail)
{
    struct guest_service *service = memory_zeroed(1, sizeof *service);
    struct guest_credentials *credentials = &service->credentials;
    struct guest_config *config = &service->config;
    *out = service;
    service->options = options;
    service->loop = loop;
    service->timer = clock_os_open(loop, on_timer, service);
    service->wake_us = UINT64_MAX;
    config->rules = &guest_restore_rules;
    config->find_author = find_author;
    config->context = service;
    config->limits = guest_limits_default();
    registry_random(&config->seed, sizeof config->seed);
    buf_init(&service->file, GUEST_CREDENTIALS_BYTES_MAX);
    guest_restore_init(&service->restore);
    if (!options->is_guest)
        return ERR_OK;
    enum err error =
        guest_files_read_credentials(options->data_directory, &service->file, credentials, detail);
    if (error != ERR_OK)
        return error;
    struct signing_key device = signing_key_of(&credentials->device);
    struct signing_key author = signing_key_of(&credentials->admission.author);
    config->self.role = GUEST_ROLE_GUEST;
    config->self.device = guest_device_id(&device);
    space_fingerprint(&author, config->self.author);
    config->authority = credentials->authority;
    config->person = credentials->admission.person;
    config->seeds = credentials->addresses;
    config->formers = &service->restore.formers;
    return ERR_OK;
}

void guest_service_configure_node(struct guest_service *service, struct node_config *config)
{
    if (!service->options->is_guest)
        return;
    guest_host_configure_node(config, &service->config);
    config->author = &service->credentials.admission.author;
}

enum err guest_service_start(struct guest_service *service, struct host *host,
                             struct registry *registry, struct errmsg *detail)
{
    const struct guest_credentials *credentials = &service->credentials;
    service->host = service->changes.host = host;
    service->admissions.registry = service->changes.registry = registry;
    if (!service->options->is_guest)
        return ERR_OK;
    guest_restore_load(&service->restore, service->options, &service->config);
    enum err error = open_port(service, &credentials->device, credentials->admission.chain, detail);
    if (error != ERR_OK)
        return error;
    service->moderator.outbound = &guest_host_hub(service->guests)->outbound;
    service->moderator.net = guest_tcp_port(service->tcp);
    registry_set_remote(registry, guest_moderator_remote(&service->moderator));
    return open_beacon(service, detail);
}

void guest_service_close(struct guest_service *service)
{
    if (service == NULL)
        return;
    guest_tcp_close(service->tcp);
    beacon_close(service->beacon, NULL, NULL);
    clock_os_close(service->timer, NULL, NULL);
}

void guest_service_free(struct guest_service *service)
{
    if (service == NULL)
        return;
    guest_host_free(service->guests);
    guest_restore_release(&service->restore);
    buf_release(&service->file);
    free(service);
}

void guest_service_turn(struct guest_service *service)
{
    struct clock timer = clock_os_port(service->timer);
    uint64_t now = now_us(service);
    if (service->guests == NULL && now >= service->retry_us) {
        service->retry_us = now + LOOKUP_US;
        try_member_port(service);
    }
    if (service->guests == NULL)
        return;
    uint64_t wake_us = guest_host_turn(service->guests, now);
    if (guest_restore_record_finished(&service->restore, host_gossip(service->host)))
        wake_us = guest_host_wake(service->guests);
    if (wake_us < service->wake_us) {
        service->wake_us = wake_us;
        timer.ops->wake_at(timer.self, wake_us);
    }
}

void guest_service_append_addresses(struct guest_service *service, struct buf *out)
{
    try_member_port(service);
    if (service->guests == NULL)
        return;
    const struct guest_addresses *known = &guest_host_hub(service->guests)->local.addresses;
    const struct cluster_map *map = host_map(service->host);
    buf_append_slice(out, slice_of_text(service->config.address));
    for (unsigned i = 0, count = 1; i < map->node_count && count < LINK_ADDRESSES_MAX; i++) {
        const char *address = known->of[map->nodes[i].id];
        if (address[0] == '\0' || strcmp(address, service->config.address) == 0)
            continue;
        buf_append_format(out, ",%s", address);
        count++;
    }
}

// Returns why this guest's device can no longer use a channel, or NULL if it can.
static const char *reason_for_loss(const struct gossip *gossip, struct replica *control,
                                   const struct guest_identity *self)
{
    const struct control_record device = control_record_of_device(self->device);
    struct control_access access = control_access_of_device(control, self->device);
    if (guest_request_copy_state(gossip, guest_keyspaces_granted_by(gossip, control)) ==
        SUBSCRIPTION_DELETED)
        return "deleted";
    if (access.number == 0 || access.role != CHANNEL_ROLE_NONE)
        return NULL;
    if (!control_is_active(control, CONTROL_DEVICE, control_record_subject(&device)))
        return "revoked";
    return control_is_active(control, CONTROL_BAN, slice_of(self->author, sizeof self->author))
               ? "banned"
               : "removed";
}

static void append_lost_channels(const struct guest_service *service, struct buf *out)
{
    const struct gossip *gossip = host_gossip(service->host);
    struct exposition family;
    exposition_begin(&family, out, "brusio_guest_channel_lost", EXPOSITION_GAUGE,
                     "On a guest, 1 for each channel to which it has lost access.");
    if (!service->options->is_guest || gossip == NULL)
        return;
    for (struct list *at = gossip->replicas.next; at != &gossip->replicas; at = at->next) {
        struct replica *replica = LIST_ITEM(at, struct replica, link);
        const char *reason = replica->space.setting.has_owner && !replica->leaving
                                 ? reason_for_loss(gossip, replica, &service->config.self)
                                 : NULL;
        const struct exposition_label labels[] = {
            {"channel", guest_keyspaces_name(host_map(service->host), replica)},
            {"reason", reason}};
        if (reason != NULL)
            exposition_value(&family, labels, 2, 1);
    }
}

void guest_service_append_metrics(const struct guest_service *service, struct buf *out)
{
    const struct guest_hub *hub = service->guests != NULL ? guest_host_hub(service->guests) : NULL;
    exposition_add(out, "brusio_guest_connections", EXPOSITION_GAUGE,
                   "Number of guests that are connected to this node.",
                   hub != NULL ? hub->inbound.count : 0);
    exposition_add(out, "brusio_guest_contacts", EXPOSITION_GAUGE,
                   "On a guest, the number of other guests whose address it knows.",
                   hub != NULL ? hub->local.contacts.count : 0);
    exposition_add(out, "brusio_guest_member_reachable", EXPOSITION_GAUGE,
                   "On a guest, 1 if it can synchronize with a member, otherwise 0.",
                   hub != NULL && hub->outbound.state == GUEST_LINK_UP);
    exposition_add(out, "brusio_guest_access_denied", EXPOSITION_GAUGE,
                   "On a guest, 1 if the cluster grants it no channel, otherwise 0.",
                   hub != NULL && hub->outbound.state == GUEST_LINK_DENIED);
    append_lost_channels(service, out);
}

bool guest_service_is_idle(const struct guest_service *service)
{
    return !service->options->is_guest || guest_host_is_idle(service->guests);
}

bool guest_service_must_start_over(const struct guest_service *service)
{
    return service != NULL && service->guests != NULL &&
           guest_host_hub(service->guests)->local.must_start_over;
}
