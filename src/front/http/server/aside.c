#include "front/http/server/aside.h"

#include "base/check.h"
#include "front/http/server/router.h"
#include "front/http/server/worker.h"

#include <stdlib.h>

enum { RENDERED_BYTES_BESIDES = 512 };

// The input and output of one job. It owns all of its data, so the worker thread shares nothing.
struct errand {
    struct job job;
    struct exchange *exchange; // never accessed by the worker
    struct buf in; // a request body, or an encoded reply
    // Used when parsing a request.
    struct parsed parsed;
    // Used when rendering a response.
    aside_render *render;
    uint32_t conflicts; // copied from the reply, whose encoding omits it
    uint8_t key[KEY_BYTES_MAX];
    size_t key_bytes;
    struct buf out;
};

static struct errand *of_job(struct job *job)
{
    return (struct errand *)(void *)job;
}

static void free_errand(struct errand *errand)
{
    buf_release(&errand->in);
    buf_release(&errand->out);
    json_decref(errand->parsed.fields);
    free(errand);
}

static struct errand *new_errand(struct exchange *exchange, void (*work)(struct job *),
                                 void (*done)(struct job *))
{
    struct errand *errand = memory_zeroed(1, sizeof *errand);
    errand->job = (struct job){.work = work, .done = done};
    errand->exchange = exchange;
    buf_init(&errand->in, SIZE_MAX / 2);
    buf_init(&errand->out, SIZE_MAX / 2);
    return errand;
}

// --- parsing requests

static void parse(struct job *job)
{
    struct errand *errand = of_job(job);
    struct parsed *parsed = &errand->parsed;
    parsed->error = fields_parse(buf_slice(&errand->in), &parsed->fields, &parsed->problem);
    parsed->is_there = true;
}

static void handle(struct exchange *exchange, void *context)
{
    struct errand *errand = context;
    exchange_take_back(exchange, &errand->in);
    exchange->parsed = errand->parsed;
    errand->parsed.fields = NULL;
    exchange->route->handlers[exchange->method](exchange);
    exchange_body_drop(exchange);
}

static void end_parse(struct job *job)
{
    struct errand *errand = of_job(job);
    exchange_go_on(errand->exchange, handle, errand);
    free_errand(errand);
}

bool aside_parse(struct exchange *exchange)
{
    enum body_rule rule = exchange->route->body;
    if (exchange->body.length < ASIDE_BYTES_MIN ||
        (rule != BODY_FIELDS && rule != BODY_DOCUMENT && rule != BODY_RECORD))
        return false;
    struct errand *errand = new_errand(exchange, parse, end_parse);
    exchange_lend(exchange, &errand->in);
    worker_give(exchange->front->worker, &errand->job);
    return true;
}

enum err aside_fields(struct exchange *exchange, json_t **out, struct errmsg *problem)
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
    struct errand *errand = of_job(job);
    struct reply reply;
    CHECK(reply_decode(buf_slice(&errand->in), &reply) == ERR_OK);
    reply.conflicts = errand->conflicts;
    (void)buf_extend(&errand->out, errand->in.length + RENDERED_BYTES_BESIDES);
    buf_clear(&errand->out);
    errand->render(&errand->out, slice_of(errand->key, errand->key_bytes), &reply);
}

static void answer(struct exchange *exchange, void *context)
{
    struct errand *errand = context;
    struct buf *out = exchange_json(exchange, 200, 0);
    struct buf before = *out;
    *out = errand->out;
    errand->out = before;
}

static void end_render(struct job *job)
{
    struct errand *errand = of_job(job);
    exchange_go_on(errand->exchange, answer, errand);
    free_errand(errand);
}

void aside_answer(struct exchange *exchange, const struct reply *reply, aside_render *with)
{
    size_t bytes = reply->value.length + reply->versions.length + reply->entries.length;
    if (bytes < ASIDE_BYTES_MIN) {
        with(exchange_json(exchange, 200, bytes + exchange->key.length + RENDERED_BYTES_BESIDES),
             exchange->key, reply);
        return;
    }
    if (!exchange_owe(exchange, bytes)) {
        exchange_fail_busy(exchange);
        return;
    }
    struct errand *errand = new_errand(exchange, render, end_render);
    (void)buf_extend(&errand->in, bytes + RENDERED_BYTES_BESIDES);
    buf_clear(&errand->in);
    reply_encode(&errand->in, reply);
    errand->render = with;
    errand->conflicts = reply->conflicts;
    errand->key_bytes = exchange->key.length;
    memcpy(errand->key, exchange->key_bytes, exchange->key.length);
    worker_give(exchange->front->worker, &errand->job);
}
