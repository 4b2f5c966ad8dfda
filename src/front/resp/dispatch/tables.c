#include "front/resp/dispatch/tables.h"

#include "front/resp/admin/client_filter.h"
#include "front/resp/admin/node_survey.h"
#include "front/resp/admin/wait_commands.h"
#include "front/resp/keys/scan_positions.h"

extern const struct command acl_commands[];
extern const struct command clustering_commands[];
extern const struct command command_info_commands[];
extern const struct command config_commands[];
extern const struct command connection_commands[];
extern const struct command flush_commands[];
extern const struct command info_commands[];
extern const struct command monitor_commands[];
extern const struct command node_commands[];
extern const struct command pubsub_commands[];
extern const struct command random_key_commands[];
extern const struct command save_commands[];
extern const struct command script_gateway_commands[];
extern const struct command sentinel_commands[];
extern const struct command slowlog_commands[];
extern const struct command sync_commands[];
extern const struct command transaction_commands[];
extern const struct command wait_commands[];
extern const struct command walk_commands[];
extern const struct command watch_commands[];

const struct command_family front_families[] = {
    {"cluster", clustering_commands},
    {"server", command_info_commands},
    {"server", config_commands},
    {"connection", connection_commands},
    {"server", flush_commands},
    {"server", info_commands},
    {"server", monitor_commands},
    {"server", acl_commands},
    {"server", node_commands},
    {"pubsub", pubsub_commands},
    {"generic", random_key_commands},
    {"server", save_commands},
    {"scripting", script_gateway_commands},
    {"sentinel", sentinel_commands},
    {"server", slowlog_commands},
    {"server", sync_commands},
    {"transactions", transaction_commands},
    {"server", wait_commands},
    {"generic", walk_commands},
    {"transactions", watch_commands},
    {NULL, NULL},
};

static void add_scan_position(struct resp *resp, struct slice name, struct buf *answer)
{
    (void)answer;
    scan_positions_add(resp->scan_positions, name);
}

query_handler *const query_handlers[QUERY_KINDS] = {
    [QUERY_CLIENT_LIST] = client_filter_apply, [QUERY_CLIENT_CONTROL] = client_filter_apply,
    [QUERY_SCAN_POSITION] = add_scan_position, [QUERY_SYNC] = wait_answer_sync,
    [QUERY_SURVEY] = node_survey_answer,
};
