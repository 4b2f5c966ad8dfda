// Dates as people and spreadsheets write them.

#include "app/annotations/files/loose_date.h"
#include "testing.h"

#include <stdio.h>
#include <string.h>

// Month names in several languages, with their numbers.
TEST(test_loose_date__knows_months_by_name)
{
    static const char *const names[12] = {"January Januar janvier enero",
                                          "Feb Februar f\xc3\xa9vrier febrero",
                                          "March M\xc3\xa4rz mars marzo maart",
                                          "April avril abril",
                                          "May Mai mei maggio mayo",
                                          "June Juni juin giugno junio",
                                          "July Juli juillet luglio",
                                          "Aug August ao\xc3\xbbt agosto",
                                          "Sept September settembre",
                                          "October Oktober ottobre outubro",
                                          "November novembre",
                                          "December Dezember d\303\251cembre diciembre"};
    for (unsigned i = 0; i < 12; i++)
        for (const char *at = names[i]; *at != '\0'; at += strspn(at, " ")) {
            char text[64];
            struct loose_date date;
            int length = (int)strcspn(at, " ");
            snprintf(text, sizeof text, "7. %.*s 2026", length, at);
            assert_int_equal(loose_date_read(slice_of_text(text), DATE_ORDER_UNKNOWN, &date),
                             strlen(text));
            assert_int_equal(date.month, i + 1);
            at += length;
        }
}

static void expect_day(const char *text, enum date_order order, unsigned day, bool is_ambiguous)
{
    struct loose_date date;
    assert_true(loose_date_read(slice_of_text(text), order, &date) > 0);
    if (date.is_ambiguous != is_ambiguous || (!is_ambiguous && date.day != day))
        fail_msg("%s: %u %d", text, date.day, date.is_ambiguous);
}

TEST(test_loose_date__reads_what_can_be_two_days_by_the_order_only)
{
    struct loose_date none;
    assert_int_equal(loose_date_read(slice_of(NULL, 0), DATE_ORDER_UNKNOWN, &none), 0);
    expect_day("01/02/2026", DATE_ORDER_UNKNOWN, 0, true);
    expect_day("01/02/2026", DATE_DAY_FIRST, 1, false);
    expect_day("01-02-2026", DATE_MONTH_FIRST, 2, false);
    expect_day("02/02/2026", DATE_ORDER_UNKNOWN, 2, false);
    expect_day("01.02.2026", DATE_ORDER_UNKNOWN, 1, false);
    // An unambiguous date ignores the requested order.
    expect_day("13/02/2026", DATE_MONTH_FIRST, 13, false);
    expect_day("02/13/2026", DATE_DAY_FIRST, 13, false);
}
