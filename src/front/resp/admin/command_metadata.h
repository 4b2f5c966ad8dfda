// The parts of COMMAND INFO from which client libraries learn how to route and cache a command.
// They match those of Valkey (tests/process/test_redis_command_info.py), and do not affect how the
// server runs a command.
#ifndef BRUSIO_FRONT_RESP_ADMIN_COMMAND_METADATA_H
#define BRUSIO_FRONT_RESP_ADMIN_COMMAND_METADATA_H

#include "core/command/command.h"

// Returns the fixed positions of the arguments by which clients route the command.
struct key_range command_metadata_keys(const struct command *command);

void command_metadata_write_flags(struct writer *out, const struct command *command);
void command_metadata_write_tips(struct writer *out, const struct command *command);
void command_metadata_write_key_specs(struct writer *out, const struct command *command);

#endif
