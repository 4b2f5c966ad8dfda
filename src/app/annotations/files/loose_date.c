#include "app/annotations/files/loose_date.h"

#include "base/text.h"

#include <string.h>

enum { PARTS = 3, YEAR_DIGITS = 4, SHORT_YEAR_DIGITS = 2, SHORT_YEAR_FROM = 70 };

// One of the three parts of a date: a number or a month name.
struct part {
    bool is_name;
    unsigned digits;
    unsigned number;
    uint8_t gap; // the separator after this part, or 0; punctuation takes precedence over spaces
};

// The lower-case prefixes of the names of each month.
static const char *const months[] = {"jan ene gen",
                                     "feb fev f\xc3\xa9v",
                                     "mar maa mrt m\xc3\xa4r",
                                     "apr abr avr",
                                     "may mai mag mei",
                                     "jun giu juin",
                                     "jul lug juil",
                                     "aug ago ao\xc3\xbb",
                                     "sep set",
                                     "oct okt ott out",
                                     "nov",
                                     "dec dez dic d\303\251c"};
static const char weekdays[] = "mon tue wed thu fri sat sun";

// Returns true if `word` starts with one of the space-separated `beginnings`.
static bool begins_with_one(struct slice word, const char *beginnings)
{
    while (*beginnings != '\0') {
        size_t length = strcspn(beginnings, " ");
        size_t alike = 0;
        while (alike < length && alike < word.length &&
               text_lower(word.bytes[alike]) == (uint8_t)beginnings[alike])
            alike++;
        if (alike == length)
            return true;
        beginnings += length + (beginnings[length] == ' ');
    }
    return false;
}

static bool is_of_word(uint8_t byte)
{
    return text_is_letter(byte) || byte >= 0x80;
}

static struct slice word_at(struct slice text, size_t at)
{
    size_t end = at;
    while (end < text.length && is_of_word(text.bytes[end]))
        end++;
    return slice_of(text.bytes + at, end - at);
}

static size_t skip_gap(struct slice text, size_t at, uint8_t *gap)
{
    for (*gap = 0;
         at < text.length && text.bytes[at] != 0 && strchr(" -/.,", text.bytes[at]) != NULL; at++)
        if (*gap == 0 || *gap == ' ')
            *gap = text.bytes[at];
    return at;
}

// Returns the end of the date part (a number or a month name) that starts at `at`, or `at` if there
// is none.
static size_t read_part(struct slice text, size_t at, struct part *out)
{
    struct slice word = word_at(text, at);
    *out = (struct part){.is_name = word.length > 0};
    for (unsigned i = 0; i < sizeof months / sizeof *months && out->number == 0; i++)
        if (out->is_name && begins_with_one(word, months[i]))
            out->number = i + 1;
    if (out->is_name)
        return out->number != 0 ? at + word.length : at;
    for (; at < text.length && text_is_digit(text.bytes[at]) && out->digits <= YEAR_DIGITS; at++) {
        out->number = out->number * 10 + (unsigned)(text.bytes[at] - '0');
        out->digits++;
    }
    return at;
}

static size_t skip_weekday(struct slice text)
{
    struct slice word = word_at(text, 0);
    uint8_t gap;
    return begins_with_one(word, weekdays) ? skip_gap(text, word.length, &gap) : 0;
}

// Reads a date's three parts. Returns the end of the third part, or 0 if there are fewer than
// three.
static size_t read_parts(struct slice text, struct part out[PARTS])
{
    size_t at = skip_weekday(text);
    for (size_t i = 0; i < PARTS; i++) {
        size_t end = read_part(text, at, &out[i]);
        if (end == at)
            return 0;
        at = i + 1 < PARTS ? skip_gap(text, end, &out[i].gap) : end;
    }
    return at;
}

static unsigned year_of(const struct part *part)
{
    if (part->digits != SHORT_YEAR_DIGITS)
        return part->digits == YEAR_DIGITS ? part->number : 0;
    return part->number + (part->number < SHORT_YEAR_FROM ? 2000 : 1900);
}

static bool is_day(const struct loose_date *date)
{
    static const uint8_t days[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    bool is_leap = date->year % 4 == 0 && (date->year % 100 != 0 || date->year % 400 == 0);
    return date->year >= 1970 && date->month >= 1 && date->month <= 12 && date->day >= 1 &&
           date->day <= days[date->month - 1] + (date->month == 2 && is_leap ? 1u : 0u);
}

// Reads a date with a month name. The year is the four-digit number, or the last part if no number
// has four digits.
static bool read_named(const struct part parts[PARTS], struct loose_date *out)
{
    size_t name = parts[0].is_name ? 0 : 1;
    const struct part *day = &parts[name == 0 ? 1 : 0];
    const struct part *year = &parts[2];
    if (!parts[name].is_name || day->is_name || year->is_name)
        return false;
    if (day->digits == YEAR_DIGITS) {
        day = &parts[2];
        year = &parts[name == 0 ? 1 : 0];
    }
    *out =
        (struct loose_date){.year = year_of(year), .month = parts[name].number, .day = day->number};
    return day->digits <= 2 && is_day(out);
}

static bool read_numbers(const struct part parts[PARTS], enum date_order order,
                         struct loose_date *out)
{
    unsigned a = parts[0].number;
    unsigned b = parts[1].number;
    uint8_t gap = parts[0].gap;
    if (gap != parts[1].gap || strchr("-/.", gap) == NULL || gap == 0)
        return false;
    if (parts[0].digits == YEAR_DIGITS) {
        *out = (struct loose_date){.year = a, .month = b, .day = parts[2].number};
        return is_day(out);
    }
    // Reject a date such as 24-01-31, in which the two-digit year could be first or last.
    if (parts[2].digits == SHORT_YEAR_DIGITS && gap == '-')
        return false;
    struct loose_date day_first = {
        .year = year_of(&parts[2]), .month = b, .day = a, .shown = DATE_DAY_FIRST};
    struct loose_date month_first = {
        .year = day_first.year, .month = a, .day = b, .shown = DATE_MONTH_FIRST};
    if (!is_day(&day_first) || !is_day(&month_first)) {
        *out = is_day(&day_first) ? day_first : month_first;
        return is_day(out);
    }
    if (order == DATE_ORDER_UNKNOWN && gap == '.')
        order = DATE_DAY_FIRST;
    *out = order == DATE_MONTH_FIRST ? month_first : day_first;
    out->shown = DATE_ORDER_UNKNOWN;
    out->is_ambiguous = order == DATE_ORDER_UNKNOWN && a != b;
    return true;
}

size_t loose_date_read(struct slice text, enum date_order order, struct loose_date *out)
{
    struct part parts[PARTS];
    size_t end = text.length > 0 ? read_parts(text, parts) : 0;
    bool is_named = end > 0 && (parts[0].is_name || parts[1].is_name || parts[2].is_name);
    if (end == 0 || !(is_named ? read_named(parts, out) : read_numbers(parts, order, out)))
        return 0;
    return end;
}
