#include "front/http/server/offload.h"

#include "base/check.h"
#include "front/http/server/router.h"
#include "front/http/server/worker.h"

#include <stdlib.h>

enum { RENDER_OVERHEAD_BYTES = 512 };

// The input and output of one job. It owns all of its data, so the worker thread shares nothing.
struct task {
    struct job job;
    struct exchange *exchange; // never accessed by the worker thread
    struct buf in;             // a request body, or an encoded reply
    // Used when parsing a request.
    struct parsed parsed;
    // Used when rendering a response.
    offload_render *render;
    uint32_t conflicts; // saved separately, because reply_encode omits this field
    uint8_t key[KEY_BYTES_MAX];
    size_t key_bytes;
    struct buf out;
};

static struct task *of_job(struct job *job)
{
    return (struct task *)(void *)job;
}

static void task_free(struct task *task)
{
    buf_release(&task->in);
    buf_release(&task->out);
    json_decref(task->parsed.fields);
    free(task);
}

static struct task *task_new(struct exchange *exchange, void (*work)(struct job *),
                             void (*done)(struct job *))
{
    struct task *task = memory_zeroed(1, sizeof *task);
    task->job = (struct job){.work = work, .done = done};
    task->exchange = exchange;
    buf_init(&task->in, SIZE_MAX / 2);
    buf_init(&task->out, SIZE_MAX / 2);
    return task;
}

// --- parsing requests

static void parse_offloaded(struct job *job)
{
    struct task *task = of_job(job);
    struct parsed *parsed = &task->parsed;
    parsed->error = fields_parse(buf_slice(&task->in), &parsed->fields, &parsed->problem);
    parsed->is_there = true;
}

static void handle(struct exchange *exchange, void *context)
{
    struct task *task = context;
    exchange_take_back(exchange, &task->in);
    exchange->parsed = task->parsed;
    task->parsed.fields = NULL;
    exchange->route->handlers[exchange->method](exchange);
    if (!exchange->keeps_body)
        exchange_body_drop(exchange);
}

static void end_parse(struct job *job)
{
    struct task *task = of_job(job);
    exchange_go_on(task->exchange, handle, task);
    task_free(task);
}

bool offload_parse(struct exchange *exchange)
{
    enum body_rule rule = exchange->route->body;
    if (exchange->body.length < OFFLOAD_BYTES_MIN ||
        (rule != BODY_FIELDS && rule != BODY_DOCUMENT && rule != BODY_RECORD))
        return false;
    struct task *task = task_new(exchange, parse_offloaded, end_parse);
    exchange_lend(exchange, &task->in);
    worker_submit(exchange->front->worker, &task->job);
    return true;
}

enum err offload_fields(struct exchange *exchange, json_t **out, struct errmsg *problem)
{
    struct parsed *parsed = &exchange->parsed;
    if (!parsed->is_there)
        return fields_parse(buf_slice(&exchange->body), out, problem);
    *out = parsed->fields;
    *problem = parsed->problem;
    parsed->fields = NULL;
    return parsed->error;
}

// --- rendering responses

static void render(struct job *job)
{
    struct task *task = of_job(job);
    struct reply reply;
    CHECK(reply_decode(buf_slice(&task->in), &reply) == ERR_OK);
    reply.conflicts = task->conflicts;
    (void)buf_extend(&task->out, task->in.length + RENDER_OVERHEAD_BYTES);
    buf_clear(&task->out);
    task->render(&task->out, slice_of(task->key, task->key_bytes), &reply);
}

static void answer(struct exchange *exchange, void *context)
{
    struct task *task = context;
    struct buf *out = exchange_json(exchange, 200, 0);
    struct buf before = *out;
    *out = task->out;
    task->out = before;
}

static void end_render(struct job *job)
{
    struct task *task = of_job(job);
    exchange_go_on(task->exchange, answer, task);
    task_free(task);
}

void offload_answer(struct exchange *exchange, const struct reply *reply, offload_render *with)
{
    size_t bytes = reply->value.length + reply->versions.length + reply->entries.length;
    if (bytes < OFFLOAD_BYTES_MIN) {
        with(exchange_json(exchange, 200, bytes + exchange->key.length + RENDER_OVERHEAD_BYTES),
             exchange->key, reply);
        return;
    }
    if (!exchange_owe(exchange, bytes)) {
        exchange_fail_busy(exchange);
        return;
    }
    struct task *task = task_new(exchange, render, end_render);
    (void)buf_extend(&task->in, bytes + RENDER_OVERHEAD_BYTES);
    buf_clear(&task->in);
    reply_encode(&task->in, reply);
    task->render = with;
    task->conflicts = reply->conflicts;
    task->key_bytes = exchange->key.length;
    memcpy(task->key, exchange->key_bytes, exchange->key.length);
    worker_submit(exchange->front->worker, &task->job);
}
