#include "base/utc_time.h"

#include "base/check.h"
#include "base/text.h"

#include <stdlib.h>
#include <time.h>

enum {
    DATE_BYTES = 10,   // 2026-03-01
    SECOND_BYTES = 19, // 2026-03-01T12:30:00
    DAY_SECONDS = 24 * 3600,
    ZONE_BYTES_MAX = 8,
};

static void write_second(char out[SECOND_BYTES + 1], time_t second)
{
    struct tm parts;
    CHECK(gmtime_r(&second, &parts) != NULL);
    CHECK(strftime(out, SECOND_BYTES + 1, "%Y-%m-%dT%H:%M:%S", &parts) == SECOND_BYTES);
}

void utc_time_append(struct buf *out, uint64_t time_ms)
{
    char second[SECOND_BYTES + 1];
    CHECK(time_ms <= UTC_TIME_MS_MAX);
    write_second(second, (time_t)(time_ms / 1000));
    buf_append_format(out, "%s.%03uZ", second, (unsigned)(time_ms % 1000));
}

static bool read_second(const char second[SECOND_BYTES + 1], time_t *out)
{
    char again[SECOND_BYTES + 1];
    struct tm parts = {0};
    if (strptime(second, "%Y-%m-%dT%H:%M:%S", &parts) == NULL)
        return false;
    *out = timegm(&parts);
    // An offset can move the last day of 1969 into 1970.
    if (*out < -DAY_SECONDS || *out > (time_t)(UTC_TIME_MS_MAX / 1000))
        return false;
    // The library takes 2023-02-29, a 60th second, and fields of one digit.
    write_second(again, *out);
    return strcmp(second, again) == 0;
}

// Consumes the digits of a fraction of a second, and returns their number.
static size_t take_fraction(struct cursor *in, int64_t *ms)
{
    size_t digits = 0;
    *ms = 0;
    for (int64_t scale = 100; cursor_left(in) > 0 && text_is_digit(*in->next); scale /= 10) {
        *ms += (cursor_u8(in) - '0') * scale;
        digits++;
    }
    return digits;
}

static bool read_offset(struct slice text, long *seconds)
{
    char zone[ZONE_BYTES_MAX + 1] = "";
    struct tm parts = {0};
    if (text.length == 0 || text.length > ZONE_BYTES_MAX)
        return false;
    memcpy(zone, text.bytes, text.length);
    const char *end = strptime(zone, " %z", &parts);
    if (end == NULL)
        end = strptime(zone, " UTC", &parts);
    if (end == NULL)
        end = strptime(zone, " z", &parts);
    *seconds = parts.tm_gmtoff;
    // The library also takes "+01:".
    return end == zone + text.length && end[-1] != ':' && labs(*seconds) < DAY_SECONDS;
}

enum err utc_time_parse_rfc3339(struct slice text, uint64_t *time_ms)
{
    char second[SECOND_BYTES + 1] = "";
    struct cursor in = cursor_of(text);
    int64_t ms = 0;
    time_t seconds;
    long offset;
    if (text.length <= SECOND_BYTES)
        return ERR_INVALID;
    memcpy(second, cursor_bytes(&in, SECOND_BYTES).bytes, SECOND_BYTES);
    if (second[DATE_BYTES] == 't' || second[DATE_BYTES] == ' ')
        second[DATE_BYTES] = 'T';
    bool is_leap = strcmp(second + SECOND_BYTES - 2, "60") == 0;
    if (is_leap)
        memcpy(second + SECOND_BYTES - 2, "59", sizeof "59");
    if (*in.next == '.' || *in.next == ',') {
        in.next++;
        if (take_fraction(&in, &ms) == 0)
            return ERR_INVALID;
    }
    if (!read_second(second, &seconds) ||
        !read_offset(slice_of(in.next, cursor_left(&in)), &offset))
        return ERR_INVALID;
    ms += ((int64_t)seconds + is_leap - offset) * 1000;
    if (ms < 0 || ms > (int64_t)UTC_TIME_MS_MAX)
        return ERR_INVALID;
    *time_ms = (uint64_t)ms;
    return ERR_OK;
}

enum err utc_time_parse(struct slice text, uint64_t *time_ms)
{
    char second[SECOND_BYTES + 1] = "";
    struct cursor in = cursor_of(text);
    int64_t ms = 0;
    time_t seconds;
    if (text.length <= SECOND_BYTES)
        return ERR_INVALID;
    memcpy(second, cursor_bytes(&in, SECOND_BYTES).bytes, SECOND_BYTES);
    if (*in.next == '.') {
        in.next++;
        size_t digits = take_fraction(&in, &ms);
        in.failed = digits == 0 || digits > 3;
    }
    if (cursor_u8(&in) != 'Z' || cursor_finish(&in) != ERR_OK || !read_second(second, &seconds) ||
        seconds < 0)
        return ERR_INVALID;
    *time_ms = (uint64_t)seconds * 1000 + (uint64_t)ms;
    return ERR_OK;
}
