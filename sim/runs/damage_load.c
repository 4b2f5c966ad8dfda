#include "sim/runs/damage_load.h"

#include "sim/runs/redis_call.h"

#include <stdio.h>
#include <stdlib.h>

enum { TEXT_BYTES = 48, DAMAGE_ATTEMPTS_MAX = 200, FIELDS = 12, COUNTER_GAP_US_MAX = 100 * 1000 };

// A hash with this field is long enough to be replicated as deltas.
#define LONG_FIELD "0123456789abcdefghijklmnopqrstuvwxyz"

static const char *key_text(unsigned key, char out[TEXT_BYTES])
{
    if (key % 4 < DAMAGE_TAGS)
        snprintf(out, TEXT_BYTES, "{%u}key%u", key % 4, key);
    else
        snprintf(out, TEXT_BYTES, "key%u", key);
    return out;
}

void damage_load_key_name(unsigned key, struct store_key *out)
{
    char text[TEXT_BYTES];
    store_key_of_key(out, 0, slice_of_text(key_text(key, text)));
}

void damage_load_counter_name(unsigned tag, struct store_key *out)
{
    char text[TEXT_BYTES];
    snprintf(text, sizeof text, "{%u}counter", tag);
    store_key_of_key(out, 0, slice_of_text(text));
}

struct answer {
    bool is_given;
    enum err error;
    uint64_t number; // 0 for null and for a status
};

static void on_damaged_key_answer(void *context, const struct reply *reply)
{
    struct answer *answer = context;
    struct result result;
    *answer = (struct answer){.is_given = true, .error = redis_call_result(reply, &result)};
    if (answer->error != ERR_OK)
        return;
    struct reply plain = redis_call_reply(result.body);
    answer->error = plain.error == ERR_NOT_FOUND ? ERR_OK : plain.error;
    if (plain.value.length > 0) // the value is followed by CRLF
        answer->number = strtoull((const char *)plain.value.bytes, NULL, 10);
}

static struct answer call(struct damage_load *load, struct sim_node *node, const char *command,
                          const char *key, const char *rest)
{
    const struct request request = {.kind = REQUEST_RUN,
                                    .slot = slot_of_key(slice_of_text(key)),
                                    .run.for_primary = strcmp(command, "get") != 0};
    struct answer answer = {0};
    redis_call_send(node, &request, on_damaged_key_answer, &answer, "%s %s%s", command, key, rest);
    while (!answer.is_given)
        scripted_run_wait(load->script, 1, 1);
    cluster_sim_trace(node->cluster, "%s %s%s at node %u: %s", command, key, rest, node->index + 1,
                      err_name(answer.error));
    return answer;
}

static void write_surely(struct damage_load *load, const char *command, const char *key,
                         const char *rest)
{
    struct cluster_sim *cluster = load->script->cluster;
    for (unsigned i = 0; i < DAMAGE_ATTEMPTS_MAX && cluster->violation == NULL; i++) {
        if (call(load, scripted_run_any_node(load->script), command, key, rest).error == ERR_OK)
            return;
        scripted_run_wait(load->script, 0, 50);
    }
    cluster_sim_violation(cluster, "%s cannot be written", key);
}

void damage_load_write(struct damage_load *load, unsigned key, bool deletes)
{
    char text[TEXT_BYTES];
    char rest[TEXT_BYTES];
    load->values[key] = deletes ? 0 : ++load->last_value;
    snprintf(rest, sizeof rest, " %u%s", load->values[key], key % 5 == 0 ? " ex 100000" : "");
    write_surely(load, deletes ? "del" : "set", key_text(key, text), deletes ? "" : rest);
}

static void ignore_answer(void *context, const struct reply *reply)
{
    (void)context;
    (void)reply;
}

void damage_load_begin_write(struct damage_load *load, struct sim_node *node, unsigned key)
{
    char text[TEXT_BYTES];
    const struct request request = {.kind = REQUEST_RUN,
                                    .slot = slot_of_key(slice_of_text(key_text(key, text))),
                                    .run.for_primary = true};
    redis_call_send(node, &request, ignore_answer, NULL, "set %s %u", text, ++load->last_value);
}

void damage_load_end_write(struct damage_load *load, struct sim_node *node, unsigned key)
{
    char text[TEXT_BYTES];
    if (call(load, node, "get", key_text(key, text), "").number == load->last_value)
        load->values[key] = load->last_value;
}

bool damage_load_read(struct damage_load *load, struct sim_node *node, unsigned key)
{
    char text[TEXT_BYTES];
    struct answer answer = call(load, node, "get", key_text(key, text), "");
    if (answer.error == ERR_OK && answer.number != load->values[key])
        cluster_sim_violation(node->cluster, "node %u returns %llu instead of %u for %s",
                              node->index + 1, (unsigned long long)answer.number, load->values[key],
                              text);
    return answer.error == ERR_OK;
}

// --- the counters

static void increment(void *context, void *argument);

static void on_incremented(void *context, const struct reply *reply)
{
    struct damage_counter *counter = context;
    struct scripted_run *script = counter->load->script;
    struct answer answer;
    on_damaged_key_answer(&answer, reply);
    if (answer.error != ERR_OK)
        counter->in_doubt += answer.error != ERR_NETWORK;
    else if (answer.number - counter->acknowledged - 1 > counter->in_doubt)
        cluster_sim_violation(script->cluster, "a counter goes from %llu to %llu",
                              (unsigned long long)counter->acknowledged,
                              (unsigned long long)answer.number);
    else
        counter->acknowledged = answer.number;
    uint64_t gap_us = rng_one_in(&script->rng, 3) ? rng_below(&script->rng, COUNTER_GAP_US_MAX) : 0;
    if (!counter->load->has_ended)
        timeline_add(script->cluster->timeline, scripted_run_now_us(script) + 1 + gap_us, increment,
                     counter, NULL);
}

static void increment(void *context, void *argument)
{
    struct damage_counter *counter = context;
    unsigned tag = (unsigned)(counter - counter->load->counters);
    struct store_key name;
    (void)argument;
    damage_load_counter_name(tag, &name);
    const struct request request = {.kind = REQUEST_RUN,
                                    .slot = store_key_slot(store_key_slice(&name)),
                                    .run.for_primary = true};
    redis_call_send(scripted_run_any_node(counter->load->script), &request, on_incremented, counter,
                    tag % 2 == 0 ? "incr {%u}counter" : "hincrby {%u}counter " LONG_FIELD " 1",
                    tag);
}

void damage_load_start(struct damage_load *load, struct scripted_run *script)
{
    char rest[TEXT_BYTES];
    *load = (struct damage_load){.script = script};
    for (unsigned key = 0; key < DAMAGE_KEYS; key++)
        damage_load_write(load, key, false);
    for (unsigned field = 0; field < FIELDS; field++) {
        snprintf(rest, sizeof rest, " field%u value", field);
        write_surely(load, "hset", "{0}hash", rest);
    }
    for (unsigned tag = 0; tag < DAMAGE_TAGS; tag++) {
        load->counters[tag].load = load;
        increment(&load->counters[tag], NULL);
    }
}
