#include "front/http/keys/local_replica.h"

#include "base/number.h"
#include "core/gossip/state.h"
#include "core/space/space_damage.h"
#include "front/http/server/json_text.h"

struct space *local_replica_find(const struct exchange *exchange, uint64_t id)
{
    const struct gossip *gossip = host_gossip(exchange->front->host);
    struct replica *replica = gossip != NULL ? replica_find(gossip, id) : NULL;
    if (replica == NULL)
        return NULL;
    replica->space.utc_ms = clocks_now_ms(&gossip->clocks, front_now_us(exchange->front));
    return &replica->space;
}

struct space *local_replica_require(struct exchange *exchange, uint64_t id)
{
    struct space *space = local_replica_find(exchange, id);
    if (!access_is_valid(&exchange->access, host_map(exchange->front->host)))
        exchange_fail_reply(exchange, &(struct reply){.error = ERR_FORBIDDEN});
    else if (space == NULL)
        exchange_fail(exchange, 404, "not_found", "this node no longer stores keyspace \"%s\"",
                      exchange->keyspace_path);
    return exchange_is_answered(exchange) ? NULL : space;
}

bool local_replica_lacks_keys(struct space *space, struct slice prefix)
{
    return !space->setting.is_signed && space_damage_affects_prefix(space, prefix);
}

bool local_replica_require_intact(struct exchange *exchange, struct space *space,
                                  struct slice prefix)
{
    if (!local_replica_lacks_keys(space, prefix))
        return true;
    exchange->asked_keyspace =
        replica_find(host_gossip(exchange->front->host), space->id)->keyspace;
    exchange_fail_reply(exchange, &(struct reply){.error = ERR_UNAVAILABLE});
    return false;
}

bool local_replica_take_wait(struct exchange *exchange, uint64_t *deadline_us)
{
    struct slice text = exchange_argument(exchange, "wait");
    char digits[8] = "";
    uint64_t seconds = 0;
    if (text.length > 0 && text.length < sizeof digits)
        memcpy(digits, text.bytes, text.length);
    if (text.bytes != NULL && !number_parse(digits, 0, FRONT_WAIT_S_MAX, &seconds)) {
        exchange_fail(exchange, 400, "invalid",
                      "the parameter wait must be a number of seconds from 0 to %u",
                      FRONT_WAIT_S_MAX);
        return false;
    }
    exchange->patience = PATIENCE_WAIT;
    *deadline_us = front_now_us(exchange->front) + seconds * 1000 * 1000;
    return true;
}

void local_replica_append_write(struct buf *out, struct write_id write,
                                const struct write_status *status, bool with_value)
{
    static const char *const outcomes[OUTCOME_COUNT] = {
        [OUTCOME_TENTATIVE] = "\"tentative\"",
        [OUTCOME_FINAL] = "\"final\"",
        [OUTCOME_FORGOTTEN] = "\"forgotten\"",
        [OUTCOME_CONFLICT] = "\"rejected\",\"reason\":\"conflict\"",
        [OUTCOME_DEPENDENT] = "\"rejected\",\"reason\":\"dependent\"",
        [OUTCOME_DISCARDED] = "\"rejected\",\"reason\":\"discarded\""};
    char version[STAMP_TEXT_BYTES];
    stamp_format(write.version, version);
    json_append_bytes(out, "key", write.key);
    buf_append_format(out, ",\"version\":\"%s\",\"outcome\":%s", version,
                      outcomes[status->result.outcome]);
    if (status->result.is_delete)
        json_append_raw(out, ",\"delete\":true");
    if (status->result.is_condition)
        json_append_raw(out, ",\"condition\":true");
    else if (outcome_is_rejection(status->result.outcome) && !status->has_value)
        json_append_raw(out, ",\"dismissed\":true");
    if (with_value && status->has_value && !status->result.is_delete) {
        json_append_raw(out, ",");
        json_append_bytes(out, "value", status->value);
    }
}
