// Times as other programs write them.

#include "app/annotations/files/loose_time.h"
#include "testing.h"

#include <stdlib.h>
#include <time.h>

static void expect(const char *text, uint64_t expected_ms)
{
    struct loose_time time = {.unix_ms = 7};
    bool is_time = loose_time_read(slice_of_text(text), DATE_ORDER_UNKNOWN, &time);
    if (is_time != (expected_ms != 7) || time.unix_ms != expected_ms)
        fail_msg("%s: %d %llu", text, is_time, (unsigned long long)time.unix_ms);
}

#define AT UINT64_C(1793383331000) // 2026-10-30T18:02:11Z

TEST(test_loose_time__takes_one_time_in_many_forms)
{
    static const char *const same[] = {"1793383331",
                                       "1793383331000",
                                       "1793383331000000",
                                       "13437856931000000",
                                       "1793383331.5",
                                       "2026-10-30T18:02:11Z",
                                       "2026-10-30T20:02:11+02:00",
                                       "2026-10-30 16:32:11 -0130",
                                       "2026/10/30 18:02:11 UTC",
                                       "30.10.2026 18:02:11",
                                       "10/30/2026 18:02:11",
                                       "30/10/2026, 18:02:11",
                                       "30.10.26 18:02:11",
                                       "10/30/26 6:02:11 PM",
                                       "30 Oct 2026 18:02:11",
                                       "30-Oct-26 18:02:11",
                                       "October 30, 2026 at 6:02:11 pm",
                                       "Oct 30, 2026, 6:02:11\xe2\x80\xafPM",
                                       "30. Oktober 2026 18:02:11",
                                       "30 oct. 2026 18:02:11",
                                       "2026-Oct-30 18:02:11",
                                       "Fri, 30 Oct 2026 18:02:11 GMT",
                                       "Fri Oct 30 2026 20:02:11 GMT+0200 (Central European Time)",
                                       "20261030180211"};
    setenv("TZ", "UTC", 1);
    tzset();
    for (size_t i = 0; i < sizeof same / sizeof *same; i++)
        expect(same[i], AT);
    expect("2026-10-30T18:02:11.25Z", AT + 250);
    expect("46325.751516204", AT); // a spreadsheet's
    expect("0", 0);
    static const char *const days[] = {"2026-10-30",   "2026/10/30", "30 Oct 2026", "20261030",
                                       "Oct 30, 2026", "30.10.2026", "30-10-2026"};
    for (size_t i = 0; i < sizeof days / sizeof *days; i++)
        expect(days[i], AT - ((18 * 60 + 2) * 60 + 11) * 1000);
    // A time without an offset is local time.
    setenv("TZ", "XYZ-2", 1);
    tzset();
    expect("2026-10-30 20:02:11", AT);
}

TEST(test_loose_time__refuses_what_is_none)
{
    static const char *const none[] = {"",
                                       "soon",
                                       "01/02/2026",
                                       "2026-13-01",
                                       "2026-02-30",
                                       "2026-10-30T25:00",
                                       "26-10-30",
                                       "Oct 2026",
                                       "30 Oct",
                                       "Oct Oct 2026",
                                       "30 Brumaire 2026",
                                       "31 Jun 2026",
                                       "2026-10-30 13:00 PM",
                                       "2026-10-30 18:00 EST",
                                       "2026-10-30 18",
                                       "1e9",
                                       "12345678",
                                       "99999999999999999999"};
    for (size_t i = 0; i < sizeof none / sizeof *none; i++)
        expect(none[i], 7);
}
