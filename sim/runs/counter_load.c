#include "sim/runs/counter_load.h"

#include "sim/runs/redis_call.h"

#include <inttypes.h>
#include <stdlib.h>

enum { COUNTER_THINK_US_MAX = 40 * 1000 };

static void send_counter_request(void *context, void *argument);

static void on_counter_reply(void *context, const struct reply *reply)
{
    struct counter_client *client = context;
    struct counter_load *load = client->load;
    struct cluster_sim *cluster = load->script->cluster;
    struct result result;
    enum err error = redis_call_result(reply, &result);
    if (load->has_ended)
        return;
    if (error == ERR_OK) {
        struct slice digits = redis_call_reply(result.body).value;
        uint64_t value = digits.length > 0 ? strtoull((const char *)digits.bytes, NULL, 10) : 0;
        if (value < client->floor + client->is_write || value > load->increments)
            cluster_sim_violation(cluster, "the counter is %" PRIu64 ", which is stale or too high",
                                  value);
        load->highest = value > load->highest ? value : load->highest;
    } else if (!load->allows_errors && client->node->state != SIM_NODE_DEAD) {
        cluster_sim_violation(cluster, "a client of node %u got the error %s",
                              client->node->index + 1, err_name(error));
    }
    uint64_t at_us =
        scripted_run_now_us(load->script) + 1 + rng_below(&load->script->rng, COUNTER_THINK_US_MAX);
    timeline_add(cluster->timeline, at_us, send_counter_request, client, NULL);
}

static void send_counter_request(void *context, void *argument)
{
    struct counter_client *client = context;
    struct counter_load *load = client->load;
    (void)argument;
    client->is_write = rng_one_in(&load->script->rng, 2) && !client->only_reads;
    client->floor = load->highest;
    load->increments += client->is_write;
    const struct request request = {.kind = REQUEST_RUN,
                                    .slot = slot_of_key(slice_of_text("n")),
                                    .run.for_primary = client->is_write};
    redis_call_send(client->node, &request, on_counter_reply, client, "%s n",
                    client->is_write ? "incr" : "get");
}

void counter_load_stop(struct counter_load *load)
{
    load->has_ended = true;
    scripted_run_wait(load->script, 2000, 2000);
    scripted_run_delete(load->script, "n");
}

void counter_load_start(struct counter_load *load, struct scripted_run *script)
{
    *load = (struct counter_load){.script = script, .allows_errors = true};
    for (unsigned i = 0; i < script->cluster->node_count; i++) {
        load->clients[i] =
            (struct counter_client){.load = load, .node = &script->cluster->nodes[i]};
        send_counter_request(&load->clients[i], NULL);
    }
}
