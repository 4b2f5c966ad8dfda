// Splits the commands of an append-only file (AOF), and finds where its last complete write ends.
//
// A command is a RESP array of bulk strings. Lines that begin with '#' are annotations. The reader
// is safe on any bytes, takes linear time, and keeps one command in memory.
#ifndef BRUSIO_CLI_KEYFILE_AOF_READER_H
#define BRUSIO_CLI_KEYFILE_AOF_READER_H

#include "base/input.h"

// The limits of a command that IMPORT APPLY takes.
enum { AOF_COMMAND_BYTES_MAX = 31 << 20, AOF_COMMAND_WORDS_MAX = 1 << 20 };

enum aof_state {
    AOF_OK,
    AOF_END, // also within a command or a transaction, and after an error of the input
    AOF_DAMAGED,
    AOF_TOO_LARGE,
};

// The caller sets `input`, and both offsets to the input's position in the file.
struct aof_reader {
    struct input *input; // borrowed
    uint64_t offset;     // of the next command
    uint64_t complete;   // the end of the last command that is not inside a transaction
    bool is_in_transaction;
};

// Reads the next command, which is valid until the next call. Leaves `offset` at the start of a
// command that it cannot read.
enum aof_state aof_reader_next(struct aof_reader *reader, struct slice *command);

// Returns true if the input starts as Redis begins a file of commands. Consumes nothing.
bool aof_reader_recognizes(struct input *input);

#endif
