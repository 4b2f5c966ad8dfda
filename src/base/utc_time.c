#include "base/utc_time.h"

#include "base/check.h"
#include "base/text.h"

#include <time.h>

enum { SECOND_BYTES = 19 }; // 2026-03-01T12:30:00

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

// ".<1 to 3 digits>Z", or "Z" alone.
static bool read_fraction(struct slice text, uint64_t *ms)
{
    static const uint64_t scales[] = {100, 10, 1};
    size_t digits = text.length >= 3 && text.bytes[0] == '.' ? text.length - 2 : 0;
    *ms = 0;
    if (digits > 3 || text.length != (digits > 0 ? digits + 2 : 1))
        return false;
    for (size_t i = 0; i < digits; i++) {
        if (!text_is_digit(text.bytes[1 + i]))
            return false;
        *ms += (uint64_t)(text.bytes[1 + i] - '0') * scales[i];
    }
    return text.bytes[text.length - 1] == 'Z';
}

enum err utc_time_parse(struct slice text, uint64_t *time_ms)
{
    char second[SECOND_BYTES + 1] = "";
    char again[SECOND_BYTES + 1];
    struct tm parts = {0};
    uint64_t ms;
    if (text.length <= SECOND_BYTES ||
        !read_fraction(slice_of(text.bytes + SECOND_BYTES, text.length - SECOND_BYTES), &ms))
        return ERR_INVALID;
    memcpy(second, text.bytes, SECOND_BYTES);
    if (strptime(second, "%Y-%m-%dT%H:%M:%S", &parts) == NULL)
        return ERR_INVALID;
    time_t seconds = timegm(&parts);
    if (seconds < 0 || (uint64_t)seconds > UTC_TIME_MS_MAX / 1000)
        return ERR_INVALID;
    // The library takes 2023-02-29, and a 60th second.
    write_second(again, seconds);
    *time_ms = (uint64_t)seconds * 1000 + ms;
    return strcmp(second, again) == 0 ? ERR_OK : ERR_INVALID;
}

static bool take_byte(struct cursor *in, const char *choices)
{
    if (cursor_left(in) == 0 || *in->next == 0 || strchr(choices, *in->next) == NULL)
        return false;
    in->next++;
    return true;
}

// Reads exactly `digits` digits. Fails the cursor if they are missing or exceed `max`.
static int take_number(struct cursor *in, unsigned digits, int max)
{
    int number = 0;
    for (unsigned i = 0; i < digits; i++) {
        uint8_t byte = cursor_u8(in);
        in->failed |= !text_is_digit(byte);
        number = number * 10 + (byte - '0');
    }
    in->failed |= number > max;
    return in->failed ? 0 : number;
}

static int take_field(struct cursor *in, const char *separators, int max)
{
    bool separated = take_byte(in, separators);
    in->failed |= !separated;
    return take_number(in, 2, max);
}

static int64_t take_fraction_ms(struct cursor *in)
{
    int64_t ms = 0;
    if (!take_byte(in, ".,"))
        return 0;
    int scale = 100;
    do {
        ms += (int64_t)take_number(in, 1, 9) * scale;
        scale /= 10;
    } while (cursor_left(in) > 0 && text_is_digit(*in->next));
    return ms;
}

static int64_t take_offset_seconds(struct cursor *in)
{
    take_byte(in, " ");
    if (take_byte(in, "Zz"))
        return 0;
    if (slice_equal(slice_of(in->next, cursor_left(in)), slice_of_text("UTC"))) {
        in->next = in->end;
        return 0;
    }
    int sign = cursor_left(in) > 0 && *in->next == '-' ? -1 : 1;
    int minutes = take_field(in, "+-", 23) * 60;
    if (take_byte(in, ":") || cursor_left(in) > 0)
        minutes += take_number(in, 2, 59);
    return (int64_t)sign * minutes * 60;
}

enum err utc_time_parse_rfc3339(struct slice text, uint64_t *time_ms)
{
    struct cursor in = cursor_of(text);
    struct tm parts = {0};
    parts.tm_year = take_number(&in, 4, 9999) - 1900;
    int month = parts.tm_mon = take_field(&in, "-", 12) - 1;
    parts.tm_mday = take_field(&in, "-", 31);
    parts.tm_hour = take_field(&in, "Tt ", 23);
    parts.tm_min = take_field(&in, ":", 59);
    int64_t seconds = take_field(&in, ":", 60);
    int64_t ms = take_fraction_ms(&in);
    seconds -= take_offset_seconds(&in);
    ms += (seconds + timegm(&parts)) * 1000;
    // timegm moves a day that does not exist, such as February 30, into another month.
    if (cursor_finish(&in) != ERR_OK || parts.tm_mon != month || ms < 0 ||
        ms > (int64_t)UTC_TIME_MS_MAX)
        return ERR_INVALID;
    *time_ms = (uint64_t)ms;
    return ERR_OK;
}
