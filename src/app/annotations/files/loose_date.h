// Parses dates as people and spreadsheets write them: "31.01.2024", "1/31/24", "Jan 31, 2024",
// "31-Jan-24".
//
// An ambiguous date such as 01/02/2024 is never guessed; the caller must know the order of day and
// month. In a date with dots the day comes first by default. Month names may be in any major
// Western European language.
#ifndef BRUSIO_APP_ANNOTATIONS_FILES_LOOSE_DATE_H
#define BRUSIO_APP_ANNOTATIONS_FILES_LOOSE_DATE_H

#include "base/slice.h"

// The order of day and month in a date that ends with the year.
enum date_order { DATE_ORDER_UNKNOWN, DATE_DAY_FIRST, DATE_MONTH_FIRST };

struct loose_date {
    unsigned year; // 1970 to 9999
    unsigned month;
    unsigned day;
    enum date_order shown; // the order that a day above 12 proves, or DATE_ORDER_UNKNOWN
    bool is_ambiguous;     // `month` and `day` might be swapped, and must not be used
};

// Parses the date at the start of `text`. Returns its length in bytes, or 0 if there is none.
size_t loose_date_read(struct slice text, enum date_order order, struct loose_date *out);

#endif
