// Exact addition of decimal numbers in text form, such as "-12.5" or "3e2". It uses no floating
// point, so every machine gets the same result.
#ifndef BRUSIO_MODEL_DECIMAL_H
#define BRUSIO_MODEL_DECIMAL_H

#include "base/buf.h"

// Appends the sum of two decimal numbers, without an exponent or trailing zeros. Only the first 17
// fractional digits are used. Returns false and appends nothing if an operand is not a number, or
// if an operand or the sum has more than DECIMAL_WHOLE_MAX digits before the decimal point.
#define DECIMAL_WHOLE_MAX 309 // the digits of the largest double
bool decimal_add(struct slice left, struct slice right, struct buf *out);

#endif
