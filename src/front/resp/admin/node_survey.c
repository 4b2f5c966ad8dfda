#include "front/resp/admin/node_survey.h"

#include "front/resp/admin/client_filter.h"
#include "front/resp/pubsub/broker.h"
#include "front/resp/stats/slowlog.h"
#include "front/resp/stats/stats.h"

enum { SURVEY_QUESTION_BYTES_MAX = 1024, SURVEY_SLOW_COMMANDS_MAX = 128 };

static void finish_survey(struct client *client, const struct query *query)
{
    writer_bytes(&client->out, buf_slice(&query->text));
}

void node_survey_begin(struct client *client, enum survey_topic topic)
{
    struct client_filter filter = {.action = ACTION_LIST, .skipped_id = client->id};
    struct buf question;
    client_filter_restrict(&filter, client);
    buf_init(&question, SURVEY_QUESTION_BYTES_MAX);
    buf_append_u8(&question, (uint8_t)topic);
    client_filter_encode(&question, &filter);
    query_begin(client, QUERY_SURVEY, finish_survey);
    query_add_name(client->query, buf_slice(&question));
    buf_release(&question);
}

static void write_command_totals(struct writer *out, const struct stats *stats)
{
    size_t mark = writer_mark(out);
    size_t count = 0;
    for (size_t i = 0; i < STATS_SLOTS; i++) {
        const struct command_stats *command = &stats->commands[i];
        if (command->calls == 0)
            continue;
        writer_array(out, 4);
        writer_text(out, command->command->name);
        writer_integer(out, (int64_t)command->calls);
        writer_integer(out, (int64_t)command->failed);
        writer_integer(out, (int64_t)command->total_us);
        count++;
    }
    writer_array_at(out, mark, count);
}

// Returns false if this node has no report on the topic.
static bool write_node_report(struct resp *resp, struct slice question, struct writer *out)
{
    struct cursor in = cursor_of(question);
    switch (cursor_u8(&in)) {
    case SURVEY_HISTORY:
        if (resp->append_history != NULL)
            resp->append_history(resp->context, &out->bytes);
        return out->bytes.length > 0;
    case SURVEY_COMMANDS:
        slowlog_write_newest(resp->slowlog, SURVEY_SLOW_COMMANDS_MAX, out);
        write_command_totals(out, resp->stats);
        return true;
    case SURVEY_CLIENTS:
        client_filter_report(resp, cursor_bytes(&in, cursor_left(&in)), &out->bytes);
        return true;
    case SURVEY_CROSS_SLOT:
        cross_slot_report(&resp->stats->cross_slot, resp->run_us, &out->bytes);
        return true;
    default:
        return false;
    }
}

void node_survey_answer(struct resp *resp, struct slice question, struct buf *answer)
{
    const struct map_node *self = resp_own_member(resp);
    struct writer report;
    writer_init(&report);
    if (self != NULL && write_node_report(resp, question, &report)) {
        buf_append_u8(answer, self->id);
        buf_append_counted(answer, buf_slice(&report.bytes));
    }
    buf_release(&report.bytes);
}
