#include "front/resp/keys/write_group.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/command/program.h"
#include "core/strong/strong.h"

#include <stdlib.h>

enum { GROUP_MEMBERS_MAX = 32, GROUP_PROGRAM_BYTES_MAX = 16 << 10 };

struct group_member {
    struct client *client; // it lives until its question is answered
    struct write_group **joined;
    size_t transactions;
};

struct write_group {
    struct request request; // that of the first member, without its slices
    size_t header_bytes;
    uint64_t pauses; // resp->pauses when the group was opened
    struct buf program;
    struct buf resolved;
    size_t count;
    struct group_member members[GROUP_MEMBERS_MAX];
};

// --- replies

// Returns the results of a member's transactions. There may be fewer than it has, or none.
static struct slice take_results(struct cursor *in, size_t count)
{
    const uint8_t *start = in->next;
    struct result result;
    while (count > 0 && result_next(in, &result))
        count--;
    return slice_of(start, (size_t)(in->next - start));
}

static void distribute_results(const struct write_group *group, const struct reply *reply)
{
    struct cursor in = cursor_of(reply->value);
    struct reply part = *reply;
    for (const struct group_member *member = group->members; member < group->members + group->count;
         member++) {
        part.value = take_results(&in, RULE(GROUP_RESULTS) ? member->transactions : SIZE_MAX);
        part.error = in.failed ? ERR_UNKNOWN : ERR_OK;
        bool has_not_run = !in.failed && part.value.length == 0;
        if (has_not_run)
            client_resubmit_alone(member->client);
        else
            client_answer(member->client, 0, &part);
    }
}

static void on_group_reply(void *context, const struct reply *reply)
{
    struct write_group *group = context;
    for (size_t i = 0; i < group->count; i++)
        if (group->members[i].client->stream.socket != NULL)
            *group->members[i].joined = NULL;
    // One member would have had to wait, or has canceled the request. It has had no effect.
    bool is_dissolved = reply->error == ERR_BUSY || reply->error == ERR_TIMEOUT ||
                        (reply->error == ERR_UNKNOWN && !RULE(GROUP_ONCE));
    if (group->count == 1)
        client_answer(group->members[0].client, 0, reply);
    else if (reply->error == ERR_OK)
        distribute_results(group, reply);
    else if (is_dissolved)
        for (size_t i = 0; i < group->count; i++)
            client_resubmit_alone(group->members[i].client);
    else
        for (size_t i = 0; i < group->count; i++)
            client_answer(group->members[i].client, 0, reply);
    free(group);
}

// --- requests

void write_group_submit(struct resp *resp)
{
    struct write_group *group = resp->write_group;
    if (group == NULL)
        return;
    resp->write_group = NULL;
    // The reply, which frees the group, can arrive before the host returns.
    struct buf program = group->program;
    struct buf resolved = group->resolved;
    struct request request = group->request;
    request.value = buf_slice(&program);
    request.run.resolved = buf_slice(&resolved);
    request.run.is_group = group->count > 1;
    // The process may have been paused since the first members were admitted (rule 37).
    clients_look_for_pause(resp);
    if (resp->pauses == group->pauses || !RULE(GROUP_PAUSE))
        host_request_part(resp->host, &request, on_group_reply, group);
    else
        on_group_reply(group, &(struct reply){.error = ERR_RETRY});
    spares_return(&resp->spares, &program);
    spares_return(&resp->spares, &resolved);
}

static bool group_accepts(const struct write_group *group, const struct grouped_write *write)
{
    struct slice header = slice_of(group->program.bytes, group->header_bytes);
    return group->count < GROUP_MEMBERS_MAX && group->program.length < GROUP_PROGRAM_BYTES_MAX &&
           group->request.keyspace == write->request->keyspace &&
           (slice_equal(slice_of(write->request->value.bytes, write->header_bytes), header) ||
            !RULE(GROUP_HEADER));
}

static struct write_group *open_group(struct resp *resp, const struct grouped_write *write)
{
    struct write_group *group = memory_new(sizeof *group);
    group->request = *write->request;
    group->request.value = group->request.run.resolved = slice_of(NULL, 0);
    group->header_bytes = write->header_bytes;
    group->pauses = resp->pauses;
    group->count = 0;
    buf_init(&group->program, RUN_BYTES_MAX);
    buf_init(&group->resolved, RUN_BYTES_MAX);
    spares_borrow(&resp->spares, &group->program);
    spares_borrow(&resp->spares, &group->resolved);
    buf_append(&group->program, write->request->value.bytes, write->header_bytes);
    return group;
}

void write_group_join_or_submit(struct client *client, const struct grouped_write *write,
                                client_respond *respond, struct write_group **joined)
{
    struct resp *resp = client->resp;
    const struct request *request = write->request;
    CHECK(request->kind == REQUEST_RUN && request->run.wait_since_ms == 0); // invariant 1
    if (resp->write_group != NULL && !group_accepts(resp->write_group, write))
        write_group_submit(resp);
    const struct strong *strong = host_strong(resp->host);
    if (resp->write_group == NULL &&
        (strong == NULL || !strong_takes_groups(strong, request->keyspace, request->slot))) {
        client_submit(client, 0, request, respond);
        return;
    }
    struct request room;
    if (client_admit(client, 0, request, respond, &room) == NULL)
        return;
    if (resp->write_group == NULL)
        resp->write_group = open_group(resp, write);
    struct write_group *group = resp->write_group;
    buf_append(&group->program, request->value.bytes + write->header_bytes,
               request->value.length - write->header_bytes);
    buf_append_slice(&group->resolved, request->run.resolved);
    group->members[group->count++] = (struct group_member){client, joined, write->transactions};
    *joined = group;
}

static bool has_waiting_member(const struct write_group *group)
{
    for (size_t i = 0; i < group->count; i++) {
        const struct client *client = group->members[i].client;
        if (client->stream.socket != NULL && !client_is_dismissed(client) &&
            !client_has_given_up(client))
            return true;
    }
    return false;
}

void write_group_cancel(struct resp *resp, struct write_group *group)
{
    const struct request cancel = {.kind = REQUEST_CANCEL,
                                   .keyspace = group->request.keyspace,
                                   .tag = group->request.tag,
                                   .run.is_group = has_waiting_member(group)};
    if (resp->write_group == group)
        write_group_submit(resp);
    resp_send(resp, &cancel);
}
