#include "front/http/admin/cross_slot_survey.h"

#include "base/check.h"
#include "base/text.h"
#include "front/http/server/handlers.h"
#include "front/http/server/node_json.h"
#include "front/http/server/redis_exchange.h"
#include "front/http/server/target.h"
#include "json/members.h"
#include "model/database.h"
#include "redis_format/resp.h"

#include <stdio.h>
#include <stdlib.h>

enum { COMMAND_NAME_BYTES = 64 };

struct cross_slot_survey {
    struct redis_call call; // first, so that the call's address is that of the survey
    uint32_t database;
    cross_slot_respond *respond;
};

// Takes over `commands`, which has the calls of each command.
static json_t *cross_slot_json(json_t *commands, node_set missing)
{
    const char *name;
    json_t *calls;
    json_int_t total = 0;
    json_object_foreach(commands, name, calls)
    {
        total += json_integer_value(calls);
    }
    return json_pack("{sI,so,so}", "calls", total, "commands", commands, "missing",
                     nodes_to_json(missing));
}

// Returns false if the report is malformed.
static bool add_cross_slot_report(json_t *commands, uint32_t database, struct slice report)
{
    struct cursor in = cursor_of(report);
    for (uint64_t left = cursor_varint(&in); left > 0 && !in.failed; left--) {
        uint64_t number = cursor_varint(&in);
        struct slice name = cursor_counted(&in);
        uint64_t calls = cursor_varint_max(&in, UINT64_C(1) << 44);
        char text[COMMAND_NAME_BYTES];
        if (in.failed || number != database || calls == 0 || name.length >= sizeof text ||
            !text_is_clean(name, "", NULL, NULL))
            continue;
        snprintf(text, sizeof text, "%.*s", (int)name.length, (const char *)name.bytes);
        members_put_number(commands, text, members_number(commands, text) + calls);
    }
    return !in.failed;
}

static void respond_cross_slot(struct exchange *exchange, void *context)
{
    const struct cross_slot_survey *survey = context;
    struct slice reply = buf_slice(&survey->call.replies);
    node_set missing = cluster_map_members(host_map(exchange->front->host));
    json_t *commands = json_object();
    for (struct cursor in = cursor_of(resp_next(&reply).text);
         cursor_left(&in) > 0 && !in.failed;) {
        node_id id = cursor_u8(&in);
        struct slice report = cursor_counted(&in);
        if (!in.failed && node_set_has(missing, id) &&
            add_cross_slot_report(commands, survey->database, report))
            missing &= ~node_bit(id);
    }
    survey->respond(exchange, cross_slot_json(commands, missing));
}

static void finish_cross_slot(struct redis_call *call)
{
    exchange_go_on(call->context, respond_cross_slot, call);
}

static void end_cross_slot(void *survey)
{
    redis_exchange_release(survey);
    free(survey);
}

void cross_slot_survey(struct exchange *exchange, uint32_t keyspace, cross_slot_respond *respond)
{
    uint32_t database = 0;
    if (exchange->front->call_redis == NULL ||
        !database_number(host_map(exchange->front->host), keyspace, &database)) {
        respond(exchange, cross_slot_json(json_object(), 0));
        return;
    }
    if (exchange->work != NULL)
        exchange->end_work(exchange->work);
    struct cross_slot_survey *survey = memory_new(sizeof *survey);
    redis_exchange_init(&survey->call, exchange, finish_cross_slot);
    survey->call.survey = SURVEY_CROSS_SLOT;
    survey->database = database;
    survey->respond = respond;
    exchange->work = survey;
    exchange->end_work = end_cross_slot;
    redis_exchange_start(&survey->call);
}

static void answer_cross_slot(struct exchange *exchange, json_t *report)
{
    json_t *answer = exchange_success();
    json_object_update(answer, report);
    json_decref(report);
    exchange_answer(exchange, 200, answer);
}

// In a keyspace that has several primaries already, no further command would begin to fail.
void handle_cluster_cross_slot(struct exchange *exchange)
{
    struct slice name = exchange_argument(exchange, "keyspace");
    const struct map_keyspace *found =
        target_keyspace(exchange, name.length > 0 ? name : slice_of_text(KEYSPACE_DEFAULT));
    if (found != NULL && keyspace_has_one_primary(&found->keyspace))
        cross_slot_survey(exchange, found->keyspace.id, answer_cross_slot);
    else if (found != NULL)
        answer_cross_slot(exchange, cross_slot_json(json_object(), 0));
}
