// Helpers for printing the objects in a server's JSON reply.
#ifndef BRUSIO_CLI_COMMANDS_JSON_RESULT_H
#define BRUSIO_CLI_COMMANDS_JSON_RESULT_H

#include <jansson.h>

// Prints the member `name` or `name`_base64 to standard output, escaped for a terminal.
void json_result_print(const json_t *object, const char *name);

// Removes the HTTP quotes from the member "etag", to match the output of put and get.
void json_result_unquote_etag(json_t *object);

#endif
