#include "cli/backup/import_survey.h"

#include "base/integer.h"
#include "cli/client/call.h"
#include "cli/client/redis_info.h"
#include "json/byte_keys.h"
#include "redis_format/resp.h"

#include <inttypes.h>

static void report_limit(struct slice info, struct key_report *report)
{
    struct slice policy = redis_info_value(info, "maxmemory_policy");
    char setting[KEY_WARNING_FIELD_BYTES];
    uint64_t total = 0;
    uint64_t bytes = 0;
    for (struct slice rest, value; redis_info_next(&info, "maxmemory", &rest, &value);)
        if (rest.length == 0 && integer_read_unsigned(value, &bytes))
            total += bytes;
    snprintf(setting, sizeof setting, "maxmemory %" PRIu64 " maxmemory-policy %.*s", total,
             (int)policy.length, (const char *)policy.bytes);
    if (total > 0)
        key_report_key(report, KEY_WARNING_MAXMEMORY, slice_of_text(setting));
}

// Only replicas, including the import itself, send these commands.
static bool is_for_replication(struct slice name)
{
    return slice_equal(name, slice_of_text("sync")) || slice_equal(name, slice_of_text("psync")) ||
           slice_equal(name, slice_of_text("replconf"));
}

// Appends a COMMAND INFO for each command that has run.
static void append_questions(struct buf *out, struct slice info)
{
    json_t *seen = json_object();
    for (struct slice name, value; redis_info_next(&info, "cmdstat_", &name, &value);) {
        if (is_for_replication(name) || byte_keys_get(seen, name) != NULL ||
            slice_equal(redis_info_part(value, "calls"), slice_of_text("0")))
            continue;
        byte_keys_put(seen, name, json_true());
        resp_append_array(out, 3);
        resp_append_string(out, slice_of_text("COMMAND"));
        resp_append_string(out, slice_of_text("INFO"));
        resp_append_string(out, name);
    }
    json_decref(seen);
}

static void report_unknown(struct slice questions, struct slice replies, struct key_report *report)
{
    for (struct slice reply; resp_read_value(&replies, &reply) == RESP_COMPLETE;) {
        struct slice name = {0};
        for (size_t left = resp_next(&questions).count; left > 0; left--)
            name = resp_next(&questions).text;
        if (resp_next(&reply).count == 1 && resp_next(&reply).type == RESP_NULL)
            key_report_key(report, KEY_WARNING_COMMAND, name);
    }
}

enum err import_survey(struct client *client, const char *keyspace, struct slice info,
                       struct key_report *report, struct errmsg *detail)
{
    struct buf questions;
    struct answer answer;
    enum err error = ERR_OK;
    buf_init(&questions, SIZE_MAX);
    answer_init(&answer);
    append_questions(&questions, info);
    if (questions.length > 0)
        error =
            call_send(client, keyspace, buf_slice(&questions), CALL_IDEMPOTENT, &answer, detail);
    if (error == ERR_OK) {
        report_unknown(buf_slice(&questions), buf_slice(&answer.body), report);
        report_limit(info, report);
    }
    answer_release(&answer);
    buf_release(&questions);
    return error;
}
