#include "app/annotations/files/loose_time.h"

#include "base/text.h"
#include "base/utc_time.h"
#include "base/utf8.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

// A timestamp's unit is inferred from its magnitude. It is milliseconds from THOUSANDTHS_FROM on,
// and microseconds from MILLIONTHS_FROM on.
#define THOUSANDTHS_FROM UINT64_C(100000000000)
#define MILLIONTHS_FROM UINT64_C(100000000000000)
// Chrome's Bookmarks file counts microseconds since 1601.
#define MILLIONTHS_FROM_1601 UINT64_C(11644473600000000)
#define MS_FROM_1601_TO_1970 UINT64_C(11644473600000)

// The smallest number that is read as Unix time in seconds. Smaller ones would be before 1973.
#define SECONDS_FROM UINT64_C(100000000)

#define LOOSE_TIME_NO_BREAK_SPACE 0xa0u
#define NARROW_NO_BREAK_SPACE 0x202fu

enum {
    TEXT_BYTES_MAX = 96,
    PACKED_DATE_DIGITS = 8,
    PACKED_TIME_DIGITS = 14,
    DIGITS_MAX = 18,
    MINUTE_MS = 60 * 1000,
    DAY_SECONDS = 24 * 3600,
    DAYS_BEFORE_1970 = 25569, // 1970-01-01 as a spreadsheet's serial date
    DAYS_MAX = 109576,        // limit on serial dates: the end of the year 2199
};

struct loose_time_reader {
    struct slice text;
    size_t at;
};

static uint8_t peek(const struct loose_time_reader *in)
{
    return in->at < in->text.length ? in->text.bytes[in->at] : 0;
}

static bool take(struct loose_time_reader *in, const char *any)
{
    uint8_t byte = peek(in);
    for (; byte != 0 && *any != '\0'; any++)
        if ((uint8_t)*any == byte) {
            in->at++;
            return true;
        }
    return false;
}

// Consumes a run of digits and returns its length.
static unsigned take_number(struct loose_time_reader *in, uint64_t *out)
{
    unsigned count = 0;
    for (*out = 0; count < DIGITS_MAX && text_is_digit(peek(in)); count++)
        *out = *out * 10 + (uint64_t)(in->text.bytes[in->at++] - '0');
    return count;
}

// Converts a time in this machine's time zone. Returns -1 if it is invalid.
static time_t local_time(struct tm broken)
{
    broken.tm_isdst = -1;
    return mktime(&broken);
}

static bool time_of(const struct loose_date *date, uint64_t clock_ms, bool is_local,
                    int64_t zone_ms, struct loose_time *out)
{
    struct tm broken = {.tm_year = (int)date->year - 1900,
                        .tm_mon = (int)date->month - 1,
                        .tm_mday = (int)date->day,
                        .tm_hour = (int)(clock_ms / 1000 / 3600),
                        .tm_min = (int)(clock_ms / 1000 / 60 % 60),
                        .tm_sec = (int)(clock_ms / 1000 % 60)};
    time_t local = is_local ? local_time(broken) : 0;
    time_t wall = timegm(&broken);
    time_t seconds = is_local ? local : wall;
    int64_t unix_ms = (int64_t)seconds * 1000 + (int64_t)(clock_ms % 1000) - zone_ms;
    if (unix_ms <= 0 || unix_ms > (int64_t)UTC_TIME_MS_MAX)
        return false;
    out->unix_ms = (uint64_t)unix_ms;
    out->wall_ms = is_local && wall > 0 ? (uint64_t)wall * 1000 + clock_ms % 1000 : 0;
    return true;
}

// Converts a spreadsheet's serial date: whole and fractional days since the end of 1899.
static bool read_days(uint64_t days, double part, struct loose_time *out)
{
    time_t wall =
        (time_t)(days - DAYS_BEFORE_1970) * DAY_SECONDS + (time_t)(part * DAY_SECONDS + 0.5);
    time_t seconds;
    struct tm broken;
    if (gmtime_r(&wall, &broken) == NULL || (seconds = local_time(broken)) <= 0)
        return false;
    *out = (struct loose_time){(uint64_t)seconds * 1000, (uint64_t)wall * 1000};
    return true;
}

// Parses timestamps without separators, such as 20240131 and 20240131123000.
static bool read_packed(struct slice text, struct loose_time *out)
{
    char spaced[sizeof "2024-01-31"];
    struct loose_date date;
    uint64_t clock = 0;
    struct loose_time_reader in = {.text = text, .at = PACKED_DATE_DIGITS};
    if (text.length != PACKED_DATE_DIGITS && text.length != PACKED_TIME_DIGITS)
        return false;
    snprintf(spaced, sizeof spaced, "%.4s-%.2s-%.2s", (const char *)text.bytes,
             (const char *)text.bytes + 4, (const char *)text.bytes + 6);
    take_number(&in, &clock);
    uint64_t clock_ms = ((clock / 10000 * 60 + clock / 100 % 100) * 60 + clock % 100) * 1000;
    return loose_date_read(slice_of_text(spaced), DATE_ORDER_UNKNOWN, &date) > 0 &&
           clock / 10000 < 24 && clock / 100 % 100 < 60 && clock % 100 <= 60 &&
           time_of(&date, clock_ms, true, 0, out);
}

static bool read_number(struct slice text, struct loose_time *out)
{
    struct loose_time_reader in = {.text = text};
    uint64_t number;
    uint64_t fraction = 0;
    double part = 1;
    if (take_number(&in, &number) == 0)
        return false;
    if (take(&in, ".,"))
        for (unsigned digits = take_number(&in, &fraction); digits > 0; digits--)
            part /= 10;
    if (in.at != text.length)
        return false;
    if (read_packed(text, out))
        return true;
    part *= (double)fraction;
    if (number >= MILLIONTHS_FROM_1601)
        number = number / 1000 - MS_FROM_1601_TO_1970;
    else if (number >= MILLIONTHS_FROM)
        number /= 1000;
    else if (number >= SECONDS_FROM && number < THOUSANDTHS_FROM)
        number *= 1000;
    else if (number > DAYS_BEFORE_1970 && number < DAYS_MAX)
        return read_days(number, part, out);
    else if (number != 0 && number < SECONDS_FROM)
        return false;
    *out = (struct loose_time){.unix_ms = number}; // exporters write 0 for a missing time
    return number <= UTC_TIME_MS_MAX;
}

// Consumes `word`, in any case, if it comes next.
static bool take_word(struct loose_time_reader *in, const char *word)
{
    if (!text_begins(slice_of(in->text.bytes + in->at, in->text.length - in->at), word))
        return false;
    in->at += strlen(word);
    return true;
}

// Applies an optional AM or PM to `*hours`. Returns false if AM or PM follows an hour that is not
// between 1 and 12.
static bool take_half_of_day(struct loose_time_reader *in, uint64_t *hours)
{
    size_t before = in->at;
    take(in, " ");
    bool is_morning = take_word(in, "am") || take_word(in, "a.m.");
    bool is_evening = !is_morning && (take_word(in, "pm") || take_word(in, "p.m."));
    if (!is_morning && !is_evening) {
        in->at = before;
        return true;
    }
    bool is_good = *hours >= 1 && *hours <= 12;
    *hours = *hours % 12 + (is_evening ? 12 : 0);
    return is_good;
}

// Consumes an optional time of day and returns it in milliseconds in `*out_ms`.
static bool take_clock(struct loose_time_reader *in, uint64_t *out_ms)
{
    uint64_t hours;
    uint64_t minutes;
    uint64_t seconds = 0;
    uint64_t fraction = 0;
    unsigned digits = 0;
    *out_ms = 0;
    take(in, ",");
    if (!take(in, "Tt "))
        return in->at == in->text.length;
    take_word(in, "at ");
    if (take_number(in, &hours) == 0 || !take(in, ":") || take_number(in, &minutes) == 0 ||
        (take(in, ":") && take_number(in, &seconds) == 0))
        return false;
    if (take(in, ".,"))
        digits = take_number(in, &fraction);
    for (; digits < 3; digits++)
        fraction *= 10;
    for (; digits > 3; digits--)
        fraction /= 10;
    if (hours >= 24 || minutes >= 60 || seconds > 60 || !take_half_of_day(in, &hours))
        return false;
    *out_ms = ((hours * 60 + minutes) * 60 + seconds) * 1000 + fraction;
    return true;
}

// Consumes an optional UTC offset. A zone name in parentheses, which browsers append, is ignored.
static bool take_zone(struct loose_time_reader *in, bool *is_local, int64_t *out_ms)
{
    uint64_t hours;
    uint64_t minutes = 0;
    *out_ms = 0;
    take(in, " ");
    *is_local = in->at == in->text.length;
    if (*is_local)
        return true;
    bool is_utc = take_word(in, "utc") || take_word(in, "gmt") || take_word(in, "z");
    if (is_utc && in->at == in->text.length)
        return true;
    bool is_west = peek(in) == '-';
    if (!take(in, "+-"))
        return false;
    unsigned digits = take_number(in, &hours);
    if (digits == 4) {
        minutes = hours % 100;
        hours /= 100;
    } else if (take(in, ":")) {
        take_number(in, &minutes);
    }
    *out_ms = (int64_t)(hours * 60 + minutes) * MINUTE_MS * (is_west ? -1 : 1);
    bool is_end = in->at == in->text.length || take_word(in, " (");
    return digits > 0 && hours < 24 && minutes < 60 && is_end;
}

// Replaces the no-break spaces that some programs put into times with ordinary spaces.
static struct slice plain(struct slice text, uint8_t out[TEXT_BYTES_MAX])
{
    size_t length = 0;
    uint32_t point;
    for (size_t bytes; (bytes = utf8_read(text, &point)) > 0 && length + bytes <= TEXT_BYTES_MAX;
         text = slice_of(text.bytes + bytes, text.length - bytes)) {
        if (point == LOOSE_TIME_NO_BREAK_SPACE || point == NARROW_NO_BREAK_SPACE) {
            out[length++] = ' ';
        } else {
            memcpy(out + length, text.bytes, bytes);
            length += bytes;
        }
    }
    return slice_of(out, text.length == 0 ? length : 0);
}

bool loose_time_read(struct slice text, enum date_order order, struct loose_time *out)
{
    uint8_t room[TEXT_BYTES_MAX];
    struct loose_time_reader in = {.text = plain(text, room)};
    struct loose_date date;
    uint64_t clock_ms;
    int64_t zone_ms;
    bool is_local;
    if (read_number(in.text, out))
        return true;
    in.at = loose_date_read(in.text, order, &date);
    if (in.at == 0 || date.is_ambiguous || !take_clock(&in, &clock_ms) ||
        !take_zone(&in, &is_local, &zone_ms))
        return false;
    return time_of(&date, clock_ms, is_local, zone_ms, out);
}
