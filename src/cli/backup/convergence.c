#include "cli/backup/convergence.h"

#include "cli/backup/cluster_settings.h"
#include "cli/client/keyspace_list.h"
#include "cli/client/space.h"
#include "cli/util/interrupt.h"
#include "json/members.h"

enum { DIGEST_BYTES = 33, POLL_MS = 50, POLLS_PER_EXCHANGE = 10, IDLE_MS_MAX = 20000 };

#define CATCH_UP_PATH "/v1/catch-up"

// The result of asking every cluster member once for its digest of a keyspace.
struct poll {
    size_t answers;
    char digest[DIGEST_BYTES]; // the keyspace's digest at the last member that replied
    bool all_equal;
    const struct client *holder;
};

void convergence_init(struct convergence *convergence, struct session *session, uint64_t wait_ms)
{
    *convergence = (struct convergence){.session = session, .wait_left_ms = wait_ms};
}

void convergence_release(struct convergence *convergence)
{
    if (convergence->members != NULL)
        node_clients_close(convergence->members);
    convergence->members = NULL;
}

// Returns the number of cluster members, and opens their clients on the first call. Returns 0 if
// the member list cannot be fetched.
static size_t member_count(struct convergence *convergence)
{
    struct errmsg ignored;
    if (!convergence->is_connected &&
        node_clients_open(convergence->session, &convergence->members, &ignored) != ERR_OK)
        convergence->members = NULL;
    convergence->is_connected = true;
    return convergence->members == NULL ? 0 : convergence->members->count;
}

void convergence_add_channels(struct convergence *convergence, const char *family, json_t *names)
{
    for (size_t i = 0; i < member_count(convergence); i++) {
        struct errmsg ignored;
        json_t *channels = NULL;
        if (convergence->is_unreachable[i])
            continue;
        enum err error =
            keyspace_channels(&convergence->members->clients[i], family, &channels, &ignored);
        convergence->is_unreachable[i] = error != ERR_OK && error != ERR_NOT_FOUND;
        for (size_t j = 0; j < json_array_size(channels); j++)
            json_object_set_new(names, json_string_value(json_array_get(channels, j)), json_true());
        json_decref(channels);
    }
}

// Adds one member's digest of the keyspace to `poll`. If the member does not know the keyspace or
// channel yet, its copy counts as empty.
static void poll_member(struct convergence *convergence, size_t member, const char *keyspace,
                        struct poll *poll)
{
    struct client *client = &convergence->members->clients[member];
    struct errmsg ignored;
    char digest[DIGEST_BYTES] = "";
    json_t *answer = NULL;
    enum err error = space_stability(client, keyspace, &answer, &ignored);
    const json_t *versions = json_object_get(answer, "versions");
    if (members_number(versions, "live") > 0)
        members_copy(digest, sizeof digest, versions, "digest");
    json_decref(answer);
    if (error != ERR_OK && error != ERR_NOT_FOUND) {
        convergence->is_unreachable[member] = true;
        return;
    }
    if (error == ERR_OK && (poll->holder == NULL || digest[0] != '\0'))
        poll->holder = client;
    poll->all_equal &= poll->answers++ == 0 || strcmp(poll->digest, digest) == 0;
    memcpy(poll->digest, digest, sizeof digest);
}

static struct poll poll_members(struct convergence *convergence, const char *keyspace)
{
    struct poll poll = {.all_equal = true};
    for (size_t i = 0; i < member_count(convergence); i++)
        if (!convergence->is_unreachable[i])
            poll_member(convergence, i, keyspace, &poll);
    return poll;
}

// Asks every member to start anti-entropy now. Returns false if the API token lacks permission.
static bool start_exchanges(struct convergence *convergence, const char *keyspace)
{
    for (size_t i = 0; i < member_count(convergence); i++) {
        struct errmsg ignored;
        struct client *client = &convergence->members->clients[i];
        enum err error = convergence->is_unreachable[i]
                             ? ERR_OK
                             : space_exchange(client, keyspace, NULL, &ignored);
        if (error == ERR_DENIED || error == ERR_FORBIDDEN)
            return false;
    }
    return true;
}

bool convergence_await(struct convergence *convergence, const char *keyspace,
                       const struct client **holder)
{
    bool may_exchange = true;
    struct poll poll = poll_members(convergence, keyspace);
    *holder = poll.holder;
    if (convergence->has_caught_up)
        return true;
    for (unsigned i = 0; !poll.all_equal && convergence->wait_left_ms > 0 && !interrupt_seen();
         i++) {
        uint64_t start_ms = interrupt_now_ms();
        if (may_exchange && i % POLLS_PER_EXCHANGE == 0)
            may_exchange = start_exchanges(convergence, keyspace);
        interrupt_sleep(POLL_MS);
        poll = poll_members(convergence, keyspace);
        uint64_t spent_ms = interrupt_now_ms() - start_ms;
        convergence->wait_left_ms -=
            spent_ms < convergence->wait_left_ms ? spent_ms : convergence->wait_left_ms;
    }
    *holder = poll.holder;
    return poll.all_equal && poll.answers > 0 && poll.answers == member_count(convergence) &&
           convergence->members->all;
}

static enum err check_progress(const json_t *start, const json_t *status, struct errmsg *detail)
{
    if (interrupt_seen())
        return errmsg_set(detail, ERR_TIMEOUT, "interrupted");
    if (members_number(status, "incarnation") != members_number(start, "incarnation"))
        return errmsg_set(detail, ERR_UNAVAILABLE, "the node was restarted; run the command again");
    if (members_number(status, "idle_ms") < IDLE_MS_MAX)
        return ERR_OK;
    return errmsg_set(
        detail, ERR_UNAVAILABLE,
        "the result would be incomplete, because this node cannot fetch the optimistic "
        "writes of node %d; see 'brusio nodes', or save this node's own copy with "
        "'brusio bundle export'",
        (int)json_integer_value(json_array_get(json_object_get(status, "awaited"), 0)));
}

enum err convergence_catch_up(struct session *session, bool *has_caught_up, struct errmsg *detail)
{
    json_t *start = NULL;
    struct client *client = &session->client;
    enum err error = client_ask_json(client, METHOD_POST, CATCH_UP_PATH, NULL, &start, detail);
    *has_caught_up = false;
    if (cluster_settings_is_refusal(error) || error == ERR_ROAMING)
        return ERR_OK;
    client_keep_to_current(client);
    while (error == ERR_OK && !*has_caught_up) {
        json_t *status = NULL;
        interrupt_sleep(POLL_MS);
        error = client_ask_json(client, METHOD_GET, CATCH_UP_PATH, NULL, &status, detail);
        if (error == ERR_OK)
            error = check_progress(start, status, detail);
        *has_caught_up = error == ERR_OK &&
                         members_number(status, "finished") >= members_number(start, "requested");
        json_decref(status);
    }
    json_decref(start);
    return error;
}
