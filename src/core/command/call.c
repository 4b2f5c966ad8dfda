#include "core/command/call.h"

#include "base/integer.h"
#include "base/text.h"
#include "core/command/command.h"
#include "core/command/program.h"
#include "model/decimal.h"

#include <inttypes.h>

bool argument_is(struct slice text, const char *word)
{
    size_t i = 0;
    while (i < text.length && word[i] != '\0' && text_lower(text.bytes[i]) == (uint8_t)word[i])
        i++;
    return i == text.length && word[i] == '\0';
}

bool call_integer(struct call *call, size_t i, int64_t *out)
{
    return integer_read(call_argument(call, i), out) || call_fail(call, ERR_NOT_INTEGER);
}

bool call_integer_in(struct call *call, size_t i, int64_t least, int64_t most, const char *message,
                     int64_t *out)
{
    bool is_integer = integer_read(call_argument(call, i), out);
    if (is_integer && *out >= least && *out <= most)
        return true;
    if (message != NULL)
        return call_error(call, message);
    if (!is_integer)
        return call_fail(call, ERR_NOT_INTEGER);
    writer_error(call->out,
                 "ERR value is out of range, value must between %" PRId64 " and %" PRId64, least,
                 most);
    return false;
}

bool call_positive(struct call *call, size_t i, int64_t *out)
{
    return call_integer_in(call, i, 0, INT64_MAX, "value is out of range, must be positive", out);
}

// Converts seconds, in the form that decimal_add produces, to milliseconds and rounds up. Returns
// the error message, or NULL.
static const char *to_milliseconds(struct slice seconds, uint64_t limit, uint64_t *out)
{
    enum { SCALE = 3 };
    const uint8_t *point = memchr(seconds.bytes, '.', seconds.length);
    size_t whole = point != NULL ? (size_t)(point - seconds.bytes) : seconds.length;
    if (seconds.bytes[0] == '-')
        return "timeout is negative";
    *out = 0;
    for (size_t i = 0; i <= whole + SCALE; i++) {
        if (i == whole)
            continue;
        if (*out > limit / 10)
            return "timeout is out of range";
        *out = *out * 10 + (i < seconds.length ? seconds.bytes[i] - (unsigned)'0' : 0);
    }
    *out += seconds.length > whole + 1 + SCALE;
    return *out > limit ? "timeout is out of range" : NULL;
}

// Returns whether a valid decimal number is above zero, however small it is.
static bool is_positive(struct slice number)
{
    size_t i = 0;
    while (i < number.length && strchr("+0.", number.bytes[i]) != NULL)
        i++;
    return i < number.length && number.bytes[i] >= '1' && number.bytes[i] <= '9';
}

bool call_timeout(struct call *call, size_t i, uint64_t *timeout_ms)
{
    struct buf seconds;
    const char *problem = "timeout is not a float or out of range";
    buf_init(&seconds, 2 * DECIMAL_WHOLE_MAX);
    if (decimal_add(call_argument(call, i), slice_of_text("0"), &seconds))
        problem =
            to_milliseconds(buf_slice(&seconds), INT64_MAX - call->txn->setting.now_ms, timeout_ms);
    buf_release(&seconds);
    // The sum has only 17 fractional digits, and a timeout of 0 would never end.
    if (problem == NULL && *timeout_ms == 0 && is_positive(call_argument(call, i)))
        *timeout_ms = 1;
    return problem == NULL || call_error(call, problem);
}

bool call_open(struct call *call, size_t i, enum value_type type, struct key *key)
{
    if (key_open(call->txn, call_argument(call, i), key) && key->type != type)
        return call_fail(call, ERR_TYPE);
    return call->txn->error == ERR_OK;
}

void call_prefetch_keys(struct call *call, size_t i, size_t step)
{
    const struct txn_setting *setting = &call->txn->setting;
    struct slice keys[TXN_EXPECTED_MAX];
    size_t count = 0;
    // A script's cleanup deletes mostly absent keys, for which the extra lookups are pure cost.
    if (call->origin == ORIGIN_SCRIPT || (i - 1) / step % TXN_EXPECTED_MAX != 0 ||
        setting->ops->expect == NULL)
        return;
    for (size_t end = i + step * TXN_EXPECTED_MAX; i < end && i < call_count(call); i += step)
        if (key_is_valid(call_argument(call, i)))
            keys[count++] = call_argument(call, i);
    if (count > 1 && call->txn->error == ERR_OK)
        txn_expect_keys(call->txn, keys, count);
}

bool call_open_parts(struct call *call, size_t i, struct key *key)
{
    if (key_open_lazily(call->txn, call_argument(call, i), key) && key->type != VALUE_STRING)
        return call_fail(call, ERR_TYPE);
    return call->txn->error == ERR_OK;
}

bool call_passes_over(struct call *call, size_t i, enum value_type type)
{
    struct key key;
    return call->has_blocked && key_stat(call->txn, call_argument(call, i), &key) &&
           key.type != type;
}

void call_ok(struct call *call)
{
    buf_append_slice(&call->out->bytes, slice_of_text("+OK\r\n"));
}

bool call_error(struct call *call, const char *message)
{
    writer_error(call->out, "ERR %s", message);
    return false;
}

bool call_syntax_error(struct call *call)
{
    return call_error(call, "syntax error");
}

bool call_arity_error(struct call *call)
{
    writer_error(call->out, "ERR wrong number of arguments for '%s' command", call->command->name);
    return false;
}

bool call_fail(struct call *call, enum err error)
{
    if (error == ERR_FULL && call->txn->setting.is_over_limit)
        writer_over_limit(call->out);
    else
        writer_failure(call->out, call->caller, error);
    return false;
}

void writer_over_limit(struct writer *out)
{
    writer_error(out, "OOM command not allowed when used memory > 'maxmemory'.");
}

void writer_too_large(struct writer *out, uint64_t account_bytes)
{
    writer_error(out,
                 "ERR the command exceeds a size limit and was not executed: a key may have "
                 "%u KiB and an element %u MiB; a transaction may write %zu MiB or %zu records, "
                 "one command may load %zu MiB, and the reply to a write may have %u MiB",
                 LONG_KEY_BYTES_MAX >> 10, VALUE_BYTES_MAX >> 20,
                 memory_share_of(account_bytes, SHARE_WRITE) >> 20,
                 memory_share_of(account_bytes, SHARE_RECORDS),
                 memory_share_of(account_bytes, SHARE_READ) >> 20, TXN_WRITE_REPLY_BYTES_MAX >> 20);
}

void writer_failure(struct writer *out, const struct caller *caller, enum err error)
{
    switch (error) {
    case ERR_UNAVAILABLE:
        writer_error(out, "CLUSTERDOWN too few replicas of this key are up");
        break;
    case ERR_CUT_OFF:
        writer_error(
            out, "CLUSTERDOWN this node cannot reach a majority of the cluster: try another node");
        break;
    case ERR_HALTED:
        writer_error(out, "CLUSTERDOWN %s: see `brusio nodes`", err_sentence(error));
        break;
    case ERR_BUSY:
    case ERR_RETRY:
    case ERR_TIMEOUT:
        writer_error(out, "TRYAGAIN the command was not executed: %s", err_sentence(error));
        break;
    case ERR_ILLEGAL:
        writer_error(out, "CROSSSLOT Keys in request don't hash to the same slot");
        break;
    case ERR_TOO_LARGE:
        writer_too_large(out, MEMORY_ACCOUNT_BYTES_MAX);
        break;
    case ERR_FORBIDDEN:
        writer_error(out,
                     "NOPERM User %.*s has no permissions to access one of the keys used as "
                     "arguments",
                     (int)caller->name.length, (const char *)caller->name.bytes);
        break;
    case ERR_TYPE:
        writer_error(out, "WRONGTYPE Operation against a key holding the wrong kind of value");
        break;
    case ERR_FULL:
        writer_error(out, "OOM command not allowed: a replica is out of space; see `brusio nodes`");
        break;
    case ERR_UNKNOWN:
        // Use the plain ERR prefix. Clients retry automatically after TRYAGAIN and similar
        // prefixes, which could run the command twice.
        writer_error(out, "ERR outcome unknown: the command may have taken effect, or may still "
                          "take effect later; repeat it only if running it twice is harmless");
        break;
    default:
        writer_error(out, "ERR %s", err_sentence(error));
    }
}

void call_block(struct call *call, size_t first, size_t count, uint64_t timeout_ms)
{
    struct txn *txn = call->txn;
    struct key key;
    if (call->origin != ORIGIN_CLIENT)
        return;
    call->effects->is_blocked = true;
    call->effects->timeout_ms = timeout_ms;
    // Do not wait if the request has already written something, even if it only deleted an expired
    // key. It replies immediately, and the node that holds the client's connection sends the
    // command again.
    if (!txn->setting.may_wait || txn->has_written || !list_empty(&txn->written))
        return;
    txn->wait_group = 0;
    for (size_t i = first; i < first + count; i++) {
        (void)key_stat(txn, call_argument(call, i), &key);
        key_wait(txn, &key);
    }
    if (txn->waits.overflown)
        txn_fail(txn, ERR_TOO_LARGE);
}

void call_block_as(struct call *call, struct arguments replacement, uint64_t timeout_ms)
{
    if (call->origin != ORIGIN_CLIENT)
        return;
    call->effects->is_blocked = true;
    call->effects->timeout_ms = timeout_ms;
    program_append_command(&call->effects->retry, replacement);
    if (call->effects->retry.overflown)
        txn_fail(call->txn, ERR_TOO_LARGE);
}

void call_publish(struct call *call, bool is_sharded, struct slice channel, struct slice text)
{
    struct buf *messages = is_sharded ? &call->effects->shard_messages : &call->effects->messages;
    buf_append_counted(messages, channel);
    buf_append_counted(messages, text);
    if (messages->overflown)
        txn_fail(call->txn, ERR_TOO_LARGE);
}

bool call_attachment(struct call *call, struct slice name, struct slice *value)
{
    for (struct cursor in = cursor_of(call->attachments); cursor_left(&in) > 0;) {
        bool is_found = slice_equal(cursor_counted(&in), name);
        *value = cursor_counted(&in);
        if (is_found)
            return true;
    }
    if (call->txn->error == ERR_OK)
        call->effects->missing = name;
    txn_fail(call->txn, ERR_NOT_FOUND);
    return false;
}
