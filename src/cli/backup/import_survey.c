#include "cli/backup/import_survey.h"

#include "base/integer.h"
#include "cli/client/call.h"
#include "cli/client/redis_info.h"
#include "cli/client/redis_link.h"
#include "json/byte_keys.h"
#include "model/database.h"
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

// Returns 0 if the server does not tell.
static uint64_t ask_database_count(const char *url)
{
    struct errmsg ignored;
    struct redis_url parsed;
    struct redis_link link = {.url = &parsed, .detail = &ignored};
    struct slice reply;
    uint64_t count = 0;
    if (redis_url_parse(url, &parsed, &ignored) == ERR_OK && redis_link_open(&link) == ERR_OK &&
        redis_link_ask(&link, (const char *const[]){"CONFIG", "GET", "databases"}, 3, &reply) ==
            ERR_OK &&
        resp_next(&reply).count == 2) {
        (void)resp_next(&reply);
        if (!integer_read_unsigned(resp_next(&reply).text, &count))
            count = 0;
    }
    redis_link_close(&link);
    redis_url_release(&parsed);
    return count;
}

void import_survey_databases(struct client *client, const char *url,
                             const struct import_databases *databases, struct key_report *report)
{
    char text[KEY_WARNING_FIELD_BYTES];
    struct errmsg ignored;
    uint64_t count = ask_database_count(url);
    // An imported database can be selected in any case, so this tries the highest of the others.
    uint64_t end = count < RDB_DATABASES_MAX ? count : RDB_DATABASES_MAX;
    while (end > DATABASES_DEFAULT && databases->keyspaces[end - 1] != NULL)
        end--;
    if (end <= DATABASES_DEFAULT)
        return;
    snprintf(text, sizeof text, "%" PRIu64, end - 1);
    const struct slice select[] = {slice_of_text("SELECT"), slice_of_text(text)};
    if (call_ask(client, KEYSPACE_DEFAULT, select, 2, NULL, &ignored) != ERR_INVALID)
        return;
    snprintf(text, sizeof text, "databases %" PRIu64, count);
    key_report_key(report, KEY_WARNING_DATABASES, slice_of_text(text));
}
