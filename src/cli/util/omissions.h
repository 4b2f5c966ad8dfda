// A list of things that a command left out, kept as a JSON array of sentences.
#ifndef BRUSIO_CLI_UTIL_OMISSIONS_H
#define BRUSIO_CLI_UTIL_OMISSIONS_H

#include <jansson.h>

void omissions_add(json_t *omissions, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

// Prints one line per item to standard error: "brusio: LABEL: ITEM".
void omissions_print(const json_t *omissions, const char *label);

#endif
