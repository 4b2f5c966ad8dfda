// Several connections to the primary send a few writes each, which all arrive in one turn. They
// then share a request (rule 100), and neighbors with the same key share a transaction (rule 101).
//
//  1. Each command gets its own reply, in the protocol version of its connection.
//  2. An acknowledged write is applied once, a refused one never, and any other at most once.
//  3. A command that fails its transaction makes no other command fail.

#include "base/check.h"
#include "sim/workloads/workload.h"

enum {
    GROUPS_MEMBERS = 6,
    GROUPS_RESP2_MEMBERS = 4,
    GROUPS_MEMBER_WRITES_MAX = 3,
    GROUPS_WRITES_MAX = GROUPS_MEMBERS * GROUPS_MEMBER_WRITES_MAX,
    GROUPS_KEYS = 2,
    GROUPS_DELAY_US_MAX = 15 * 1000
};

#define GROUPS_KEY "g%u.%u" // the numbers of the burst and of its key

enum burst_write_kind {
    BURST_APPEND,   // adds the write's own letter to its key
    BURST_NULL,     // changes nothing and returns null, which RESP2 and RESP3 encode differently
    BURST_TOO_LARGE // fails its transaction
};

struct burst_write {
    enum burst_write_kind kind;
    unsigned key;
    enum err outcome; // of redis_reply_error
    uint64_t length;  // that an acknowledged APPEND has returned
};

// The writes of one turn. Each burst has keys of its own.
struct write_burst {
    struct burst_write writes[GROUPS_WRITES_MAX];
    unsigned count;
};

struct burst_sender {
    struct workload *workload;
    struct redis_client client;
    unsigned burst;
    unsigned first; // of its writes in that burst
    unsigned count; // 0 while the connection is idle
};

struct groups {
    struct burst_sender members[GROUPS_MEMBERS];
    struct write_burst bursts[WORKLOAD_ACTS_MAX];
    unsigned burst_count;
    unsigned reviewed; // bursts
};

static char letter_of_write(unsigned index)
{
    return (char)('a' + index);
}

static bool fits_write(const struct burst_sender *member, const struct burst_write *write,
                       struct slice reply)
{
    bool uses_resp3 = member->client.on_push != NULL;
    if (write->outcome != ERR_OK)
        return write->outcome != ERR_INVALID || write->kind == BURST_TOO_LARGE;
    if (write->kind == BURST_NULL)
        return slice_equal(reply, slice_of_text(uses_resp3 ? "_\r\n" : "$-1\r\n"));
    return write->kind == BURST_APPEND && reply.bytes[0] == ':';
}

static void on_member_replies(void *context, struct cursor replies)
{
    struct burst_sender *member = context;
    struct workload *workload = member->workload;
    struct groups *groups = workload->state;
    for (unsigned i = member->first; i < member->first + member->count; i++) {
        struct burst_write *write = &groups->bursts[member->burst].writes[i];
        struct slice reply = redis_reply_next(&replies);
        write->outcome = redis_reply_error(reply);
        cluster_sim_trace(workload->cluster, "write %c to " GROUPS_KEY " at node %u: %.*s",
                          letter_of_write(i), member->burst, write->key,
                          member->client.node->index + 1, REDIS_REPLY_TEXT(reply));
        if (!fits_write(member, write, reply))
            cluster_sim_violation(
                workload->cluster, "write %c to " GROUPS_KEY " got the wrong reply %.*s",
                letter_of_write(i), member->burst, write->key, REDIS_REPLY_TEXT(reply));
        else if (write->outcome == ERR_OK && write->kind == BURST_APPEND)
            write->length = redis_reply_number(reply);
    }
    member->count = 0;
    workload->pending--;
    workload->operations++;
}

static void expect_no_push(void *context, struct slice message)
{
    (void)context;
    CHECK(message.length == 0);
}

static void add_burst_write(struct workload *workload, struct burst_sender *member)
{
    struct groups *groups = workload->state;
    struct write_burst *burst = &groups->bursts[member->burst];
    char letter = letter_of_write(burst->count);
    struct burst_write *write = &burst->writes[burst->count++];
    unsigned draw = workload_draw(workload, 16);
    write->kind = draw == 0 ? BURST_TOO_LARGE : draw <= 2 ? BURST_NULL : BURST_APPEND;
    write->key = workload_draw(workload, 4) == 0 ? 1 : 0;
    write->outcome = ERR_UNKNOWN;
    const char *key = workload_key(workload, GROUPS_KEY, member->burst, write->key);
    if (write->kind == BURST_APPEND)
        redis_client_add(&member->client, "append %s %c", key, letter);
    else if (write->kind == BURST_NULL)
        redis_client_add(&member->client, "getdel %s.absent", key);
    else // the field begins at the last valid bit, and ends beyond it
        redis_client_add(&member->client, "bitfield %s set i64 4294967295 1", key);
}

static void send_member_writes(struct workload *workload, unsigned index, struct sim_node *node)
{
    struct groups *groups = workload->state;
    struct burst_sender *member = &groups->members[index];
    if (member->client.node != node) {
        redis_client_disconnect(&member->client);
        member->client =
            (struct redis_client){.node = node,
                                  .on_replies = on_member_replies,
                                  .on_push = index < GROUPS_RESP2_MEMBERS ? NULL : expect_no_push,
                                  .context = member};
    }
    member->workload = workload;
    member->burst = groups->burst_count - 1;
    member->first = groups->bursts[member->burst].count;
    member->count = 1 + workload_draw(workload, GROUPS_MEMBER_WRITES_MAX);
    for (unsigned i = 0; i < member->count; i++)
        add_burst_write(workload, member);
    workload->pending++;
    redis_client_send(&member->client);
    if (member->client.connection != NULL)
        client_connection_arrive_now(member->client.connection);
}

// A member that hangs up after more than a lease withdraws the request of the whole group (rule
// 37).
static void time_out_member(struct workload *workload, unsigned number)
{
    struct groups *groups = workload->state;
    struct burst_sender *member = &groups->members[workload_draw(workload, GROUPS_MEMBERS)];
    if (member->count > 0 && member->burst == number)
        redis_client_disconnect(&member->client);
}

static void send_write_burst(struct workload *workload, unsigned item)
{
    struct groups *groups = workload->state;
    struct sim_node *primary = cluster_sim_first_primary(workload->cluster);
    unsigned idle = 0;
    (void)item;
    for (unsigned i = 0; i < GROUPS_MEMBERS; i++)
        idle += groups->members[i].count == 0 ? 1 : 0;
    if (primary == NULL || !client_net_sim_accepts(primary->client_net) || idle < 2)
        return;
    unsigned number = groups->burst_count++;
    for (unsigned i = 0; i < GROUPS_MEMBERS; i++)
        if (groups->members[i].count == 0)
            send_member_writes(workload, i, primary);
    uint64_t lease_us = cluster_sim_map(workload->cluster)->lease_ms * UINT64_C(1000);
    if (workload->cluster->clients_hang_up)
        workload_after(workload, lease_us + workload_draw(workload, lease_us / 2), time_out_member,
                       number);
}

// Many acts come just before a fault. The delay lets some bursts find a primary that cannot commit.
static void groups_act(struct workload *workload)
{
    workload_after(workload, workload_draw(workload, GROUPS_DELAY_US_MAX), send_write_burst, 0);
}

// Returns why the final value of its key contradicts the write's reply, or NULL.
static const char *find_contradiction(const struct burst_write *write, char letter,
                                      struct slice value)
{
    unsigned copies = 0;
    uint64_t length = 0;
    for (size_t i = 0; i < value.length; i++) {
        if (value.bytes[i] == (uint8_t)letter) {
            copies++;
            length = i + 1;
        }
    }
    if (copies > 1)
        return "was applied twice";
    if (write->outcome == ERR_UNKNOWN)
        return NULL;
    if (write->outcome != ERR_OK)
        return copies > 0 ? "was refused and applied" : NULL;
    if (copies == 0)
        return "was acknowledged and is lost";
    return length != write->length ? "got the reply of another write" : NULL;
}

static void review_burst_key(struct workload *workload, unsigned number, unsigned key,
                             struct slice reply)
{
    const struct groups *groups = workload->state;
    const struct write_burst *burst = &groups->bursts[number];
    struct cursor in = redis_reply_elements(reply);
    struct slice value = cursor_bytes(&in, cursor_left(&in) > 0 ? cursor_left(&in) - 2 : 0);
    for (unsigned i = 0; i < burst->count; i++) {
        const struct burst_write *write = &burst->writes[i];
        if (write->kind != BURST_APPEND || write->key != key)
            continue;
        const char *contradiction = find_contradiction(write, letter_of_write(i), value);
        if (contradiction != NULL)
            cluster_sim_key_loss(workload->cluster, workload_key(workload, GROUPS_KEY, number, key),
                                 "write %c to " GROUPS_KEY " %s", letter_of_write(i), number, key,
                                 contradiction);
    }
}

static struct slice ask_burst_keys(struct workload *workload, const char *command, unsigned number)
{
    return workload_ask(workload, "%s " GROUPS_KEY " " GROUPS_KEY, command, number, 0U, number, 1U);
}

static void groups_review(struct workload *workload)
{
    struct groups *groups = workload->state;
    for (; groups->reviewed < groups->burst_count; groups->reviewed++) {
        unsigned number = groups->reviewed;
        struct cursor values = redis_reply_elements(ask_burst_keys(workload, "mget", number));
        for (unsigned key = 0; key < GROUPS_KEYS && cursor_left(&values) > 0; key++)
            review_burst_key(workload, number, key, redis_reply_next(&values));
        (void)ask_burst_keys(workload, "del", number);
    }
}

static void groups_check(struct workload *workload)
{
    struct groups *groups = workload->state;
    for (unsigned i = 0; i < GROUPS_MEMBERS; i++)
        redis_client_disconnect(&groups->members[i].client);
}

const struct workload_kind group_workload = {.choice = CHOICE_GROUPS,
                                             .state_bytes = sizeof(struct groups),
                                             .act = groups_act,
                                             .check = groups_check,
                                             .review = groups_review};
