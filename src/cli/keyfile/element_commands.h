// A collection as Redis commands, in the manner of an append-only file: DEL, one command for each
// element, and PEXPIREAT if the key expires.
//
// Redis has no command that sets the times at which a consumer was last seen and active, so this
// form loses them. A command is a series of length-prefixed words.
#ifndef BRUSIO_CLI_KEYFILE_ELEMENT_COMMANDS_H
#define BRUSIO_CLI_KEYFILE_ELEMENT_COMMANDS_H

#include "cli/keyfile/element_decoder.h"
#include "cli/keyfile/key_reader.h"

// Appends a command in RESP.
void element_commands_append(struct buf *out, struct slice command);

// Appends, in RESP, the Redis commands that recreate one chunk of a collection. The caller must
// have passed `entry` to element_decoder_open.
void element_commands_write(struct buf *out, const struct snapshot_entry *entry,
                            struct element_decoder *decoder);

// Reads a command that starts or continues a collection. Returns ERR_NOT_FOUND, without setting the
// reader's problem, for any other command.
WARN_UNUSED enum err element_commands_read(struct key_reader *reader, struct slice command);

// Finishes the current collection, if there is one.
WARN_UNUSED enum err element_commands_finish(struct key_reader *reader);

#endif
