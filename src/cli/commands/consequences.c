#include "cli/commands/consequences.h"

#include "base/percent.h"

#include <inttypes.h>

// Releases `path`.
static void print_consequences(struct session *session, struct buf *path)
{
    struct errmsg detail = {0};
    json_t *plan = NULL;
    buf_append_u8(path, 0);
    if (!session->output.json &&
        client_ask_json(&session->client, METHOD_GET, (const char *)path->bytes, NULL, &plan,
                        &detail) == ERR_OK) {
        const json_t *list = json_object_get(plan, "consequences");
        for (size_t i = 0; i < json_array_size(list); i++)
            if (json_is_string(json_array_get(list, i)))
                puts(json_string_value(json_array_get(list, i)));
        fflush(stdout);
        json_decref(plan);
    }
    buf_release(path);
}

void consequences_print_for_node(struct session *session, const char *change, uint64_t id)
{
    struct buf path;
    buf_init(&path, SIZE_MAX);
    buf_append_format(&path, "/v1/cluster/plan?%s=%" PRIu64, change, id);
    print_consequences(session, &path);
}

void consequences_print_for_sharding(struct session *session, const char *keyspace)
{
    uint64_t factor = session->options.number[OPTION_REPLICATION_FACTOR];
    struct buf path;
    buf_init(&path, SIZE_MAX);
    buf_append_format(&path, "/v1/cluster/plan?strategy=consistent&keyspace=");
    percent_append(&path, slice_of_text(keyspace));
    if (factor > 0)
        buf_append_format(&path, "&replication_factor=%" PRIu64, factor);
    print_consequences(session, &path);
}
