// The interface of a key file format. Each format is implemented in one file, format_*.c.
//
// Every format's `read` is safe on any bytes, takes linear time, and keeps one row in memory. It
// reads the output of `write` back exactly and without warnings.
#ifndef BRUSIO_CLI_KEYFILE_KEY_FORMAT_H
#define BRUSIO_CLI_KEYFILE_KEY_FORMAT_H

#include "cli/keyfile/element_decoder.h"
#include "cli/keyfile/key_reader.h"

struct key_format {
    const char *extension;
    const char *header; // written before the first entry

    // Returns true if a text that begins with `start` has this format.
    bool (*recognizes)(struct slice start);

    // Passes each row of `reader->input` to key_reader_row. On an error it sets `reader->problem`
    // and `reader->line`.
    enum err (*read)(struct key_reader *reader);

    void (*write)(struct buf *out, const struct snapshot_entry *entry);
    // Writes one chunk of a collection. The caller must have passed `entry` to
    // element_decoder_open.
    void (*write_chunk)(struct buf *out, const struct snapshot_entry *entry,
                        struct element_decoder *decoder);
};

// The number of leading bytes that are examined to recognize a file's format or to find its header
// row.
#define KEY_FORMAT_START_BYTES ((size_t)64 << 10)

extern const struct key_format key_format_json, key_format_csv, key_format_tsv, key_format_resp;

#endif
