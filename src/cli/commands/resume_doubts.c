#include "cli/commands/resume_doubts.h"

#include "cli/client/keyspace_list.h"
#include "json/members.h"

#include <inttypes.h>

enum { DOUBT_FIELD_BYTES_MAX = 1024 };

// The caller releases the result.
static struct buf field_of_doubt(const json_t *doubt, const char *name)
{
    struct buf field;
    buf_init(&field, DOUBT_FIELD_BYTES_MAX);
    (void)output_read_bytes(&field, doubt, name);
    return field;
}

static bool is_selected(const struct session *session, const json_t *doubt)
{
    const struct options *options = &session->options;
    struct buf key = field_of_doubt(doubt, "key");
    bool selects = options_have(options, OPTION_PREFIX) &&
                   slice_begins(buf_slice(&key), slice_of_text(options->text[OPTION_PREFIX]));
    for (size_t i = 1; i < session->word_count; i++)
        selects |= slice_equal(buf_slice(&key), slice_of_text(session->words[i]));
    buf_release(&key);
    return selects;
}

static void print_doubts(const struct session *session, const json_t *doubts)
{
    static const char *const titles[] = {"KEY", "ACTION", "VALUE IN DOUBT"};
    const json_t *values = json_object_get(doubts, "values");
    uint64_t omitted = members_number(doubts, "total") - json_array_size(values);
    struct grid grid;
    grid_init(&grid, sizeof titles / sizeof *titles, titles);
    for (size_t i = 0; i < json_array_size(values); i++) {
        const json_t *doubt = json_array_get(values, i);
        struct buf key = field_of_doubt(doubt, "key");
        struct buf value = field_of_doubt(doubt, "value");
        if (!members_have(doubt, "value") && !members_have(doubt, "value_base64"))
            buf_append_format(&value, "(an outcome)");
        else if (value.length < members_number(doubt, "size"))
            buf_append_format(&value, "...");
        grid_add_bytes(&grid, buf_slice(&key));
        grid_add_bytes(&grid, slice_of_text(is_selected(session, doubt) ? "restore" : "discard"));
        grid_add_bytes(&grid, buf_slice(&value));
        buf_release(&key);
        buf_release(&value);
    }
    grid_print(&grid, &session->output);
    grid_release(&grid);
    if (omitted > 0)
        printf("and %" PRIu64 " more values\n", omitted);
    fflush(stdout);
}

enum err resume_doubts_show(struct session *session, json_t **doubts, struct errmsg *detail)
{
    enum err e = keyspace_doubts(&session->client, session->words[0], NULL, doubts, detail);
    if (members_number(*doubts, "total") == 0) {
        json_decref(*doubts);
        *doubts = NULL;
    } else if (!session->output.json) {
        print_doubts(session, *doubts);
    }
    // Resuming reports a wrong keyspace itself.
    return e == ERR_NOT_FOUND || e == ERR_INVALID ? ERR_OK : e;
}

static bool lists_key(const json_t *values, const char *name)
{
    bool is_listed = false;
    for (size_t i = 0; i < json_array_size(values) && !is_listed; i++) {
        struct buf key = field_of_doubt(json_array_get(values, i), "key");
        is_listed = slice_equal(buf_slice(&key), slice_of_text(name));
        buf_release(&key);
    }
    return is_listed;
}

enum err resume_doubts_check(const struct session *session, const json_t *doubts,
                             struct errmsg *detail)
{
    const json_t *values = json_object_get(doubts, "values");
    bool is_complete = json_array_size(values) == members_number(doubts, "total");
    bool selects = session->word_count > 1 || options_have(&session->options, OPTION_PREFIX);
    if (doubts == NULL && selects)
        return errmsg_set(detail, ERR_ILLEGAL,
                          "this node has no values in doubt; connect the outdated peer first, or "
                          "ask the damaged node");
    for (size_t i = 1; i < session->word_count && is_complete; i++)
        if (!lists_key(values, session->words[i]))
            return errmsg_set(detail, ERR_ILLEGAL,
                              "the keyspace was not resumed, because the key '%s' is not in doubt",
                              session->words[i]);
    if (doubts == NULL || selects || options_have(&session->options, OPTION_DISCARD_LOST))
        return ERR_OK;
    return errmsg_set(detail, ERR_ILLEGAL,
                      "the keyspace was not resumed, because an outdated peer has values that were "
                      "either lost or deleted; name the keys to restore or their --prefix, or give "
                      "them all up with --discard-lost");
}

// The caller releases the result.
static json_t *resolution_of(const struct session *session, const json_t *values)
{
    json_t *body = json_pack("{s[],s[]}", "restore", "discard");
    for (size_t i = 0; i < json_array_size(values); i++) {
        const json_t *doubt = json_array_get(values, i);
        json_array_append(
            json_object_get(body, is_selected(session, doubt) ? "restore" : "discard"),
            json_object_get(doubt, "id"));
    }
    return body;
}

enum err resume_doubts_resolve(struct session *session, struct errmsg *detail)
{
    const char *name = session->words[0];
    enum err e = ERR_OK;
    for (bool has_more = true; has_more && e == ERR_OK;) {
        json_t *doubts = NULL;
        e = keyspace_doubts(&session->client, name, NULL, &doubts, detail);
        json_t *body = resolution_of(session, json_object_get(doubts, "values"));
        has_more = members_number(doubts, "total") > 0;
        if (has_more)
            e = keyspace_doubts(&session->client, name, body, NULL, detail);
        json_decref(body);
        json_decref(doubts);
    }
    return e;
}
