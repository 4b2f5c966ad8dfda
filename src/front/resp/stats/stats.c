#include "front/resp/stats/stats.h"

#include "base/check.h"
#include "front/resp/connection/client.h"
#include "front/resp/stats/slowlog.h"
#include "redis_format/resp.h"

#include <ctype.h>
#include <stdlib.h>

static bool is_lookup(const struct command *command)
{
    return strcmp(command->name, "get") == 0 || strcmp(command->name, "mget") == 0;
}

struct command_stats *stats_of(struct stats *stats, const struct command *command)
{
    CHECK(command != NULL);
    size_t first = (uintptr_t)command / sizeof *command;
    struct command_stats *slot = &stats->commands[first % STATS_SLOTS];
    for (size_t i = 1; slot->command != command && slot->command != NULL; i++) {
        CHECK(i < STATS_SLOTS);
        slot = &stats->commands[(first + i) % STATS_SLOTS];
    }
    if (slot->command == NULL)
        *slot = (struct command_stats){.command = command, .is_lookup = is_lookup(command)};
    return slot;
}

void stats_release(struct stats *stats)
{
    for (size_t i = 0; i < STATS_SLOTS; i++)
        free(stats->commands[i].latencies);
}

static void add_duration(struct command_stats *command, uint64_t duration_us)
{
    if (command->latencies == NULL)
        command->latencies = memory_zeroed(1, sizeof *command->latencies);
    latencies_add(command->latencies, duration_us);
    command->total_us += duration_us;
}

uint64_t stats_lap(struct client *client)
{
    uint64_t now_us = resp_now_us(client->resp);
    uint64_t duration_us = now_us - client->meter->start_us;
    client->resp->stats->clock_us = client->meter->start_us = now_us;
    return duration_us;
}

// Publishing counts as a write. So does a script, unless its command is read-only.
static enum operation_class class_of(unsigned flags)
{
    return (flags & (WRITES | SCRIPTED | PUBLISHES)) != 0 ? CLASS_WRITE
           : (flags & READS) != 0                         ? CLASS_READ
                                                          : CLASS_OTHER;
}

void stats_reject(struct client *client, const struct command *command)
{
    stats_of(client->resp->stats, command)->rejected++;
    host_count_operation(client->resp->host, class_of(command_run_flags(command)), true, 0);
}

void stats_reject_unresolved(struct client *client)
{
    host_count_operation(client->resp->host, CLASS_OTHER, true, 0);
}

void stats_begin(struct client *client, const struct command *command)
{
    struct stats *stats = client->resp->stats;
    client->meter->current = stats_of(stats, command);
    if (!client->is_unrecorded)
        client->meter->current->calls++;
    client->meter->flags = command_run_flags(command);
    client->meter->has_failed = false;
    client->meter->has_script |= (command->flags & SCRIPTED) != 0;
    client->meter->start_us = stats->clock_us;
}

static void count_elements(struct stats *stats, struct slice reply)
{
    for (size_t at = 0; at + 2 < reply.length;) {
        const uint8_t *line = reply.bytes + at;
        size_t length = 0;
        bool is_string = line[0] == '$' && line[1] != '-';
        stats->hits += is_string;
        stats->misses += !is_string && line[0] != '*';
        for (at++; at < reply.length && reply.bytes[at] != '\r'; at++)
            length = length * 10 + (reply.bytes[at] & 0xf);
        at += 2 + (is_string ? length + 2 : 0);
    }
}

// Counts each string in a reply as a hit, and each null as a miss. Only an array needs parsing.
static void count_lookups(struct stats *stats, struct slice reply)
{
    if (reply.bytes[0] == '*')
        count_elements(stats, reply);
    else if (reply.bytes[0] == '$' && reply.bytes[1] != '-')
        stats->hits++;
    else
        stats->misses++;
}

static bool is_error(struct slice reply)
{
    return reply.length > 0 && reply.bytes[0] == '-';
}

static void count_error(struct error_stats *errors, struct slice text)
{
    char code[STATS_ERROR_CODE_BYTES_MAX + 1] = "";
    unsigned kind = 0;
    for (size_t i = 0; i < text.length && i + 1 < sizeof code && text.bytes[i] != ' '; i++)
        code[i] = (char)(isalnum(text.bytes[i]) ? text.bytes[i] : '_');
    while (kind < errors->kind_count && strcmp(errors->kinds[kind].code, code) != 0)
        kind++;
    errors->total++;
    if (kind == STATS_ERROR_KINDS_MAX)
        return;
    if (kind == errors->kind_count)
        memcpy(errors->kinds[errors->kind_count++].code, code, sizeof code);
    errors->kinds[kind].count++;
}

static void count_errors(struct error_stats *errors, struct slice replies)
{
    struct resp_item item;
    while (resp_read_item(&replies, &item) == RESP_COMPLETE)
        if (item.type == RESP_ERROR)
            count_error(errors, item.text);
}

void stats_count_reply(struct client *client, struct slice reply)
{
    struct stats *stats = client->resp->stats;
    struct command_meter *meter = client->meter;
    struct command_stats *command = meter->current;
    if (client->out.has_error || meter->has_script)
        count_errors(&stats->errors, reply);
    client->out.has_error = false;
    if (command == NULL || client->is_unrecorded)
        return;
    meter->has_failed |= is_error(reply);
    if (is_error(reply))
        command->failed++;
    // Skip the +QUEUED reply inside MULTI.
    else if (command->is_lookup && reply.length > 0 && reply.bytes[0] != '+')
        count_lookups(stats, reply);
}

bool stats_is_slow(const struct client *client, enum operation_class operation_class,
                   uint64_t duration_us)
{
    return slowlog_is_slow(client->resp->slowlog, duration_us) &&
           (!client->is_unrecorded || operation_class == CLASS_WRITE);
}

void stats_end(struct client *client)
{
    struct command_stats *stats = client->meter->current;
    if (stats == NULL)
        return;
    uint64_t duration_us = stats_lap(client);
    client->meter->current = NULL;
    // Keep commands such as AUTH and HELLO, which are allowed before authentication, out of the
    // slow log, because their arguments may contain a token.
    if (stats_is_slow(client, class_of(client->meter->flags), duration_us) &&
        (stats->command->flags & NO_AUTH) == 0)
        slowlog_add(client, client->reader.arguments, duration_us);
    if (client->is_unrecorded)
        return;
    add_duration(stats, duration_us);
    if (!client_queues(client)) // a transaction counts once, with its EXEC
        host_count_operation(client->resp->host, class_of(client->meter->flags),
                             client->meter->has_failed, duration_us);
}

struct batched_call stats_add_to_batch(struct client *client)
{
    struct command_meter *meter = client->meter;
    CHECK(meter->current != NULL);
    struct batched_call call = {(uint16_t)(meter->current - client->resp->stats->commands),
                                (uint8_t)class_of(meter->flags)};
    meter->unshared_us = meter->batch_us = 0;
    meter->current = NULL;
    return call;
}

uint64_t stats_on_batch_reply(struct client *client, bool was_blocked)
{
    uint64_t duration_us = stats_lap(client);
    if (was_blocked)
        return 0;
    client->meter->unshared_us += duration_us;
    client->meter->batch_us += duration_us;
    return duration_us;
}

uint64_t stats_end_in_batch(struct client *client, struct batched_call call,
                            const struct result *result, size_t unanswered)
{
    struct command_meter *meter = client->meter;
    struct stats *stats = client->resp->stats;
    struct command_stats *command = &stats->commands[call.command];
    uint64_t duration_us = meter->unshared_us / unanswered;
    meter->unshared_us -= duration_us;
    if (client->is_unrecorded)
        return duration_us;
    add_duration(command, duration_us);
    bool has_failed = result->kind == RESULT_FAILED || is_error(result->body);
    command->failed += has_failed;
    host_count_operation(client->resp->host, call.operation_class, has_failed, meter->batch_us);
    return duration_us;
}

uint64_t stats_expired_keys(const struct resp *resp)
{
    const struct strong *strong = host_strong(resp->host);
    return strong == NULL ? 0 : strong_expired_keys(strong) - resp->stats->expired_before;
}

uint64_t stats_evicted_keys(const struct resp *resp)
{
    const struct strong *strong = host_strong(resp->host);
    return strong == NULL ? 0 : strong_evicted_keys(strong) - resp->stats->evicted_before;
}

void stats_reset(struct resp *resp)
{
    struct stats *stats = resp->stats;
    stats_release(stats);
    stats->errors = (struct error_stats){0};
    // Reset the counters, but leave each entry assigned to its command, because running commands
    // hold pointers to these entries.
    for (struct command_stats *slot = stats->commands; slot < stats->commands + STATS_SLOTS; slot++)
        *slot = (struct command_stats){.command = slot->command, .is_lookup = slot->is_lookup};
    stats->hits = stats->misses = 0;
    stats->expired_before += stats_expired_keys(resp);
    stats->evicted_before += stats_evicted_keys(resp);
}
