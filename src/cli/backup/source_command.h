// A command in the replication stream or the append-only file of a Redis server.
#ifndef BRUSIO_CLI_BACKUP_SOURCE_COMMAND_H
#define BRUSIO_CLI_BACKUP_SOURCE_COMMAND_H

#include "redis_format/resp.h"

enum { SOURCE_WORDS_MAX = 6 }; // enough for COPY with all options

// The slices borrow from the input.
struct source_command {
    struct slice encoded;
    struct slice words[SOURCE_WORDS_MAX]; // the first ones; those that are missing are empty
};

// Removes a command from the front of `in`, as resp_read_value does.
enum resp_state source_command_read(struct slice *in, struct source_command *out);

// These compare the command's name, ignoring case. `names` ends with NULL.
bool source_command_is(const struct source_command *command, const char *name);
bool source_command_is_among(const struct source_command *command, const char *const *names);

// Returns false for the commands that an import skips, such as MULTI and PUBLISH.
bool source_command_has_data(const struct source_command *command);

// Returns true, and sets `destination`, for a COPY to another database than `selected`.
bool source_command_copies_across(const struct source_command *command, uint64_t selected,
                                  uint64_t *destination);

#endif
