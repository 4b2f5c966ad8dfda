// The serializability checker on the textbook anomalies, and on their valid counterparts.

#include "sim/check/serial.h"
#include "testing.h"

#include <stdlib.h>
#include <string.h>

enum { LIST_LENGTH_MAX = 9 };

// Records a history from words that are separated by spaces. Keys are x, y and z, and elements are
// single digits.
//   (      a transaction begins; transactions are numbered from 0
//   2:     the following operations belong to transaction 2
//   x+1    append 1 to x
//   x=12   read x as [1 2]
//   ) ! ?  the current transaction commits, aborts, or ends with an unknown outcome
static struct serial_history *record(const char *script)
{
    struct serial_history *history = serial_new();
    uint32_t current = 0;
    serial_add_key(history, "x");
    serial_add_key(history, "y");
    serial_add_key(history, "z");
    for (uint64_t now_us = 0; *script != '\0'; now_us++) {
        size_t length = strcspn(script, " ");
        uint32_t list[LIST_LENGTH_MAX] = {0};
        for (size_t i = 2; i < length; i++)
            list[i - 2] = (uint32_t)(script[i] - '0');
        if (script[0] == '(')
            current = serial_begin(history, now_us);
        else if (length == 1)
            serial_end(history, current,
                       script[0] == ')'   ? SERIAL_COMMITTED
                       : script[0] == '!' ? SERIAL_ABORTED
                                          : SERIAL_UNKNOWN,
                       now_us);
        else if (script[1] == ':')
            current = (uint32_t)(script[0] - '0');
        else if (script[1] == '+')
            serial_append(history, current, (uint32_t)(script[0] - 'x'), list[0]);
        else
            serial_read(history, current, (uint32_t)(script[0] - 'x'), list, (uint32_t)length - 2);
        script += length + (script[length] == ' ');
    }
    return history;
}

static enum serial_anomaly anomaly_of(const char *script)
{
    struct serial_history *history = record(script);
    struct serial_verdict verdict;
    serial_check(history, NULL, &verdict);
    serial_free(history);
    assert_int_equal(verdict.summary[0] == '\0', verdict.anomaly == SERIAL_NO_ANOMALY);
    return verdict.anomaly;
}

static void assert_explanation(const char *script, const char *expected)
{
    struct serial_history *history = record(script);
    struct serial_verdict verdict;
    char *text = NULL;
    size_t length = 0;
    FILE *out = open_memstream(&text, &length);
    serial_check(history, out, &verdict);
    fclose(out);
    serial_free(history);
    assert_string_equal(text, expected);
    free(text);
}

TEST(test_serial__accepts_serial_histories)
{
    assert_int_equal(anomaly_of(""), SERIAL_NO_ANOMALY);
    assert_int_equal(anomaly_of("( x= x+1 x=1 x+2 y+3 ) ( x=12 y=3 y+4 ) ( y=34 z= )"),
                     SERIAL_NO_ANOMALY);
    assert_int_equal(anomaly_of("( x+1 x=1 x+2 ) ( x+3 )"), SERIAL_NO_ANOMALY);
}

TEST(test_serial__concurrent_transactions_may_take_effect_in_either_order)
{
    assert_int_equal(anomaly_of("( ( 0: x+1 ) 1: x+2 ) ( x=21 )"), SERIAL_NO_ANOMALY);
    assert_int_equal(anomaly_of("( x+1 ) ( x+2 ) ( x=21 )"), SERIAL_CYCLE);
}

TEST(test_serial__finds_elements_that_no_committed_append_explains)
{
    assert_int_equal(anomaly_of("( x=7 )"), SERIAL_GARBAGE_READ);
    assert_int_equal(anomaly_of("( y+1 ) ( x=1 )"), SERIAL_GARBAGE_READ);
    assert_int_equal(anomaly_of("( x+1 ) ( x=11 )"), SERIAL_DUPLICATE_APPEND);
    assert_int_equal(anomaly_of("( x+1 ! ( x=1 )"), SERIAL_ABORTED_READ);
}

TEST(test_serial__finds_transactions_that_are_visible_in_part)
{
    assert_int_equal(anomaly_of("( ( 0: x+1 x+2 ) 1: x=1 )"), SERIAL_INTERMEDIATE_READ);
    assert_int_equal(anomaly_of("( x+1 x+2 ) ( x=2 )"), SERIAL_TORN_APPENDS);
    assert_int_equal(anomaly_of("( ( 0: x+1 x+2 ) 1: x+3 ) ( x=132 )"), SERIAL_TORN_APPENDS);
    assert_int_equal(anomaly_of("( ( 0: x+1 y+2 ) 1: x=1 y= )"), SERIAL_CYCLE);
}

TEST(test_serial__finds_reads_that_contradict_their_own_transaction)
{
    assert_int_equal(anomaly_of("( x+1 x= )"), SERIAL_INTERNAL_READ);
    assert_int_equal(anomaly_of("( x=1 x+1 )"), SERIAL_INTERNAL_READ);
    assert_int_equal(anomaly_of("( ( 0: x+1 ) 1: x= x=1 )"), SERIAL_CYCLE);
}

TEST(test_serial__finds_replicas_that_diverge)
{
    assert_int_equal(anomaly_of("( ( 0: x+1 ) 1: x+2 ) ( x=12 ) ( x=21 )"),
                     SERIAL_INCOMPATIBLE_READS);
}

TEST(test_serial__finds_the_classic_cycles)
{
    // Dirty write, circular information flow, lost update, write skew and long fork.
    assert_int_equal(anomaly_of("( ( 0: x+1 y+2 ) 1: x+3 y+4 ) ( x=13 y=42 )"), SERIAL_CYCLE);
    assert_int_equal(anomaly_of("( ( 0: x+1 y=2 ) 1: y+2 x=1 )"), SERIAL_CYCLE);
    assert_int_equal(anomaly_of("( ( 0: x= x+1 ) 1: x= x+2 )"), SERIAL_CYCLE);
    assert_int_equal(anomaly_of("( ( 0: x= y+1 ) 1: y= x+2 )"), SERIAL_CYCLE);
    assert_int_equal(anomaly_of("( ( ( ( 0: x+1 ) 1: y+2 ) 2: x=1 y= ) 3: x= y=2 )"), SERIAL_CYCLE);
}

TEST(test_serial__finds_stale_reads_and_lost_writes)
{
    assert_int_equal(anomaly_of("( x+1 ) ( x= )"), SERIAL_CYCLE);
    assert_int_equal(anomaly_of("( x+1 ) ( x+2 ) ( x=2 )"), SERIAL_CYCLE);
    assert_int_equal(anomaly_of("( x+1 ( x=1 ) ( x= )"), SERIAL_CYCLE);
}

TEST(test_serial__an_unknown_outcome_takes_effect_at_any_later_time_or_never)
{
    assert_int_equal(anomaly_of("( x+1 y+2 ? ( x= y= )"), SERIAL_NO_ANOMALY);
    assert_int_equal(anomaly_of("( x+1 y+2 ? ( x= ) ( y=2 ) ( x=1 )"), SERIAL_NO_ANOMALY);
    assert_int_equal(anomaly_of("( x=7 ? ( x=8 !"), SERIAL_NO_ANOMALY);
    assert_int_equal(anomaly_of("( x+1 y+2 ? ( y=2 ) ( x= )"), SERIAL_CYCLE);
    assert_int_equal(anomaly_of("( x=1 ) ( x+1 ?"), SERIAL_CYCLE);
}

// T0 watches x and writes y. Another client overwrites x and then reads the old y.
TEST(test_serial__explains_a_cycle)
{
    assert_explanation("( ( x+1 ) ( z+3 ) ( y= ) 0: x= y+2 )",
                       "dependency cycle: T0 -rw-> T1 -rt-> T3 -rw-> T0\n"
                       "  T0 began at 0 us and was acknowledged at 13 us:\n"
                       "    read x = []\n"
                       "    append 2 to y\n"
                       "  T1 began at 1 us and was acknowledged at 3 us:\n"
                       "    append 1 to x\n"
                       "  T3 began at 7 us and was acknowledged at 9 us:\n"
                       "    read y = []\n"
                       "  T0 must precede T1, because T0 did not see the append of T1 to x.\n"
                       "  T1 must precede T3, because T1 was acknowledged before T3 began.\n"
                       "  T3 must precede T0, because T3 did not see the append of T0 to y.\n");
}

TEST(test_serial__explains_a_bad_read)
{
    assert_explanation(
        "( x+1 ! ( x=1 )",
        "aborted read: T1 read x, where element 1 comes from the aborted transaction T0\n"
        "  T1 began at 3 us and was acknowledged at 5 us:\n"
        "    read x = [1]\n"
        "  T0 began at 0 us and was aborted at 2 us:\n"
        "    append 1 to x\n");
}

// Comparing all pairs of these transactions would need ten billion edges.
TEST(test_serial__checks_a_large_history_and_reports_a_short_cycle)
{
    enum { READERS = 50000, WRITERS = 50000 };
    struct serial_history *history = serial_new();
    struct serial_verdict verdict;
    uint32_t key = serial_add_key(history, "x");
    for (uint32_t i = 0; i <= READERS + WRITERS; i++) {
        if (i == READERS + WRITERS) {
            serial_check(history, NULL, &verdict);
            assert_int_equal(verdict.anomaly, SERIAL_NO_ANOMALY);
        }
        uint32_t transaction = serial_begin(history, i);
        if (i >= READERS && i < READERS + WRITERS)
            serial_append(history, transaction, key, i);
        else
            serial_read(history, transaction, key, NULL, 0);
        serial_end(history, transaction, SERIAL_COMMITTED, i);
    }
    serial_check(history, NULL, &verdict);
    serial_free(history);
    assert_int_equal(verdict.anomaly, SERIAL_CYCLE);
    assert_non_null(strstr(verdict.summary, "T100000"));
    assert_in_range(strlen(verdict.summary), 1, 60);
}
