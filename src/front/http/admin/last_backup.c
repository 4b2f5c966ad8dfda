#include "front/http/admin/last_backup.h"

#include "base/exposition.h"
#include "core/gossip/answers.h"

// A node-local setting, whose value is a Unix time in seconds.
static const char setting[] = "last-backup";

static void respond_recorded(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error != ERR_OK)
        exchange_fail_reply(exchange, reply);
    else
        exchange_empty(exchange, 204);
}

void handle_last_backup(struct exchange *exchange)
{
    struct buf value;
    buf_init(&value, sizeof(uint64_t));
    buf_append_u64_be(&value, host_utc_ms(exchange->front->host) / 1000);
    const struct request request = {
        .kind = REQUEST_KEEP, .key = slice_of_text(setting), .value = buf_slice(&value)};
    exchange_ask(exchange, &request, respond_recorded);
    buf_release(&value);
}

void last_backup_append_metric(struct buf *out, const struct gossip *gossip)
{
    struct slice value;
    uint64_t time_s = 0;
    if (answers_find_setting(gossip, slice_of_text(setting), &value)) {
        struct cursor in = cursor_of(value);
        time_s = cursor_u64_be(&in);
    }
    exposition_add(out, "brusio_last_backup_timestamp_seconds", EXPOSITION_GAUGE,
                   "Unix time of the last backup of all keyspaces through this node, or 0.",
                   (double)time_s);
}
