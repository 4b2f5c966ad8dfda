// Describes a serializability anomaly: in one line for the verdict's summary, and in full for the
// optional explanation file.

#include "sim/check/serial_parts.h"

#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

// Appends to the verdict's one-line summary, and truncates what does not fit.
__attribute__((format(printf, 2, 3))) static void summarize(struct serial_verdict *verdict,
                                                            const char *format, ...)
{
    size_t length = strlen(verdict->summary);
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(verdict->summary + length, sizeof verdict->summary - length, format, arguments);
    va_end(arguments);
}

static void print_explained_operation(const struct serial_history *history,
                                      const struct serial_operation *operation, FILE *out)
{
    const char *key = history->keys[operation->key].name;
    if (operation->element != SERIAL_NONE) {
        fprintf(out, "    append %" PRIu32 " to %s\n", operation->element, key);
        return;
    }
    fprintf(out, "    read %s = [", key);
    for (uint32_t i = 0; i < operation->length; i++)
        fprintf(out, "%s%" PRIu32, i > 0 ? " " : "", operation->list[i]);
    fprintf(out, "]\n");
}

static void print_transaction(const struct serial_history *history, uint32_t number, FILE *out)
{
    const struct serial_transaction *transaction = &history->transactions[number];
    fprintf(out, "  T%" PRIu32 " began at %" PRIu64 " us", number, transaction->begin_us);
    if (transaction->outcome == SERIAL_UNKNOWN)
        fprintf(out, ", and its outcome is unknown:\n");
    else
        fprintf(out, " and %s at %" PRIu64 " us:\n",
                transaction->outcome == SERIAL_COMMITTED ? "was acknowledged" : "was aborted",
                transaction->end_us);
    for (uint32_t i = transaction->first_operation; i != SERIAL_NONE;
         i = history->operations[i].next)
        print_explained_operation(history, &history->operations[i], out);
}

void serial_report_read(const struct serial_analysis *analysis, enum serial_anomaly anomaly,
                        const struct serial_operation *read, uint32_t element, uint32_t other)
{
    static const struct {
        const char *name;
        const char *problem; // printed between the element and the other transaction, if any
    } texts[] = {
        [SERIAL_GARBAGE_READ] = {"garbage read", "was never appended to that key"},
        [SERIAL_DUPLICATE_APPEND] = {"duplicate append", "appears twice but was appended once, by"},
        [SERIAL_ABORTED_READ] = {"aborted read", "comes from the aborted transaction"},
        [SERIAL_INTERMEDIATE_READ] = {"intermediate read", "is last but is not the last append of"},
        [SERIAL_TORN_APPENDS] = {"torn appends", "is out of sequence with the other appends of"},
        [SERIAL_INTERNAL_READ] = {"internal inconsistency",
                                  "is its own append, but the result contradicts program order"},
        [SERIAL_INCOMPATIBLE_READS] = {"incompatible reads",
                                       "is not at the same position in the list read by"}};
    const struct serial_history *history = analysis->history;
    struct serial_verdict *verdict = analysis->verdict;
    verdict->anomaly = anomaly;
    summarize(verdict, "%s: T%" PRIu32 " read %s, where element %" PRIu32 " %s",
              texts[anomaly].name, read->transaction, history->keys[read->key].name, element,
              texts[anomaly].problem);
    if (other != SERIAL_NONE)
        summarize(verdict, " T%" PRIu32, other);
    if (analysis->explanation == NULL)
        return;
    fprintf(analysis->explanation, "%s\n", verdict->summary);
    print_transaction(history, read->transaction, analysis->explanation);
    if (other != SERIAL_NONE && other != read->transaction)
        print_transaction(history, other, analysis->explanation);
}

static void print_dependency(const struct serial_history *history,
                             const struct serial_dependency *dependency, FILE *out)
{
    uint32_t from = dependency->from;
    uint32_t to = dependency->to;
    const char *key = dependency->kind == SERIAL_RT ? "" : history->keys[dependency->key].name;
    fprintf(out, "  T%" PRIu32 " must precede T%" PRIu32 ", because ", from, to);
    switch (dependency->kind) {
    case SERIAL_WW:
        fprintf(out, "T%" PRIu32 " appended to %s after T%" PRIu32 " did.\n", to, key, from);
        break;
    case SERIAL_WR:
        fprintf(out, "T%" PRIu32 " saw the append of T%" PRIu32 " to %s.\n", to, from, key);
        break;
    case SERIAL_RW:
        fprintf(out, "T%" PRIu32 " did not see the append of T%" PRIu32 " to %s.\n", from, to, key);
        break;
    case SERIAL_RT:
        fprintf(out, "T%" PRIu32 " was acknowledged before T%" PRIu32 " began.\n", from, to);
        break;
    }
}

void serial_report_cycle(const struct serial_analysis *analysis,
                         const struct serial_dependency *cycle, uint32_t length)
{
    static const char *const names[] = {
        [SERIAL_WW] = "ww", [SERIAL_WR] = "wr", [SERIAL_RW] = "rw", [SERIAL_RT] = "rt"};
    struct serial_verdict *verdict = analysis->verdict;
    verdict->anomaly = SERIAL_CYCLE;
    summarize(verdict, "dependency cycle: T%" PRIu32, cycle[0].from);
    for (uint32_t i = 0; i < length; i++)
        summarize(verdict, " -%s-> T%" PRIu32, names[cycle[i].kind], cycle[i].to);
    if (analysis->explanation == NULL)
        return;
    fprintf(analysis->explanation, "%s\n", verdict->summary);
    for (uint32_t i = 0; i < length; i++)
        print_transaction(analysis->history, cycle[i].from, analysis->explanation);
    for (uint32_t i = 0; i < length; i++)
        print_dependency(analysis->history, &cycle[i], analysis->explanation);
}
