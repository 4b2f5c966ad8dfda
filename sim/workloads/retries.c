// Clients send each put, delete and conditional transaction several times with one idempotency key,
// to random nodes and amid other writes to the same key. All attempts that succeed return the same
// version, and no attempt is rejected once an earlier one has succeeded.

#include "base/check.h"
#include "core/executor/conditional.h"
#include "core/txn/idempotency.h"
#include "sim/workloads/workload.h"
#include <stdio.h>

#define RETRIES_NAME "{i%u}%u"
#define RETRIES_NAME_OF(workload, number)                                                          \
    (number) / IDEMPOTENCY_PLACES, (number) / writes_per_key(workload)

enum { ATTEMPTS = 3, SOON_US = 5000, LATE_US = 2 * 1000 * 1000 };

enum write_kind { WRITE_PUT, WRITE_CREATE, WRITE_DELETE, WRITE_TRANSACTION, WRITE_KIND_COUNT };

struct write {
    enum write_kind kind;
    uint64_t sent_us;
    struct stamp version; // zero until an attempt has succeeded
    bool has_replaced;
};

struct attempt {
    struct workload *workload;
    unsigned number; // of its write
    bool follows_success;
};

struct retries {
    struct write writes[WORKLOAD_ACTS_MAX];
    struct attempt attempts[WORKLOAD_ACTS_MAX * ATTEMPTS];
    unsigned write_count;
    unsigned attempt_count;
};

// Below LEVEL_0_8, a record and a slot remember only so many writes, so the clients move on to new
// keys and slots.
static unsigned writes_per_key(const struct workload *workload)
{
    return workload->cluster->upgrades ? RECORD_DONE_MAX : IDEMPOTENCY_PLACES;
}

static struct write *write_of(const struct attempt *attempt)
{
    return &((struct retries *)attempt->workload->state)->writes[attempt->number];
}

static bool contradicts(const struct attempt *attempt, const struct reply *reply)
{
    const struct write *write = write_of(attempt);
    if (reply->error == ERR_NOT_FOUND || reply->error == ERR_MISMATCH)
        return attempt->follows_success;
    if (reply->error != ERR_OK || stamp_is_zero(write->version))
        return reply->error == ERR_EXISTS;
    return stamp_compare(reply->stamp, write->version) != 0 ||
           reply->existed != write->has_replaced;
}

static void on_reply(void *context, const struct reply *reply)
{
    const struct attempt *attempt = context;
    struct workload *workload = attempt->workload;
    struct write *write = write_of(attempt);
    const char *key =
        workload_key(workload, RETRIES_NAME, RETRIES_NAME_OF(workload, attempt->number));
    workload->pending--;
    workload->operations++;
    cluster_sim_trace(workload->cluster, "write %u of kind %d to %s: %s", attempt->number,
                      (int)write->kind, key, err_name(reply->error));
    // After a long pause of the node, the stored result may have expired.
    if ((workload_now_us(workload) - write->sent_us) / 1000 >= IDEMPOTENCY_REMEMBER_MS / 2)
        return;
    if (contradicts(attempt, reply) && !ledger_excuses_retry(&workload->cluster->ledger, key))
        cluster_sim_key_loss(workload->cluster, key, "a retry of write %u to %s has another result",
                             attempt->number, key);
    if (reply->error == ERR_OK) {
        write->version = reply->stamp;
        write->has_replaced = reply->existed;
    }
}

static void on_transaction_reply(void *context, const struct reply *reply)
{
    struct cursor in = cursor_of(reply->value);
    struct step_result result = {.existed = false};
    enum err error = reply->error;
    (void)cursor_varint(&in);
    CHECK(error != ERR_OK || step_result_next(&in, &result));
    on_reply(context,
             &(struct reply){.error = error, .stamp = result.stamp, .existed = result.existed});
}

static void send_transaction(struct attempt *attempt, const struct request *put)
{
    struct buf value;
    conditional_begin(&value, put->item.operation);
    conditional_append(
        &value, &(struct conditional_step){.kind = STEP_PUT, .key = put->key, .value = put->value});
    const struct request request = conditional_request(0, buf_slice(&value));
    cluster_sim_request(workload_any_node(attempt->workload), &request, on_transaction_reply,
                        attempt);
    buf_release(&value);
}

static void send_attempt(struct workload *workload, unsigned number)
{
    struct retries *retries = workload->state;
    const struct write *write = &retries->writes[number];
    struct attempt *attempt = &retries->attempts[retries->attempt_count++];
    char key[sizeof workload->key];
    snprintf(key, sizeof key, RETRIES_NAME, RETRIES_NAME_OF(workload, number));
    const struct request request = {
        .kind = write->kind == WRITE_DELETE ? REQUEST_DELETE : REQUEST_PUT,
        .key = slice_of_text(key),
        .value = slice_of(&number, write->kind == WRITE_DELETE ? 0 : sizeof number),
        .item = {.condition = write->kind == WRITE_CREATE ? CONDITION_ABSENT : CONDITION_NONE,
                 .operation = {.high = 1, .low = number}}};
    *attempt = (struct attempt){workload, number, !stamp_is_zero(write->version)};
    workload->pending++;
    if (write->kind == WRITE_TRANSACTION)
        send_transaction(attempt, &request);
    else
        cluster_sim_request(workload_any_node(workload), &request, on_reply, attempt);
}

static void retries_act(struct workload *workload)
{
    struct retries *retries = workload->state;
    if (workload_draw(workload, 2) == 0)
        return;
    unsigned number = retries->write_count++;
    retries->writes[number] =
        (struct write){.kind = (enum write_kind)workload_draw(workload, WRITE_KIND_COUNT),
                       .sent_us = workload_now_us(workload)};
    send_attempt(workload, number);
    workload_after(workload, workload_draw(workload, SOON_US), send_attempt, number);
    workload_after(workload, workload_draw(workload, LATE_US), send_attempt, number);
}

static void retries_check(struct workload *workload)
{
    const struct retries *retries = workload->state;
    for (unsigned number = 0; number < retries->write_count; number += writes_per_key(workload))
        (void)workload_ask(workload, "del " RETRIES_NAME, RETRIES_NAME_OF(workload, number));
}

const struct workload_kind retry_workload = {.choice = CHOICE_RETRIES,
                                             .state_bytes = sizeof(struct retries),
                                             .act = retries_act,
                                             .check = retries_check};
